/* raftogram.v1.Hooks: creating, adopting, listing and deleting hooks. */
#include "base/base64.h"
#include "base/errors.h"
#include "base/hex.h"
#include "base/random.h"
#include "base/unconst.h"
#include "chat/accounts/share_queries.h"
#include "chat/files/file.h"
#include "dispatch/shares.h"
#include "services/hooks/hook_calls.h"
#include "services/hooks/hook_sender.h"
#include "services/hooks/hook_state.h"

#include <stdlib.h>
#include <string.h>

static_assert(HOOK_ID_BYTES == FILE_ID_BYTES, "both are written as 32 hex digits");

/* What a creation keeps for its response: work->kept. */
struct creation {
    uint8_t id[HOOK_ID_BYTES];
    struct auth_secret secret;
};

/* ---- channels ---- */

static bool is_admin(struct work *work)
{
    return access_is_granted(work->dispatch, &work->call->caller, AUTH_USERS, (struct bytes){0});
}

static bool is_creator(const struct work *work, const struct hook *hook)
{
    const struct principal *caller = work->call->caller.principal;
    return caller != NULL && bytes_equal(hook->creator, bytes_of_text(caller->subject));
}

static void forbid(struct work *work, const char *target, const char *text)
{
    struct dispatch_call *call = work->call;
    dispatch_status_set(&call->status, DISPATCH_PERMISSION_DENIED, "FORBIDDEN", "%s", text);
    trail_note_refusal(work->dispatch, &call->caller, NULL, call->method->name,
                       bytes_of_text(target), "FORBIDDEN");
    work_finish_denied(work);
}

static void refuse(struct work *work, int error, const char *target)
{
    if (error != ERR_ACCESS) {
        work_finish_with_error(work, error);
        return;
    }
    forbid(work, target,
           "hooks are for holders of manage, the creator of a public channel that is "
           "no default, and the owner of a private one; an incoming one also needs "
           "send, and an outgoing one read");
}

/* What only a public channel's creator can lack. False: the call has ended, or starts again. */
static bool may_add(struct work *work, const struct channel_info *channel, uint64_t kind)
{
    const struct dispatch_caller *caller = &work->call->caller;
    const char *id = channel_plain_id(channel);
    if (channel_is_private(channel) ||
        !hook_is_by_creator(work->dispatch, caller, bytes_of_text(id))) {
        return true;
    }
    const int rc = hook_check_addition(work->dispatch, caller, bytes_of_text(id), kind);
    if (rc == 0 || hook_call_look_again(work, rc)) {
        return rc == 0;
    }
    if (rc == ERR_ACCESS) {
        forbid(work, id, "an admin has set this channel's policy: an incoming hook needs manage");
    } else {
        work_finish_with_error(work, rc);
    }
    return false;
}

/* ---- CreateIncomingHook, CreateOutgoingHook ---- */

/* `fault` is what is wrong with the request's other fields, or NULL. */
static bool prepare_creation(struct work *work, const char *fault, const char *name,
                             void (*start)(struct work *work))
{
    if (fault == NULL && !hook_is_name(bytes_of_text(name))) {
        fault = "name is required: 1 to 64 bytes, without control characters";
    }
    if (fault != NULL) {
        return work_refuse_field(work, "INVALID_FIELD", fault);
    }
    if (work->kept == NULL) {
        work_keep(work, NEW(struct creation), free);
    }
    struct creation *creation = work->kept;
    if (auth_create_secret("", &creation->secret) != 0) {
        work_finish_with_error(work, ERR_NOMEM);
        return false;
    }
    random_bytes(creation->id, sizeof(creation->id));
    work->request.may_repeat = true;
    work->start = start;
    return true;
}

static enum share_kind share_kind_of(const struct hook *hook)
{
    return hook->kind == HOOK_INCOMING ? SHARE_INCOMING_HOOKS : SHARE_OUTGOING_HOOKS;
}

/* Submits a creation or an adoption, with the caller as the hook's creator. `channel` is NULL for a
 * global hook. */
