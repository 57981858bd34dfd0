/* Messages that were deleted or rewritten, as they are afterwards: from the moment when that is
 * applied until the store has them so. A generation holds the latest version of each. */
#ifndef RAFTOGRAM_CHAT_ERASED_H
#define RAFTOGRAM_CHAT_ERASED_H

#include "base/list.h"
#include "chat/ordered.h"
#include "store/message.h"

#define ERASED_KEY_BYTES 16 /* channel number, sequence */

struct erased_message {
    struct ordered_node order;
    struct list link; /* of the command that is being applied */
    uint64_t channel_number;
    struct message *message;
    uint64_t hash_before;     /* of the message with its payload */
    struct message *replaced; /* what the run had: a generation may still list it; may be NULL */
    uint8_t key[ERASED_KEY_BYTES];
};

/* Returns NULL if there is no memory. */
struct erased_message *erased_create(uint64_t channel_number, const struct message *message);
void erased_destroy(struct erased_message *erased); /* accepts NULL */

/* The first one in the map with this channel and a sequence >= `sequence`; NULL: none. */
struct erased_message *erased_seek(const struct ordered *map, uint64_t channel_number,
                                   uint64_t sequence);
/* The same message without its payload, if the map has it; else NULL. Not a new reference. */
struct message *erased_find(const struct ordered *map, uint64_t channel_number, uint64_t sequence);
void erased_finish(struct ordered *map);

/* The newest deletions, for those who keep something about messages: unread.h. */
#define ERASED_LOG_MAX 4096
struct erased_log {
    uint64_t count; /* ever */
    struct {
        uint64_t channel_number;
        uint64_t sequence;
    } entries[ERASED_LOG_MAX]; /* a ring */
};
static inline void erased_log_add(struct erased_log *log, uint64_t channel_number,
                                  uint64_t sequence)
{
    log->entries[log->count % ERASED_LOG_MAX].channel_number = channel_number;
    log->entries[log->count % ERASED_LOG_MAX].sequence = sequence;
    log->count++;
}

#endif
