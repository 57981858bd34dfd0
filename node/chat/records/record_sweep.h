/* Finds the records that go with a deleted channel or an erased person by their policy alone. That
 * holds for the types after command format 10: those of earlier formats are removed by the commands
 * that were released with them. The leader proposes the keys in a TRIM_CHANNELS. Any thread. */
#ifndef RAFTOGRAM_CHAT_RECORD_SWEEP_H
#define RAFTOGRAM_CHAT_RECORD_SWEEP_H

#include "chat/chat.h"
#include "chat/records/record_type.h"

#define RECORD_SWEEP_FORMAT_MIN 11
#define RECORD_SWEEP_LOOKS_MAX 1024 /* records that one step reads */

/* Sets `prefix` to what the type's keys in one channel begin with. Returns false unless the sweep
 * is to remove them, and the life is their first part. An index in another order goes when the
 * record that it is derived from is dropped. */
bool record_sweep_find_channel(const struct record_type *type, uint64_t life,
                               struct record_key *prefix);

/* Zeroed: at the beginning. */
struct person_sweep {
    size_t type_index;
    struct record_key after;
};

/* Appends up to COMMAND_RECORDS_MAX of the person's keys to `keys`, for a TRIM_CHANNELS. It reads
 * all records of a type whose key does not begin with the person. `type_at` is record_type_at().
 * Errors: ERR_NOT_FOUND when no type is left; ERR_CORRUPT, ERR_IO, ERR_NOMEM. */
[[nodiscard]] int record_sweep_person(struct chat *chat,
                                      const struct record_type *(*type_at)(size_t index),
                                      struct bytes user_id, struct person_sweep *sweep,
                                      struct buf *keys);

/* Returns whether the sweeps can carry out the type's policies, or need not. */
bool record_sweep_covers(const struct record_type *type);

#endif