static void submit_as_creator(struct work *work, struct hook_change change,
                              const struct channel_info *channel, struct hook hook)
{
    const struct principal *caller = work->call->caller.principal;
    const struct bytes former_creator = hook.creator;
    SCOPED(buf) roles = {}, data = {};
    if (channel != NULL && !may_add(work, channel, hook.kind)) {
        return;
    }
    if (caller != NULL) {
        for (size_t i = 0; i < caller->role_count; i++) {
            account_list_add(&roles, bytes_of_text(caller->roles[i]));
        }
        hook.creator = bytes_of_text(caller->subject);
        hook.roles = buf_bytes(&roles);
        hook.has_account = caller->standing.has_account;
    }
    RECORD_ENCODE(hook_record, &hook, &data);
    work->command.failed |= buf_failed(&roles) || buf_failed(&data);
    change.data = buf_bytes(&data);
    const uint64_t share = shares_limit(work, share_kind_of(&hook));
    if (channel != NULL) {
        hook_call_submit(work, &change, channel,
                         &(struct command){.payload = former_creator, .share = share});
        return;
    }
    const bool is_new = change.operation == HOOK_CREATE;
    hook_call_submit_global(
        work, change.id.data,
        (struct global_hook_change){.operation = is_new ? GLOBAL_HOOK_CREATE : GLOBAL_HOOK_ADOPT,
                                    .hook = change.data,
                                    .former_creator = former_creator,
                                    .share = share});
}

/* The digest is the hash of an incoming hook's secret, and serves an outgoing one as its key. */
static void submit_creation(struct work *work, const struct channel_info *channel, struct hook hook)
{
    const struct creation *creation = work->kept;
    const struct hook_change change = {.operation = HOOK_CREATE,
                                       .id = {creation->id, HOOK_ID_BYTES}};
    hook.secret = (struct bytes){creation->secret.digest, HOOK_SECRET_BYTES};
    submit_as_creator(work, change, channel, hook);
}

/* False: the call has been ended. */
static bool check_url(struct work *work, const char *url, char origin[OUTBOUND_ORIGIN_BYTES_MAX])
{
    struct outbound_targets *targets =
        hook_sender_hold_targets(hook_state_of(work->dispatch)->sender);
    bool is_allowed = outbound_targets_allow(targets, url, origin, &work->call->status);
    outbound_targets_release(targets);
    if (!is_allowed) {
        dispatch_finish_work(work, NULL);
    }
    return is_allowed;
}

/* False: the call has been ended, or starts again. */
static bool find_channel_for_creation(struct work *work, const char *channel_id,
                                      enum hook_kind kind, struct channel_info *out)
{
    int rc = channel_access_find_named(work->dispatch, &work->call->caller,
                                       bytes_of_text(channel_id), hook_action_of(kind), out);
    if (rc != 0 && !hook_call_look_again(work, rc)) {
        refuse(work, rc, channel_id);
    }
    return rc == 0;
}

static void incoming_submit(struct work *work)
{
    const Raftogram__V1__CreateIncomingHookRequest *request = (const void *)work->call->request;
    struct channel_info channel;
    if (find_channel_for_creation(work, request->channel_id, HOOK_INCOMING, &channel)) {
        submit_creation(work, &channel,
                        (struct hook){.kind = HOOK_INCOMING, .name = bytes_of_text(request->name)});
    }
}

static void incoming_start(struct work *work)
{
    shares_prepare(work, SHARE_INCOMING_HOOKS, incoming_submit);
}

static bool incoming_prepare(struct work *work)
{
    const Raftogram__V1__CreateIncomingHookRequest *request = (const void *)work->call->request;
    return prepare_creation(work, dispatch_channel_id_fault(request->channel_id), request->name,
                            incoming_start);
}

