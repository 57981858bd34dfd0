/* What a send has to do with apps. For the files of apply, with the chat's lock held and the
 * channel pinned. */
#ifndef RAFTOGRAM_CHAT_APPLY_EXTRAS_H
#define RAFTOGRAM_CHAT_APPLY_EXTRAS_H

#include "chat/attention/apply_shared.h"

/* For the channel's next message, if it has extras or its target has. Decides whether the sender
 * may store it, and keeps an aside from bringing a hidden channel back. `target` may be NULL. */
[[nodiscard]] int apply_check_extras(struct chat *chat, struct overlay_channel *channel,
                                     const uint8_t sender[ACCOUNT_KEY_BYTES],
                                     const struct command *message, const struct message *target,
                                     enum command_outcome *outcome);

/* Hides a direct channel for the person, until an ordinary message follows the next one. */
void extras_hide_channel(const struct attended *at, struct bytes person);
/* For a new direct channel of two. If an app has opened it, the partner sees it only with its first
 * ordinary message, because the app may want it just for a private answer. */
void extras_note_opening(const struct attended *at, struct bytes opener, struct bytes partner);
/* Lets the bot of a direct channel answer the person about this channel, from records->now_ms on.
 */
void extras_allow_answers(const struct attended *at, struct bytes person, struct bytes channel_id);

#endif
