/* What an app's features mean for an interaction. For the files of apply. */
#ifndef RAFTOGRAM_CHAT_APPLY_FEATURES_H
#define RAFTOGRAM_CHAT_APPLY_FEATURES_H

#include "chat/apps/interaction.h"
#include "chat/attention/apply_shared.h"

/* An app gets only the types that it has declared: a released library takes any other for a press.
 */
enum command_outcome features_check_interaction(struct record_access *records,
                                                const struct interaction *interaction);
/* Counts the opening of a tab. Returns 0 if the interaction is to be stored, or else the sequence
 * of the previous opening. */
uint64_t features_limit_openings(const struct attended *direct,
                                 const struct interaction *interaction);

#endif
