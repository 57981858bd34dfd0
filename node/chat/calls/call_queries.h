/* Reads calls, as of chat_applied() or later. Any thread.
 *
 * What is found is a view into `memory`, which the caller finishes in every case.
 * Errors: ERR_NOT_FOUND, ERR_CORRUPT, ERR_IO, ERR_NOMEM. */
#ifndef RAFTOGRAM_CHAT_CALLS_CALL_QUERIES_H
#define RAFTOGRAM_CHAT_CALLS_CALL_QUERIES_H

#include "chat/calls/call.h"
#include "chat/chat.h"

/* False if no call runs. It needs no look-up, and learns that from chat_count_calls(). */
bool chat_may_have_calls(struct chat *chat);

struct call_counts {
    uint64_t calls;
    uint64_t participants;
};
[[nodiscard]] int chat_count_calls(struct chat *chat, struct call_counts *out);

/* True if the call has come from a backup. */
bool chat_is_call_restored(struct chat *chat, const struct running_call *call);
/* Does not find such a one. */
[[nodiscard]] int chat_find_running_call(struct chat *chat, uint64_t life, struct buf *memory,
                                         struct running_call *out);
/* Finds whom the call of a message rings now: `out->ringing`, until `out->ring_until_ms`.
 * ERR_NOT_FOUND: nobody. */
[[nodiscard]] int chat_find_ringing_call(struct chat *chat, uint64_t life, uint64_t sequence,
                                         uint64_t now_ms, struct buf *memory,
                                         struct running_call *out);
/* Appends the attendees of an ended call to a list, in the order in which they joined. */
[[nodiscard]] int chat_list_attendees(struct chat *chat, uint64_t life, uint64_t sequence,
                                      struct buf *out);

#endif
