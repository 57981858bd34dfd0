/* Hooks.PostToHook. The secret stands in for the credential of the hook's creator. */
#include "base/errors.h"
#include "base/hex.h"
#include "base/utf8.h"
#include "chat/files/file.h"
#include "services/attention/attention.h"
#include "services/hooks/hook_calls.h"
#include "services/hooks/hook_state.h"

#include <string.h>

#define CUT_NOTE "\n… (cut: the text was too long)"
#define KEY_BYTES_MAX (sizeof(DISPATCH_RELAYED_PREFIX) + FILE_ID_HEX_BYTES)

static void refuse_paused(struct work *work)
{
    work_fail(work, DISPATCH_PERMISSION_DENIED, "HOOK_PAUSED",
              "the hook is paused: its creator is disabled, or may no longer manage the "
              "channel and send to it, or the channel is in the trash");
}

/* `is_counted`: the post uses up a part of the rate. */
static bool check_rate(struct dispatch *dispatch, const uint8_t id[HOOK_ID_BYTES], bool is_counted,
                       struct dispatch_status *status)
{
    char name[FILE_ID_HEX_BYTES + 1];
    hex_write(id, HOOK_ID_BYTES, name);
    const struct dispatch_caller hook = {.address = name};
    if (is_counted ? clients_request(hook_state_of(dispatch)->rates, &hook, status)
                   : clients_may_request(hook_state_of(dispatch)->rates, &hook)) {
        return true;
    }
    dispatch_status_set(status, DISPATCH_RESOURCE_EXHAUSTED, "RATE_LIMITED",
                        "this hook has had too many posts (webhooks.posts_per_second): try again "
                        "in a second");
    return false;
}

/* Cuts the text in place, at a character. A limit that is too small for the note gets none. */
static struct bytes fit_text(char *text, size_t bytes_max)
{
    size_t size = strlen(text);
    if (size <= bytes_max) {
        return (struct bytes){text, size};
    }
    size_t note = bytes_max > 2 * strlen(CUT_NOTE) ? strlen(CUT_NOTE) : 0;
    size = utf8_fit((struct bytes){text, size}, bytes_max - note);
    memcpy(text + size, CUT_NOTE, note);
    text[size + note] = '\0';
    return (struct bytes){text, size + note};
}

/* Readers see a client message id, and two hooks may have the same name. */
static void make_key(const uint8_t id[HOOK_ID_BYTES],
                     const Raftogram__V1__PostToHookRequest *request, char out[KEY_BYTES_MAX])
{
    uint8_t parts[HOOK_ID_BYTES + AUTH_DIGEST_BYTES];
    uint8_t digest[AUTH_DIGEST_BYTES];
    memcpy(parts, id, HOOK_ID_BYTES);
    auth_digest(bytes_of_text(request->idempotency_key), parts + HOOK_ID_BYTES);
    auth_digest((struct bytes){parts, sizeof(parts)}, digest);
    char *hex = stpcpy(out, request->cluster_id[0] != '\0' ? DISPATCH_RELAYED_PREFIX : "");
    hex_write(digest, HOOK_ID_BYTES, hex);
}

static bool is_own_cluster(const struct dispatch *dispatch, const char *cluster_id)
{
    char own[CLUSTER_ID_HEX_BYTES + 1];
    if (cluster_id[0] == '\0') {
        return false;
    }
    dispatch_get_cluster_id(dispatch, own);
    return strcmp(own, cluster_id) == 0;
}

static void submit_post(struct work *work, const struct hook_change *change,
                        const struct channel_info *channel)
{
    const Raftogram__V1__PostToHookRequest *request = (const void *)work->call->request;
    const struct bytes text = fit_text(request->content, work->dispatch->options.max_payload_bytes);
    struct attention_mentions mentions = {0};
    if (dispatch_has_accounts(work->dispatch)) {
        bool is_anybody = request->may_mention == RAFTOGRAM__V1__HOOK_MENTIONS__ANYBODY;
        bool is_read =
            is_anybody || request->may_mention == RAFTOGRAM__V1__HOOK_MENTIONS__ONLY_PEOPLE;
        attention_add_post_mentions(is_read ? text : bytes_of_text(""), is_anybody, &mentions);
    }
    work->expected_rows = 1 + attention_expect_rows(work->dispatch->chat, &mentions);
    if (buf_failed(&mentions.list)) {
        work_finish_with_error(work, ERR_NOMEM);
    } else {
        hook_call_submit(work, change, channel,
                         &(struct command){.payload = text, .mentions = buf_bytes(&mentions.list)});
    }
    buf_finish(&mentions.list);
}

