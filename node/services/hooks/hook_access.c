/* The decisions about hooks. */
#include "services/hooks/hook_access.h"

#include "base/errors.h"
#include "chat/messages/records.h"
#include "dispatch/access/standing.h"
#include "dispatch/handler.h"

static int check_owner(struct chat *chat, const struct principal *principal,
                       const struct channel_info *channel)
{
    struct buf memory = {0};
    struct conversation conversation = {0};
    int rc = chat_find_conversation(chat, channel, &memory);
    if (rc == 0) {
        rc = RECORD_DECODE(conversation_record, buf_bytes(&memory), &conversation);
    }
    if (rc == 0 && !bytes_equal(conversation.owner,
                                (struct bytes){principal->standing.key, ACCOUNT_KEY_BYTES})) {
        rc = ERR_ACCESS;
    }
    buf_finish(&memory);
    return rc;
}

static int reach_private(struct chat *chat, const struct access_view *view, struct bytes id,
                         struct channel_info *out)
{
    uint32_t rights = auth_cluster_rights(view->rules, view->principal);
    if ((rights & AUTH_PRIVATE_ACCESS) != 0) {
        return chat_find_private(chat, id, NULL, out);
    }
    int rc = chat_find_private(chat, id, view->principal->standing.key, out);
    if (rc == 0 && !out->is_member) {
        return (rights & AUTH_PRIVATE_MANAGE) != 0 ? ERR_ACCESS : ERR_NOT_FOUND;
    }
    rc = rc == 0 && principal_is_guest(view->principal) ? ERR_ACCESS : rc;
    return rc == 0 ? check_owner(chat, view->principal, out) : rc;
}

static int reach_public(struct chat *chat, const struct access_view *view, struct bytes id,
                        uint32_t needed, struct channel_info *out)
{
    uint32_t rights = auth_rights_on(view->rules, view->principal, false, id);
    if ((rights & needed) != needed) {
        return rights == 0 ? ERR_NOT_FOUND : ERR_ACCESS;
    }
    return chat_find_channel(chat, id, out);
}

int hook_reach_channel(struct dispatch *dispatch, struct principal *principal,
                       struct bytes stored_id, uint32_t further_right, struct channel_info *out)
{
    struct access_view view;
    bool is_private = conversation_is_marked(stored_id);
    int rc = ERR_NOT_FOUND;
    if (!access_open_view(dispatch, &(struct dispatch_caller){.principal = principal}, AUTH_MANAGE,
                          &view)) {
        rc = is_private ? ERR_NOT_FOUND : chat_find_channel(dispatch->chat, stored_id, out);
    } else if (view.principal != NULL && is_private) {
        rc = reach_private(dispatch->chat, &view, conversation_plain_id(stored_id), out);
    } else if (view.principal != NULL) {
        rc = reach_public(dispatch->chat, &view, stored_id, AUTH_MANAGE | further_right, out);
    }
    access_close_view(&view);
    return rc;
}

static int find_creator(struct dispatch *dispatch, const struct hook *hook, struct principal **out)
{
    if (!access_is_on(dispatch)) {
        return 0;
    }
    struct auth_rules *rules = auth_acquire(dispatch->options.auth);
    enum auth_result result = standing_find_subject(dispatch, rules, hook->creator,
                                                    hook->has_account != 0, hook->roles, out);
    auth_release(rules);
    if (result == AUTH_OK) {
        return 0;
    }
    return result == AUTH_NO_MEMORY ? ERR_NOMEM : ERR_ACCESS;
}

int hook_check(struct dispatch *dispatch, const struct hook *hook, struct channel_info *channel,
               struct principal **creator)
{
    struct principal *principal = NULL;
    int rc = chat_find_kept_channel(dispatch->chat, hook->channel_id, channel);
    if (rc != 0 || channel_info_life(channel) != hook->life) {
        return rc != 0 ? rc : ERR_NOT_FOUND;
    }
    rc = channel->is_trashed ? ERR_ACCESS : find_creator(dispatch, hook, &principal);
    if (rc == 0 && (principal != NULL || channel_is_private(channel))) {
        rc = hook_reach_channel(dispatch, principal, hook->channel_id,
                                hook_further_right(hook->kind), channel);
    }
    if (rc != 0) {
        principal_drop(principal);
        return rc == ERR_NOT_FOUND ? ERR_ACCESS : rc;
    }
    *creator = principal;
    return 0;
}