static void incoming_applied(struct work *work)
{
    if (work_refuse_result(work)) {
        return;
    }
    const struct creation *creation = work->kept;
    const char *public_url = work->dispatch->options.public_url;
    char id[FILE_ID_HEX_BYTES + 1];
    hex_write(creation->id, HOOK_ID_BYTES, id);
    Raftogram__V1__CreateIncomingHookResponse response =
        RAFTOGRAM__V1__CREATE_INCOMING_HOOK_RESPONSE__INIT;
    response.hook_id = id;
    response.path = arena_printf(&work->arena, "/hooks/%s", creation->secret.text);
    if (public_url != NULL && public_url[0] != '\0') { /* it ends with the path's slash */
        response.url = arena_printf(&work->arena, "%s%s", public_url, response.path + 1);
    }
    dispatch_finish_work(work, &response.base);
}

static void outgoing_submit(struct work *work)
{
    const Raftogram__V1__CreateOutgoingHookRequest *request = (const void *)work->call->request;
    struct channel_info channel;
    char origin[OUTBOUND_ORIGIN_BYTES_MAX];
    bool is_slack = request->format == RAFTOGRAM__V1__HOOK_FORMAT__SLACK;
    const bool is_global = request->all_conversations;
    if ((!is_global &&
         !find_channel_for_creation(work, request->channel_id, HOOK_JSON, &channel)) ||
        !check_url(work, request->url, origin)) {
        return;
    }
    submit_creation(work, is_global ? NULL : &channel,
                    (struct hook){.kind = is_slack ? HOOK_SLACK : HOOK_JSON,
                                  .name = bytes_of_text(request->name),
                                  .url = bytes_of_text(request->url),
                                  .origin = bytes_of_text(origin)});
}

static void outgoing_start(struct work *work)
{
    shares_prepare(work, SHARE_OUTGOING_HOOKS, outgoing_submit);
}

static bool outgoing_prepare(struct work *work)
{
    const Raftogram__V1__CreateOutgoingHookRequest *request = (const void *)work->call->request;
    if ((unsigned)request->format > RAFTOGRAM__V1__HOOK_FORMAT__SLACK) {
        return work_refuse_field(work, "INVALID_FIELD", "format must be JSON or SLACK");
    }
    const char *fault = NULL;
    if (!request->all_conversations) {
        fault = dispatch_channel_id_fault(request->channel_id);
    } else if (request->channel_id[0] != '\0') {
        fault = "channel_id must be empty with all_conversations";
    } else if (request->format != RAFTOGRAM__V1__HOOK_FORMAT__JSON) {
        fault = "format must be JSON with all_conversations";
    } else if (work->call->caller.principal == NULL) {
        fault = "all_conversations needs logins, and auth.mode is off";
    }
    work->further_right = request->all_conversations ? GLOBAL_HOOK_RIGHT : 0;
    return prepare_creation(work, fault, request->name, outgoing_start);
}

static void outgoing_applied(struct work *work)
{
    if (work_refuse_result(work)) {
        return;
    }
    const struct creation *creation = work->kept;
    char id[FILE_ID_HEX_BYTES + 1];
    SCOPED(buf) secret = {};
    hex_write(creation->id, HOOK_ID_BYTES, id);
    buf_append_text(&secret, "whsec_");
    base64_append(&secret, (struct bytes){creation->secret.digest, HOOK_SECRET_BYTES},
                  BASE64_PADDED);
    Raftogram__V1__CreateOutgoingHookResponse response =
        RAFTOGRAM__V1__CREATE_OUTGOING_HOOK_RESPONSE__INIT;
    response.hook_id = id;
    response.secret = unconst(buf_text(&secret));
    work->arena.has_failed |= buf_failed(&secret);
    dispatch_finish_work(work, &response.base);
}

/* ---- DeleteHook ---- */

static int find_named(struct work *work, const char *hook_id, uint8_t id[HOOK_ID_BYTES],
                      struct buf *memory, struct hook *out)
{
    return hex_read(hook_id, HOOK_ID_BYTES, id)
               ? chat_find_hook(work->dispatch->chat, id, memory, out)
               : ERR_NOT_FOUND;
}

