/* Decides whether a person is notified of some messages, and of which, as things are now. It may
 * wait for the disk. */
#ifndef RAFTOGRAM_SERVICES_PUSH_CHOICE_H
#define RAFTOGRAM_SERVICES_PUSH_CHOICE_H

#include "chat/attention/inbox.h"
#include "chat/messages/content.h"
#include "services/push/push_ring.h"
#include "services/push/push_term.h"
#include "services/push/push_wish.h"

#define PUSH_UNREAD_SLOTS 4096

/* The latest counts of unread items, by a hash of the reader. Zeroed memory is valid. */
struct push_unread_cache {
    struct push_unread {
        struct reader_key reader;
        size_t count;
        uint64_t expires_ns;
    } slots[PUSH_UNREAD_SLOTS];
};

struct push_choice {
    struct channel_info channel;
    struct content content; /* without an original: a test */
    enum inbox_reason reason;
    struct push_ring ring;
    size_t inbox_unread;
    const struct language *language;
    bool is_for_guest;
};

/* The caller finishes `content`. Errors: ERR_NOT_FOUND (there is nothing to send), ERR_TIMEOUT (it
 * is too old), those of the store. */
[[nodiscard]] int push_choose(const struct push_term *term, struct push_unread_cache *cache,
                              const char *user_id, const struct push_subscription *subscription,
                              const struct push_wish *wish, struct push_choice *out);

#endif
