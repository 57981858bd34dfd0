/* For the handlers of methods that send an interaction (chat/apps/interaction.h). */
#ifndef RAFTOGRAM_SERVICES_APPS_INTERACTIONS_H
#define RAFTOGRAM_SERVICES_APPS_INTERACTIONS_H

#include "chat/apps/interaction.h"
#include "dispatch/handler.h"

/* Checks that there is a caller, and both ids. `channel_id` may be NULL. False: the call has been
 * ended. */
bool interactions_check_request(struct work *work, const char *channel_id,
                                const char *client_message_id);
/* Sets user_id, reach and new_id, which is a view of `id`. */
void interactions_complete(struct work *work, struct interaction *interaction,
                           char id[PRIVATE_ID_BYTES + 1]);
/* Completes it, and makes it the call's command. False: the call has been ended. */
bool interactions_prepare(struct work *work, struct interaction interaction);
/* The applied() of a method that returns an InteractionResponse. */
void interactions_respond(struct work *work);

#endif