/* As channel_access_find(), which checks a public channel by its id before it looks for it. */
static int find_hook_channel(struct work *work, const struct hook *hook, enum channel_action action,
                             struct channel_info *out)
{
    const int rc =
        channel_access_find(work->dispatch, &work->call->caller, hook->channel_id, action, out);
    return rc == ERR_ACCESS &&
                   chat_find_channel(work->dispatch->chat, hook->channel_id, out) == ERR_NOT_FOUND
               ? ERR_NOT_FOUND
               : rc;
}

static void refuse_named(struct work *work, int error, const char *hook_id)
{
    if (hook_call_look_again(work, error)) {
        return;
    }
    if (error == ERR_NOT_FOUND) {
        (void)work_refuse(work, COMMAND_HOOK_NOT_FOUND);
    } else {
        refuse(work, error, hook_id);
    }
}

static void named_applied(struct work *work)
{
    if (work->request.outcome == NODE_OK &&
        work->request.result.outcome == COMMAND_CHANNEL_NOT_FOUND) {
        (void)work_refuse(work, COMMAND_HOOK_NOT_FOUND);
    } else {
        work_respond_empty(work);
    }
}

static void delete_global(struct work *work, const uint8_t *id, const struct hook *hook)
{
    const Raftogram__V1__DeleteHookRequest *request = (const void *)work->call->request;
    if (is_creator(work, hook) || is_admin(work) || work->call->caller.principal == NULL) {
        hook_call_submit_global(work, id,
                                (struct global_hook_change){.operation = GLOBAL_HOOK_DELETE,
                                                            .former_creator = hook->creator});
    } else if (!hook_call_look_again(work, ERR_ACCESS)) {
        forbid(work, request->hook_id,
               "only its creator and holders of users may delete a hook for all conversations");
    }
}

static void delete_start(struct work *work)
{
    const Raftogram__V1__DeleteHookRequest *request = (const void *)work->call->request;
    uint8_t id[HOOK_ID_BYTES];
    SCOPED(buf) memory = {};
    struct hook hook;
    struct channel_info channel;
    bool is_of_manager = false;
    int rc = find_named(work, request->hook_id, id, &memory, &hook);
    if (rc == 0 && hook_is_global(&hook)) {
        delete_global(work, id, &hook);
        return;
    }
    if (rc == 0) {
        rc = find_hook_channel(work, &hook, CHANNEL_MANAGE_HOOKS, &channel);
        if (rc == 0) {
            rc = hook_check_deletion(work->dispatch, &work->call->caller, &hook);
            is_of_manager = rc == ERR_ACCESS;
        }
        /* Not as a member, so the command reaches a private channel as `access` does. */
        if ((rc == ERR_ACCESS || rc == ERR_NOT_FOUND) && is_admin(work)) {
            rc = chat_find_kept_channel(work->dispatch->chat, hook.channel_id, &channel);
        }
    }
    if (rc == 0) {
        const struct hook_change change = {.operation = HOOK_DELETE, .id = {id, sizeof(id)}};
        hook_call_submit(work, &change, &channel, &(struct command){});
    } else if (!is_of_manager || rc != ERR_ACCESS) {
        refuse_named(work, rc, request->hook_id);
    } else if (!hook_call_look_again(work, rc)) {
        forbid(work, request->hook_id,
               "deleting somebody else's hook needs manage, unless it is paused");
    }
}

static bool delete_prepare(struct work *work)
{
    const Raftogram__V1__DeleteHookRequest *request = (const void *)work->call->request;
    work->start = delete_start;
    return request->hook_id[0] != '\0' ||
           work_refuse_field(work, "INVALID_FIELD", "hook_id is required");
}

/* ---- AdoptHook ---- */

