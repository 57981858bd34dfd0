/* Accounts the memory that clients make this frontend hold, against the budget of the process
 * (base/budget.h).
 *
 * Charged are: messages and calls in progress, queued answers, pages, subscriptions, and bodies of
 * HTTP answers. Beyond the limit a call is RESOURCE_EXHAUSTED, an HTTP answer is 503, and a
 * connection that cannot be answered otherwise is closed with 1013. A page waits until there is
 * room. While memory is short, whoever uses it, connections are ended that have not read for a
 * while. A message without progress always ends its connection. */
#ifndef RAFTOGRAM_HTTP_MEMORY_H
#define RAFTOGRAM_HTTP_MEMORY_H

#include "base/buf.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct http_frontend;

/* Half-received requests. Each kind has a share of its own. */
enum memory_arriving {
    MEMORY_HEADS, /* only large ones, until their requests are over */
    MEMORY_BODIES,
    MEMORY_MESSAGES, /* of WebSockets */
    MEMORY_ARRIVING_KINDS,
};

/* Charge and release memory. Any thread. A frontend without a budget (in tests) accepts everything.
 */
bool memory_take(struct http_frontend *frontend, size_t bytes);
/* Charges a page that is going to be read, or the large answer of a read. A part of the limit stays
 * free for calls. */
bool memory_take_page(struct http_frontend *frontend, size_t bytes);
void memory_take_over(struct http_frontend *frontend, size_t bytes);
void memory_give(struct http_frontend *frontend, size_t bytes);
/* Charge and release a half-received body or message, which has `held_bytes` so far. They stay
 * within their share, and never take the last bytes of the limit. The service thread. */
bool memory_take_arriving(struct http_frontend *frontend, enum memory_arriving kind,
                          size_t held_bytes, size_t bytes);
void memory_give_arriving(struct http_frontend *frontend, enum memory_arriving kind, size_t bytes);
/* True if the budget is short, or large requests have used up the share. The service thread. */
bool memory_is_short_for(const struct http_frontend *frontend, enum memory_arriving kind);
/* `bytes`, or the limit divided by `part` if that is less. */
size_t memory_part(const struct http_frontend *frontend, size_t part, size_t bytes);
/* Notes that something was refused, or a page not read, for lack of memory. Any thread. */
void memory_note_want(struct http_frontend *frontend);

#endif
