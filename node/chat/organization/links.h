/* Where the organization's calls and ticket numbers lead. */
#ifndef RAFTOGRAM_CHAT_ORGANIZATION_LINKS_H
#define RAFTOGRAM_CHAT_ORGANIZATION_LINKS_H

#include "chat/records/record.h"

#define LINKS_PATTERNS_MAX 50
#define LINKS_PREFIX_CHARACTERS_MAX 32
#define LINKS_URL_BYTES_MAX 1024
#define LINKS_PATTERNS_BYTES_MAX \
    (LINKS_PATTERNS_MAX * (4 * LINKS_PREFIX_CHARACTERS_MAX + LINKS_URL_BYTES_MAX + 2))

/* The record, which is absent if both are empty, and the value of a COMMAND_LINKS. */
struct links {
    struct bytes call_url;
    struct bytes patterns; /* each prefix, then its URL; a 0 byte follows every text */
};
RECORD_TYPE(links_record, struct links, void);

/* Appends the whole command. */
void links_encode_command(const struct links *links, struct buf *out);

#endif
