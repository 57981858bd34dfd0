/* The decisions about hooks. */
#include "services/hooks/hook_access.h"

#include "base/errors.h"
#include "chat/messages/records.h"
#include "dispatch/handler.h"
#include "dispatch/login/account_status.h"

static int find_creator(struct dispatch *dispatch, const struct hook *hook, struct principal **out)
{
    if (!access_is_on(dispatch)) {
        return 0;
    }
    struct auth_rules *rules = auth_acquire(dispatch->options.auth);
    enum auth_result result = account_status_find_subject(dispatch, rules, hook->creator,
                                                          hook->has_account != 0, hook->roles, out);
    auth_release(rules);
    if (result == AUTH_OK) {
        return 0;
    }
    return result == AUTH_NO_MEMORY ? ERR_NOMEM : ERR_ACCESS;
}

static int check_global(struct dispatch *dispatch, const struct hook *hook,
                        struct principal **creator)
{
    struct dispatch_caller caller = {};
    const int rc = find_creator(dispatch, hook, &caller.principal);
    if (rc == 0 && channel_access_allows_all_private(dispatch, &caller, CHANNEL_READ)) {
        *creator = caller.principal;
        return 0;
    }
    principal_drop(caller.principal);
    return rc != 0 ? rc : ERR_ACCESS;
}

int hook_check(struct dispatch *dispatch, const struct hook *hook, struct channel_info *channel,
               struct principal **creator)
{
    if (hook_is_global(hook)) {
        return check_global(dispatch, hook, creator);
    }
    struct principal *principal = NULL;
    int rc = chat_find_kept_channel(dispatch->chat, hook->channel_id, channel);
    if (rc != 0 || channel_info_life(channel) != hook->life) {
        return rc != 0 ? rc : ERR_NOT_FOUND;
    }
    rc = channel->is_trashed ? ERR_ACCESS : find_creator(dispatch, hook, &principal);
    if (rc == 0 && (principal != NULL || channel_is_private(channel))) {
        rc = channel_access_find(dispatch, &(struct dispatch_caller){.principal = principal},
                                 hook->channel_id, hook_action_of(hook->kind), channel);
    }
    if (rc != 0) {
        principal_drop(principal);
        return rc == ERR_NOT_FOUND ? ERR_ACCESS : rc;
    }
    *creator = principal;
    return 0;
}

bool hook_is_by_creator(struct dispatch *dispatch, const struct dispatch_caller *caller,
                        struct bytes stored_id)
{
    return caller->principal != NULL && !conversation_is_marked(stored_id) &&
           !access_is_granted(dispatch, caller, AUTH_MANAGE, stored_id);
}

int hook_check_addition(struct dispatch *dispatch, const struct dispatch_caller *caller,
                        struct bytes stored_id, uint64_t kind)
{
    struct channel_info channel;
    return kind == HOOK_INCOMING && hook_is_by_creator(dispatch, caller, stored_id)
               ? channel_access_find(dispatch, caller, stored_id, CHANNEL_SET_POLICY, &channel)
               : 0;
}

int hook_check_deletion(struct dispatch *dispatch, const struct dispatch_caller *caller,
                        const struct hook *hook)
{
    if (!hook_is_by_creator(dispatch, caller, hook->channel_id) ||
        bytes_equal(hook->creator, bytes_of_text(caller->principal->subject))) {
        return 0;
    }
    struct channel_info channel;
    struct principal *creator = NULL;
    const int rc = hook_check(dispatch, hook, &channel, &creator);
    principal_drop(creator);
    if (rc == 0) {
        return ERR_ACCESS;
    }
    return rc == ERR_ACCESS ? 0 : rc; /* it is paused */
}