/* The adopter names the URL, or the former creator would go on receiving the channel. */
static void submit_adoption(struct work *work, const uint8_t *id,
                            const struct channel_info *channel, struct hook hook)
{
    const Raftogram__V1__AdoptHookRequest *request = (const void *)work->call->request;
    char origin[OUTBOUND_ORIGIN_BYTES_MAX] = "";
    bool is_incoming = hook.kind == HOOK_INCOMING;
    if (is_incoming != (request->url[0] == '\0')) {
        (void)work_refuse_field(work, "INVALID_FIELD",
                                is_incoming ? "url must be empty for an incoming hook"
                                            : "url is required for an outgoing hook");
    } else if (is_incoming || check_url(work, request->url, origin)) {
        hook.url = bytes_of_text(request->url);
        hook.origin = bytes_of_text(origin);
        submit_as_creator(work,
                          (struct hook_change){.operation = HOOK_ADOPT, .id = {id, HOOK_ID_BYTES}},
                          channel, hook);
    }
}

static void adopt_submit(struct work *work)
{
    const Raftogram__V1__AdoptHookRequest *request = (const void *)work->call->request;
    uint8_t id[HOOK_ID_BYTES];
    SCOPED(buf) memory = {};
    struct hook hook;
    struct channel_info channel;
    struct channel_info as_creator;
    struct principal *creator = NULL;
    int rc = find_named(work, request->hook_id, id, &memory, &hook);
    const bool is_global = rc == 0 && hook_is_global(&hook);
    if (is_global && !work_is_granted(work, GLOBAL_HOOK_RIGHT)) {
        if (!hook_call_look_again(work, ERR_ACCESS)) {
            forbid(work, request->hook_id,
                   "adopting a hook for all conversations needs conversations: [access]");
        }
        return;
    }
    if (rc == 0 && !is_global) {
        rc = find_hook_channel(work, &hook, hook_action_of(hook.kind), &channel);
    }
    int state = rc == 0 ? hook_check(work->dispatch, &hook, &as_creator, &creator) : rc;
    principal_drop(creator);
    if (rc == 0 && state == ERR_ACCESS) {
        submit_adoption(work, id, is_global ? NULL : &channel, hook);
    } else if (state != 0) {
        refuse_named(work, state, request->hook_id);
    } else if (!hook_call_look_again(work, ERR_ACCESS)) {
        (void)work_refuse(work, COMMAND_HOOK_NOT_PAUSED);
    }
}

static void adopt_start(struct work *work)
{
    const Raftogram__V1__AdoptHookRequest *request = (const void *)work->call->request;
    shares_prepare(work, request->url[0] == '\0' ? SHARE_INCOMING_HOOKS : SHARE_OUTGOING_HOOKS,
                   adopt_submit);
}

static bool adopt_prepare(struct work *work)
{
    const Raftogram__V1__AdoptHookRequest *request = (const void *)work->call->request;
    work->start = adopt_start;
    return request->hook_id[0] != '\0' ||
           work_refuse_field(work, "INVALID_FIELD", "hook_id is required");
}

/* ---- ListHooks ---- */

struct hook_query {
    Raftogram__V1__ListHooksRequest request; /* its texts outlive the call */
    hooks_respond_fn respond;
};

/* A restore voids a hook by removing its secret or its position. */
static int find_position(struct chat *chat, const uint8_t *id, const struct hook *hook,
                         struct buf *memory, struct hook_position *out)
{
    uint8_t same_id[HOOK_ID_BYTES];
    struct hook again;
    bool is_incoming = hook->kind == HOOK_INCOMING;
    int rc = is_incoming ? chat_find_hook_id(chat, hook->secret.data, same_id)
                         : chat_find_hook_position(chat, id, memory, out);
    if (rc != ERR_NOT_FOUND) {
        return rc;
    }
    out->error = bytes_of_text(is_incoming ? "a restore has voided its URL: create the hook again"
                                           : "a restore has voided it: create the hook again");
    return chat_find_hook(chat, id, memory, &again); /* it may have been deleted meanwhile */
}

/* Sets has_more instead if the page is full. Errors: ERR_NOT_FOUND (it is not to be listed, or has
 * just been deleted), those of the store. */
