/* What `raftogramctl user` does for people who leave. */
#ifndef RAFTOGRAM_CTL_LEAVERS_H
#define RAFTOGRAM_CTL_LEAVERS_H

#include "accounts/accounts.h"

/* Reports to `out`, or as JSON if that is NULL. */
[[nodiscard]] int leavers_adopt_token(struct cluster *cluster, char *bot_id, char *token_id,
                                      FILE *out);
/* Before disabling somebody: lists the tokens that they have created for bots, and adopts them with
 * -adopt or if the user says so. An error should not prevent the disabling. */
[[nodiscard]] int leavers_offer_tokens(struct cluster *cluster, const struct arguments *arguments,
                                       char *user_id);
/* Prints what else somebody who has just been disabled has to hand over. It cannot fail. */
void leavers_report(struct cluster *cluster, const struct arguments *arguments, char *user_id,
                    const Raftogram__V1__SetDisabledResponse *response);
/* user erase USER [-messages] */
[[nodiscard]] int leavers_erase(struct cluster *cluster, const struct arguments *arguments);

#endif
