/* The service `keywords`: the field of that name in SetNotifications and GetNotifications. Messages
 * are matched in dispatch/keywords/. */
#ifndef RAFTOGRAM_SERVICES_KEYWORDS_H
#define RAFTOGRAM_SERVICES_KEYWORDS_H

#include "dispatch/handler.h"
#include "raftogram/v1/accounts.pb-c.h"

extern const struct service keywords_service;

/* Appends the words to a list (chat/accounts/account.h), trimmed and each once. The buffer has its
 * own error. False: the call has been ended. */
[[nodiscard]] bool keywords_take(struct work *work, const Raftogram__V1__Keywords *keywords,
                                 struct buf *out);
/* Sets the field to the caller's keywords, or leaves it absent if there are none. Errors: those of
 * the store. */
[[nodiscard]] int keywords_show(struct work *work, Raftogram__V1__NotificationSettings *settings);

#endif