static int add_hook(struct work *work, const Raftogram__V1__ListHooksRequest *request,
                    const uint8_t *id, Raftogram__V1__ListHooksResponse *out)
{
    struct dispatch *dispatch = work->dispatch;
    char hook_id[FILE_ID_HEX_BYTES + 1];
    hex_write(id, HOOK_ID_BYTES, hook_id);
    if (strcmp(hook_id, request->after_hook_id) <= 0) {
        return ERR_NOT_FOUND;
    }
    struct hook hook;
    int rc = chat_find_hook(dispatch->chat, id, &work->command, &hook);
    if (rc != 0) {
        return rc;
    }
    if (request->creator_id[0] != '\0' &&
        !bytes_equal(hook.creator, bytes_of_text(request->creator_id))) {
        return ERR_NOT_FOUND;
    }
    struct channel_info channel;
    const int reach = request->channel_id[0] != '\0' || hook_is_global(&hook)
                          ? 0
                          : channel_access_find(dispatch, &work->call->caller, hook.channel_id,
                                                CHANNEL_MANAGE_HOOKS, &channel);
    struct principal *creator = NULL;
    rc = hook_check(dispatch, &hook, &channel, &creator);
    principal_drop(creator);
    const bool is_paused = rc == ERR_ACCESS;
    SCOPED(buf) memory = {};
    struct hook_position position = {0};
    if (rc == 0 || is_paused) {
        rc = find_position(dispatch->chat, id, &hook, &memory, &position);
    }
    out->has_more = rc == 0 && out->n_hooks == work_clamp_limit(request->limit);
    if (rc != 0 || out->has_more) {
        return rc;
    }
    struct arena *arena = &work->arena;
    Raftogram__V1__Hook *row = PROTO_ADD(arena, out, hooks);
    row->hook_id = arena_text(arena, bytes_of_text(hook_id));
    row->name = arena_text(arena, hook.name);
    row->url = arena_text(arena, hook.origin);
    row->creator_id = arena_text(arena, hook.creator);
    row->is_paused = is_paused;
    row->is_incoming = hook.kind == HOOK_INCOMING;
    row->format = hook.kind == HOOK_SLACK ? RAFTOGRAM__V1__HOOK_FORMAT__SLACK
                                          : RAFTOGRAM__V1__HOOK_FORMAT__JSON;
    if (hook_is_global(&hook)) {
        row->scope_case = RAFTOGRAM__V1__HOOK__SCOPE_ALL_CONVERSATIONS;
        row->all_conversations = true;
    }
    const bool is_outsider = reach != 0 && conversation_is_marked(hook.channel_id);
    if (!is_outsider && reach != ERR_NOT_FOUND) {
        row->channel_id = arena_text(arena, conversation_plain_id(hook.channel_id));
    }
    /* Sequences, also in an error, would show an outsider the traffic of a private channel. */
    if (!is_outsider || position.sequence == 0) {
        row->delivered_sequence = position.sequence;
        row->last_error = arena_text(arena, position.error);
    }
    return 0;
}

static void respond_with_page(struct work *work, const struct hook_query *query, int rc,
                              struct bytes ids)
{
    const Raftogram__V1__ListHooksRequest *request = &query->request;
    Raftogram__V1__ListHooksResponse response = RAFTOGRAM__V1__LIST_HOOKS_RESPONSE__INIT;
    for (size_t at = 0; at + HOOK_ID_BYTES <= ids.size && rc == 0 && !response.has_more;
         at += HOOK_ID_BYTES) {
        rc = add_hook(work, request, (const uint8_t *)ids.data + at, &response);
        rc = rc == ERR_NOT_FOUND ? 0 : rc;
    }
    if (rc == 0) {
        query->respond(work, &response);
    } else {
        refuse(work, rc, request->channel_id);
    }
}

static void list_by_channel(struct work *work, const struct hook_query *query)
{
    struct channel_info channel;
    SCOPED(buf) ids = {};
    int rc = channel_access_find_named(work->dispatch, &work->call->caller,
                                       bytes_of_text(query->request.channel_id),
                                       CHANNEL_MANAGE_HOOKS, &channel);
    if (rc == 0) {
        work->is_privileged |= channel_is_private(&channel) && !channel.is_member;
        rc = chat_list_hooks(work->dispatch->chat, &channel, &ids);
    }
    respond_with_page(work, query, rc, buf_bytes(&ids));
}

