/* What a bot gains by being an app (chat/apps/app.h). These may read the store, and are false if
 * that fails. Any thread. */
#ifndef RAFTOGRAM_DISPATCH_ACCESS_APPS_H
#define RAFTOGRAM_DISPATCH_ACCESS_APPS_H

#include "auth/auth.h"
#include "dispatch/dispatch.h"

bool access_is_app(struct dispatch *dispatch, const struct auth_rules *rules,
                   const struct principal *principal);
/* True if the method's row has METHOD_FOR_APPS, and the caller is an app. */
bool access_admits_app(struct dispatch *dispatch, const struct auth_rules *rules,
                       const struct principal *principal, const struct dispatch_method *method);

#endif
