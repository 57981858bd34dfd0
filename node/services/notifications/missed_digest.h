/* What one mail says: the messages of a span of log time that notify a person, as things are now.
 * The cost depends on that person's channels alone. It may wait for the disk. */
#ifndef RAFTOGRAM_SERVICES_NOTIFICATIONS_MISSED_DIGEST_H
#define RAFTOGRAM_SERVICES_NOTIFICATIONS_MISSED_DIGEST_H

#include "services/notices/notices.h"
#include "services/notifications/missed_cause.h"

#define MISSED_MESSAGES_MAX 100
#define MISSED_CHANNEL_MESSAGES_MAX 30 /* the newest, so that one flood hides no other channel */

/* The most important first. At a limit, a message evicts a less important one. */
enum missed_rank { MISSED_DIRECT, MISSED_MENTION, MISSED_EVERYONE, MISSED_REPLY, MISSED_OTHER };

struct missed_digest {
    /* In. */
    uint64_t after_ms;
    uint64_t until_ms;
    size_t limit;               /* 1 to MISSED_MESSAGES_MAX */
    struct missed_cause *cause; /* may be NULL; also gets messages that the mail has no room for */
    /* Out. */
    struct missed_channel {
        struct channel_info info;
        size_t count; /* 0: the slot is free */
    } channels[MISSED_MESSAGES_MAX];
    size_t channel_count;
    struct missed_message {
        size_t channel;
        struct content content;
        enum missed_rank rank;
        /* A section is a thread, one other inbox item, or the rest of a channel. */
        struct missed_section {
            uint64_t sequence; /* of the root or the item; 0: the rest */
            bool is_thread;
            enum missed_rank rank; /* of its most important message */
            int64_t first_ms;
        } section;
    } messages[MISSED_MESSAGES_MAX]; /* by the rank of their sections, then oldest first */
    size_t count;
    bool has_more;
};

/* Clear it afterwards in every case. Errors: ERR_NOT_FOUND (there is nothing to send), ERR_NOMEM,
 * those of the store. */
[[nodiscard]] int missed_digest_gather(struct missed_digest *digest, struct dispatch *dispatch,
                                       const char *user_id);
void missed_digest_clear(struct missed_digest *digest);
/* Returns a time before which no message of the span is unread. */
uint64_t missed_digest_oldest_ms(const struct missed_digest *digest);
bool missed_digest_is_same_section(const struct missed_message *a, const struct missed_message *b);

#endif
