/* The service `languages`: in which language a person gets mail and push. It has no methods. Any
 * thread. */
#ifndef RAFTOGRAM_SERVICES_LANGUAGES_H
#define RAFTOGRAM_SERVICES_LANGUAGES_H

#include "languages/languages.h"

struct dispatch;
struct work;

extern const struct service languages_service;

/* Finds the account's own tag, or "". Errors: those of the store. */
[[nodiscard]] int languages_read_tag(struct dispatch *dispatch, struct bytes user_id,
                                     char out[LANGUAGE_TAG_BYTES_MAX + 1]);
/* The account's language if it is shipped, and otherwise defaults.language: also for an empty id,
 * and after an error. May read the store. */
const struct language *languages_choose(struct dispatch *dispatch, struct bytes user_id);
/* In prepare(): refuses a `language` that is neither empty nor a tag. False: the call has ended. */
[[nodiscard]] bool languages_check_tag(struct work *work, const char *tag);

/* For the daemon: sets defaults.language. */
void dispatch_set_language(struct dispatch *dispatch, const char *tag);

#endif
