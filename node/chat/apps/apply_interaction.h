/* Appends an interaction to a direct channel. For the files of apply, with the chat's lock held. */
#ifndef RAFTOGRAM_CHAT_APPLY_INTERACTION_H
#define RAFTOGRAM_CHAT_APPLY_INTERACTION_H

#include "chat/apps/interaction.h"
#include "chat/attention/apply_shared.h"

/* What another kind of command adds to an interaction. Neither function runs for a repeat. */
struct interaction_hooks {
    /* The last check, before the direct channel is opened. It may write records. May be NULL. */
    enum command_outcome (*check)(struct record_access *records, void *context);
    /* Writes records. The interaction will be the channel's next message. */
    void (*note)(const struct attended *direct, void *context);
    void *context;
};

/* `interaction` has passed app_event_decode(). The command's row needs `creates` and `may_post`,
 * and its guard must name the person. `hooks` may be NULL. */
[[nodiscard]] int apply_interaction_with(struct chat *chat, const struct command *command,
                                         const struct interaction *interaction,
                                         const struct interaction_hooks *hooks,
                                         struct command_result *out);
/* Applies a COMMAND_INTERACTION or a COMMAND_APP_EVENT. */
[[nodiscard]] int apply_interaction(struct chat *chat, const struct command *command,
                                    struct command_result *out);

#endif
