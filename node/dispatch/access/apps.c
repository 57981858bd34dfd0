/* Looks up whether a caller is an app. */
#include "dispatch/access/apps.h"

#include "chat/apps/app.h"
#include "dispatch/handler.h"

/* With accounts, no other credential can have the subject of one. */
bool access_is_app(struct dispatch *dispatch, const struct auth_rules *rules,
                   const struct principal *principal)
{
    return principal != NULL && auth_accounts_of(rules)->is_enabled &&
           chat_find_app(dispatch->chat, bytes_of_text(principal->subject)) == 0;
}

bool access_admits_app(struct dispatch *dispatch, const struct auth_rules *rules,
                       const struct principal *principal, const struct dispatch_method *method)
{
    return (method->row->flags & METHOD_FOR_APPS) != 0 && access_is_app(dispatch, rules, principal);
}
