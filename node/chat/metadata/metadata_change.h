/* The value of a COMMAND_METADATA, which merges entries into a private channel's metadata. */
#ifndef RAFTOGRAM_CHAT_METADATA_CHANGE_H
#define RAFTOGRAM_CHAT_METADATA_CHANGE_H

#include "base/buf.h"

struct metadata_change {
    uint64_t claims; /* claims_pack() */
    struct bytes channel_id;
    struct bytes entries; /* as metadata_merge() takes them */
};

void metadata_change_encode(const struct metadata_change *change, struct buf *out);
/* The fields are views into `value`. Errors: ERR_CORRUPT. */
[[nodiscard]] int metadata_change_decode(struct bytes value, struct metadata_change *out);

#endif
