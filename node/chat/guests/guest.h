/* The records of which channels each guest may use. A flag of the account says who is a guest.
 *
 * A guest has access to a public channel only through a *membership*. A join gives none, because
 * anybody with `send_as` can cause one. In a private channel the list of members decides, as for
 * anybody, and the membership only *marks* the channel as one with guests. A person may be in any
 * number of private channels, so the leader marks them in steps after the account has changed.
 * Those steps also give a new owner to each channel that the guest owns.
 *
 * Deleting a channel or making it private ends its memberships in the same command. That is why a
 * guest's principal can hold channel ids (auth/guest.h), and why the number of a channel's guests
 * is limited. */
#ifndef RAFTOGRAM_CHAT_GUEST_H
#define RAFTOGRAM_CHAT_GUEST_H

#include "chat/accounts/account.h"

#define GUESTS_OF_CHANNEL_MAX 10000
#define GUEST_MARKED_AT_ONCE 256 /* private channels, by one command */

struct chat;

/* A channel's guests. The value is the user id. */
RECORD_TYPE(guest_member_record, struct bytes, uint64_t life,
            const uint8_t subject[ACCOUNT_KEY_BYTES]);
/* A guest's public channels. The value is the channel's id. */
RECORD_TYPE(guest_channel_record, struct bytes, const uint8_t subject[ACCOUNT_KEY_BYTES],
            uint64_t life);
/* These count the two above. A channel with a count has CONVERSATION_HAS_GUESTS. */
RECORD_TYPE(guest_member_count_record, struct bytes, uint64_t life);
RECORD_TYPE(guest_channel_count_record, struct bytes, const uint8_t subject[ACCOUNT_KEY_BYTES]);
/* An index of enabled guests by the time at which their access ends. */
RECORD_TYPE(guest_end_record, struct bytes, uint64_t until_ms, struct bytes user_id);

struct guest_marking {
    struct bytes after; /* the key of the last membership_record that is done; empty: none is */
};
RECORD_TYPE(guest_marking_record, struct guest_marking, struct bytes user_id);

/* Returns when the leader is to disable the account; 0: never. */
static inline uint64_t guest_end_of(const struct account *account)
{
    return account_is_guest(account) && (account->flags & ACCOUNT_IS_DISABLED) == 0
               ? account->guest_until_ms
               : 0;
}

/* ---- guest_queries.c. Any thread. Errors: those of the store ---- */

/* Appends the ids of a guest's public channels to a list (account.h), also of those in the trash.
 */
[[nodiscard]] int chat_list_guest_channels(struct chat *chat,
                                           const uint8_t subject[ACCOUNT_KEY_BYTES],
                                           struct buf *out);
/* Appends the next command of the leader's job to `out`. Errors: also ERR_NOT_FOUND (nothing is
 * left to do). */
[[nodiscard]] int guest_find_step(struct chat *chat, uint64_t now_ms, struct buf *out);

#endif