static void list_global(struct work *work, struct hook_query query)
{
    const struct principal *caller = work->call->caller.principal;
    SCOPED(buf) ids = {};
    if (caller != NULL && !is_admin(work)) {
        query.request.creator_id = unconst(caller->subject);
    }
    const int rc = chat_list_global_hooks(work->dispatch->chat, &ids);
    respond_with_page(work, &query, rc, buf_bytes(&ids));
}

/* A search for one creator's hooks, between its slices. Without a recount it visits all hooks. */
struct hook_search {
    struct hook_query query;
    struct record_key prefixes[2]; /* of the records that are left to visit, the last one first */
    size_t prefix_count;
    struct id_page page;
    struct buf ids;
};

static int search_page(struct work *work, struct hook_search *search)
{
    const Raftogram__V1__ListHooksRequest *request = &search->query.request;
    struct chat *chat = work->dispatch->chat;
    struct id_page *page = &search->page;
    int rc = chat_turn_id_page(chat, search->prefixes[search->prefix_count - 1], page);
    for (size_t i = 0; rc == 0 && i < page->count; i++) {
        struct hook hook;
        rc = chat_find_hook(chat, page->ids[i], &work->command, &hook);
        if (rc == 0 && bytes_equal(hook.creator, bytes_of_text(request->creator_id))) {
            buf_append(&search->ids, page->ids[i], HOOK_ID_BYTES);
        }
        rc = rc == ERR_NOT_FOUND ? 0 : rc;
    }
    if (page->count < SHARE_STEP_IDS) {
        page->count = 0;
        search->prefix_count--;
    }
    return rc == 0 && buf_failed(&search->ids) ? ERR_NOMEM : rc;
}

static int compare_ids(const void *a, const void *b)
{
    return memcmp(a, b, HOOK_ID_BYTES);
}

static void run_search(struct reader_job *job, struct reader *reader)
{
    struct work *work = CONTAINER_OF(job, struct work, job);
    struct hook_search *search = work->progress;
    int rc = search_page(work, search);
    if (rc == 0 && search->prefix_count > 0) {
        work_post(work, run_search);
        return;
    }
    SCOPED(buf) ids = search->ids; /* the search ends with the call */
    if (ids.size > 0) {
        qsort(ids.data, ids.size / HOOK_ID_BYTES, HOOK_ID_BYTES, compare_ids);
    }
    respond_with_page(work, &search->query, rc, buf_bytes(&ids));
}

static void list_by_creator(struct work *work, const struct hook_query *query)
{
    struct hook_search *search = work->progress = ARENA_NEW(&work->arena, *search);
    search->query = *query;
    if (chat_has_holdings(work->dispatch->chat)) {
        struct share share = {.kind = SHARE_INCOMING_HOOKS};
        account_subject_key(bytes_of_text(query->request.creator_id), share.holder);
        search->prefixes[search->prefix_count++] =
            RECORD_PREFIX(held_item_record, share.kind, share.holder);
        share.kind = SHARE_OUTGOING_HOOKS;
        search->prefixes[search->prefix_count++] =
            RECORD_PREFIX(held_item_record, share.kind, share.holder);
    } else {
        search->prefixes[search->prefix_count++] = RECORD_PREFIX(hook_record);
    }
    run_search(&work->job, NULL);
}

void hooks_list_of_creator(struct work *work, const char *creator_id, hooks_respond_fn respond)
{
    struct hook_query query = {RAFTOGRAM__V1__LIST_HOOKS_REQUEST__INIT, respond};
    query.request.creator_id = unconst(creator_id);
    query.request.limit = PAGE_LIMIT_MAX;
    list_by_creator(work, &query);
}