static void post(struct work *work, const uint8_t id[HOOK_ID_BYTES],
                 const struct channel_info *channel)
{
    const Raftogram__V1__PostToHookRequest *request = (const void *)work->call->request;
    if (is_own_cluster(work->dispatch, request->cluster_id)) {
        Raftogram__V1__PostToHookResponse response = RAFTOGRAM__V1__POST_TO_HOOK_RESPONSE__INIT;
        dispatch_finish_work(work, &response.base);
    } else if (request->content[0] == '\0') {
        (void)work_refuse_field(work, "INVALID_FIELD", "the post has no text");
    } else if (!check_rate(work->dispatch, id, true, &work->call->status)) {
        dispatch_finish_work(work, NULL);
    } else {
        char key[KEY_BYTES_MAX] = "";
        if (request->idempotency_key[0] != '\0') {
            make_key(id, request, key);
            work->request.may_repeat = true;
        }
        const struct hook_change change = {HOOK_POST, {id, HOOK_ID_BYTES}, bytes_of_text(key)};
        submit_post(work, &change, channel);
    }
}

/* Errors: as hook_check(). */
static int find_hook(struct dispatch *dispatch, struct bytes secret, uint8_t id[HOOK_ID_BYTES],
                     struct channel_info *channel, struct principal **creator)
{
    uint8_t hash[AUTH_DIGEST_BYTES];
    SCOPED(buf) memory = {};
    struct hook hook;
    auth_digest(secret, hash);
    int rc = chat_find_hook_id(dispatch->chat, hash, id);
    if (rc == 0) {
        rc = chat_find_hook(dispatch->chat, id, &memory, &hook);
    }
    return rc != 0 ? rc : hook_check(dispatch, &hook, channel, creator);
}

enum dispatch_hook_state dispatch_check_hook(struct dispatch *dispatch, struct bytes secret,
                                             uint32_t *owner, struct dispatch_status *status)
{
    uint8_t id[HOOK_ID_BYTES];
    struct channel_info channel;
    struct dispatch_caller creator = {0};
    if (find_hook(dispatch, secret, id, &channel, &creator.principal) != 0) {
        return DISPATCH_HOOK_REFUSED;
    }
    if (creator.principal != NULL) {
        *owner = dispatch_owner_of(&creator);
        principal_drop(creator.principal);
    }
    struct dispatch_status refusal;
    if (check_rate(dispatch, id, false, &refusal)) {
        return DISPATCH_HOOK_READY;
    }
    if (status != NULL) {
        *status = refusal;
        dispatch_count_call(dispatch, DISPATCH_POST_TO_HOOK, status->code);
    }
    return DISPATCH_HOOK_RATE_LIMITED;
}

static void post_start(struct work *work)
{
    const Raftogram__V1__PostToHookRequest *request = (const void *)work->call->request;
    uint8_t id[HOOK_ID_BYTES];
    struct channel_info channel;
    int rc = find_hook(work->dispatch, bytes_of_text(request->secret), id, &channel,
                       &work->call->caller.principal);
    if (rc == 0) {
        post(work, id, &channel);
    } else if (hook_call_look_again(work, rc)) {
        return;
    } else if (rc == ERR_NOT_FOUND) {
        (void)work_refuse(work, COMMAND_HOOK_NOT_FOUND);
    } else if (rc == ERR_ACCESS) {
        refuse_paused(work);
    } else {
        work_finish_with_error(work, rc);
    }
}

static bool post_prepare(struct work *work)
{
    work->start = post_start;
    return true;
}

/* A channel that apply does not find is deleted, or has lost the hook's creator. */
static void post_applied(struct work *work)
{
    const struct node_request *request = &work->request;
    enum command_outcome outcome =
        request->outcome == NODE_OK ? request->result.outcome : COMMAND_OK;
    if (outcome == COMMAND_FORBIDDEN || request->outcome == NODE_FORBIDDEN ||
        request->outcome == NODE_HIDDEN) {
        refuse_paused(work);
    } else if (outcome == COMMAND_CHANNEL_NOT_FOUND) {
        if (!hook_call_look_again(work, ERR_NOT_FOUND)) {
            (void)work_refuse(work, COMMAND_HOOK_NOT_FOUND);
        }
    } else if (!work_refuse_result(work)) {
        Raftogram__V1__PostToHookResponse response = RAFTOGRAM__V1__POST_TO_HOOK_RESPONSE__INIT;
        response.sequence = request->result.sequence;
        response.deduplicated = request->result.deduplicated;
        dispatch_finish_work(work, &response.base);
    }
}

const struct method_row hook_post_methods[] = {
    METHOD(POST_TO_HOOK, "PostToHook", ANY_CALLER, METHOD_WRITES | METHOD_OPEN | METHOD_OWN_WINDOW,
           post_prepare, post_applied, .judged_as = "CreateIncomingHook"),
    {0},
};
