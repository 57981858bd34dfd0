/* The leader's decision whether a participant may stay. It asks what a new request of theirs would
 * be asked, so every way of losing access counts, and none needs code of its own. */
#include "base/errors.h"
#include "chat/accounts/account_queries.h"
#include "chat/accounts/origins.h"
#include "chat/make_private/move_queries.h"
#include "dispatch/login/account_status.h"
#include "driver/jobs/leader_job.h"
#include "services/calls/state.h"

#include <string.h>

static enum call_login find_login(struct dispatch *dispatch, const struct principal *caller)
{
    if (caller->standing.has_account) {
        return caller->kind == PRINCIPAL_ACCOUNT ? CALL_LOGIN_ACCOUNT : CALL_LOGIN_PROVIDER;
    }
    uint64_t role_bits;
    struct auth_rules *rules = auth_acquire(dispatch->options.auth);
    const bool is_configured = caller->kind != PRINCIPAL_TOKEN &&
                               auth_find_name(rules, bytes_of_text(caller->subject), &role_bits);
    auth_release(rules);
    return is_configured ? CALL_LOGIN_CONFIGURED : CALL_LOGIN_SUBJECT;
}

void calls_describe_login(struct work *work, struct call_participant *out, struct buf *roles)
{
    const struct principal *caller = work->call->caller.principal;
    if (caller == NULL) {
        return;
    }
    out->login = find_login(work->dispatch, caller);
    if (caller->standing.token_kind != 0) {
        out->token = (struct bytes){caller->token, ACCOUNT_KEY_BYTES};
    }
    const bool has_own_roles =
        out->login == CALL_LOGIN_SUBJECT || out->login == CALL_LOGIN_PROVIDER;
    for (size_t i = 0; has_own_roles && i < caller->role_count; i++) {
        account_list_add(roles, bytes_of_text(caller->roles[i]));
    }
    out->roles = buf_bytes(roles);
}

/* ---- the review. ERR_NOT_FOUND and ERR_ACCESS mean that the participant must go ---- */

/* A token that has only expired brings no more signs of life, unless it was renewed. */
static int check_token(struct chat *chat, const uint8_t id[ACCOUNT_KEY_BYTES])
{
    SCOPED(buf) memory = {};
    struct account_token token;
    bool is_paused = false;
    int rc = chat_find_token(chat, id, &memory, &token);
    if (rc == 0) {
        rc = chat_find_token_pause(chat, &token, &is_paused);
    }
    return is_paused ? ERR_ACCESS : rc;
}

static int error_of(enum auth_result result)
{
    if (result == AUTH_OK) {
        return 0;
    }
    return result == AUTH_NO_MEMORY ? ERR_NOMEM : ERR_ACCESS;
}

static int find_principal(struct dispatch *dispatch, struct auth_rules *rules,
                          const struct call_participant *participant, struct principal **out)
{
    const struct bytes subject = participant->user_id;
    if (participant->login == CALL_LOGIN_ACCOUNT) {
        return error_of(
            account_status_find_subject(dispatch, rules, subject, true, (struct bytes){0}, out));
    }
    uint64_t role_bits = 0;
    if (participant->login == CALL_LOGIN_NONE || (participant->login == CALL_LOGIN_CONFIGURED &&
                                                  !auth_find_name(rules, subject, &role_bits))) {
        return ERR_ACCESS;
    }
    role_bits |= account_status_role_bits(rules, participant->roles);
    struct bytes roles[AUTH_ROLES_MAX];
    size_t count = 0;
    for (size_t i = 0; i < AUTH_ROLES_MAX; i++) {
        if ((role_bits >> i & 1) != 0) {
            roles[count++] = bytes_of_text(auth_role_name(rules, i));
        }
    }
    struct principal *stated = NULL;
    const int rc = auth_from_forward(rules, subject, roles, count, &stated);
    if (rc != 0) {
        return rc == ERR_INVALID ? ERR_ACCESS : rc;
    }
    stated->standing.has_account = participant->login == CALL_LOGIN_PROVIDER;
    const enum auth_result result = account_status_recheck(dispatch, rules, stated, out);
    principal_drop(stated);
    return error_of(result);
}

static int check_access(struct dispatch *dispatch, const struct channel_info *channel,
                        const struct call_participant *participant)
{
    struct dispatch_caller caller = {0};
    struct channel_info found;
    int rc = 0;
    if (access_is_on(dispatch)) {
        struct auth_rules *rules = auth_acquire(dispatch->options.auth);
        rc = find_principal(dispatch, rules, participant, &caller.principal);
        auth_release(rules);
    }
    if (rc == 0) {
        rc = channel_access_find(dispatch, &caller, bytes_of_text(channel->id), CHANNEL_POST,
                                 &found);
    }
    if (rc == 0 && channel_is_private(channel) && !found.is_member) {
        uint8_t subject[ACCOUNT_KEY_BYTES];
        account_subject_key(participant->user_id, subject);
        rc =
            chat_find_membership(dispatch->chat, subject, bytes_of_text(channel_plain_id(channel)));
    }
    principal_drop(caller.principal);
    return rc;
}

static bool is_refusal(int rc)
{
    return rc == ERR_NOT_FOUND || rc == ERR_ACCESS;
}

int calls_review_participant(void *context, const struct call_review *review, bool *may_stay)
{
    struct dispatch *dispatch = context;
    const struct call_participant *participant = review->participant;
    const struct participant_id id = {review->life, participant->joined_index};
    struct calls *calls = calls_lock(dispatch);
    const struct room_place *known = rooms_place(&calls->rooms, id, review->now_ns);
    const struct room_place place =
        known != NULL ? *known : (struct room_place){.seen_ns = review->now_ns};
    calls_unlock(calls);
    if (!dispatch->options.calls.is_enabled ||
        rooms_is_silent(&place, review->since_ns, review->now_ns)) {
        *may_stay = false;
        return 0;
    }
    int rc = 0;
    if (place.has_token || participant->token.size > 0) {
        rc = check_token(dispatch->chat, place.has_token ? place.token : participant->token.data);
    }
    if (rc == 0) {
        rc = check_access(dispatch, review->channel, participant);
    }
    if (rc != 0 && !is_refusal(rc)) {
        return rc;
    }
    *may_stay = rc == 0;
    return 0;
}

bool calls_check_credential(struct work *work, const struct found_call *found,
                            const struct call_participant *participant)
{
    struct dispatch *dispatch = work->dispatch;
    struct channel_info channel, seen;
    if (chat_find_recorded_channel(dispatch->chat, found->call.stored_id, &channel) != 0) {
        return true; /* the leader ends a call without a channel */
    }
    const int rc = channel_access_find(dispatch, &work->call->caller, bytes_of_text(channel.id),
                                       CHANNEL_POST, &seen);
    /* If the credential of the join is refused too, the leader is about to remove them. */
    if (!is_refusal(rc) || is_refusal(check_access(dispatch, &channel, participant))) {
        return true;
    }
    work->is_denied = true;
    return work_fail(work, DISPATCH_PERMISSION_DENIED, "FORBIDDEN",
                     "this credential may not post in the conversation of the call");
}