static bool list_prepare(struct work *work)
{
    const Raftogram__V1__ListHooksRequest *request = (const void *)work->call->request;
    const struct principal *caller = work->call->caller.principal;
    const char *fault = dispatch_channel_id_fault(request->channel_id);
    work->request.kind = NODE_REQUEST_READ;
    if (request->all_conversations) {
        fault = request->channel_id[0] != '\0' ? "channel_id must be empty with all_conversations"
                                               : NULL;
    }
    if (request->channel_id[0] == '\0' && request->creator_id[0] != '\0') {
        work->is_privileged = caller != NULL && strcmp(request->creator_id, caller->subject) != 0;
        work->further_right = work->is_privileged ? AUTH_USERS : 0;
        return true;
    }
    return fault == NULL || work_refuse_field(work, "INVALID_FIELD", fault);
}

static void list_respond(struct work *work, const Raftogram__V1__ListHooksResponse *page)
{
    dispatch_finish_work(work, &page->base);
}

static void list_read(struct work *work)
{
    const Raftogram__V1__ListHooksRequest *request = (const void *)work->call->request;
    const struct hook_query query = {*request, list_respond};
    if (request->all_conversations) {
        list_global(work, query);
    } else if (request->channel_id[0] == '\0') {
        list_by_creator(work, &query);
    } else {
        list_by_channel(work, &query);
    }
}

/* ---- admin events, which only global hooks have ---- */

static bool is_event_of(enum global_hook_operation operation, const struct command *command,
                        struct admin_event *out)
{
    struct global_hook_change change;
    uint8_t id[HOOK_ID_BYTES];
    if (command->kind != COMMAND_GLOBAL_HOOK ||
        global_hook_change_decode(command->value, &change, id) != 0) {
        return false;
    }
    out->target = change.hook_id;
    return change.operation == operation;
}

static bool creation_event(const struct command *command, struct admin_event *out)
{
    return is_event_of(GLOBAL_HOOK_CREATE, command, out);
}

static bool deletion_event(const struct command *command, struct admin_event *out)
{
    return is_event_of(GLOBAL_HOOK_DELETE, command, out);
}

static bool adoption_event(const struct command *command, struct admin_event *out)
{
    return is_event_of(GLOBAL_HOOK_ADOPT, command, out);
}

const struct method_row hook_methods[] = {
    METHOD(CREATE_INCOMING_HOOK, "CreateIncomingHook", AUTH_MANAGE | AUTH_CREATE,
           METHOD_WRITES | METHOD_AUDITED, incoming_prepare, incoming_applied,
           .action = CHANNEL_POST_BY_HOOK, .activity = "Changing a webhook"),
    METHOD(CREATE_OUTGOING_HOOK, "CreateOutgoingHook", AUTH_MANAGE | AUTH_CREATE,
           METHOD_WRITES | METHOD_AUDITED | METHOD_CHANNEL_OPTIONAL, outgoing_prepare,
           outgoing_applied, .event = creation_event, .action = CHANNEL_READ_BY_HOOK,
           .activity = "Changing a webhook"),
    METHOD(LIST_HOOKS, "ListHooks", AUTH_MANAGE | AUTH_CREATE, METHOD_CHANNEL_OPTIONAL,
           list_prepare, work_finish_with_outcome, list_read, .action = CHANNEL_MANAGE_HOOKS),
    METHOD(DELETE_HOOK, "DeleteHook", AUTH_MANAGE | AUTH_CREATE,
           METHOD_WRITES | METHOD_LISTS | METHOD_AUDITED | METHOD_NO_ALLOWANCE, delete_prepare,
           named_applied, .event = deletion_event, .action = CHANNEL_DELETE_HOOK,
           .activity = "Changing a webhook"),
    METHOD(ADOPT_HOOK, "AdoptHook", AUTH_MANAGE | AUTH_CREATE,
           METHOD_WRITES | METHOD_LISTS | METHOD_AUDITED, adopt_prepare, named_applied,
           .event = adoption_event, .action = CHANNEL_MANAGE_HOOKS,
           .activity = "Changing a webhook"),
    {0},
};
