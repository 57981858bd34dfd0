/* MakeChannelPrivate. Its members depend on accounts and joins, so the node catches up before it
 * chooses them. */
#include "base/errors.h"
#include "base/hex.h"
#include "base/random.h"
#include "chat/attention/joined_readers.h"
#include "chat/make_private/move.h"
#include "chat/messages/records.h"
#include "dispatch/access/sender_claims.h"
#include "dispatch/login/account_status.h"
#include "dispatch/subscriptions/channel_rows.h"

#include <string.h>

/* The call's work->kept. */
struct moving {
    struct move_change change;
    struct buf member_ids;
    struct joined_readers joined;
    struct claims claims;
};

static void finish_moving(void *kept)
{
    struct moving *moving = kept;
    buf_finish(&moving->member_ids);
    buf_finish(&moving->joined.ids);
}

static bool is_caller(const struct work *work, struct bytes id)
{
    return bytes_equal(id, bytes_of_text(work->call->caller.principal->subject));
}

/* The random id also lets apply recognize a command that is proposed again. */
static void submit(struct work *work)
{
    const struct principal *caller = work->call->caller.principal;
    struct moving *moving = work->kept;
    struct move_change change = moving->change;
    uint8_t random[PRIVATE_ID_RANDOM_BYTES];
    char id[PRIVATE_ID_BYTES + 1] = PRIVATE_ID_PREFIX;
    SCOPED(buf) roles = {}, value = {};
    random_bytes(random, sizeof(random));
    hex_write(random, sizeof(random), id + strlen(PRIVATE_ID_PREFIX));
    for (size_t i = 0; i < caller->role_count; i++) {
        account_list_add(&roles, bytes_of_text(caller->roles[i]));
    }
    change.options |= caller->standing.has_account ? MOVE_CALLER_HAS_ACCOUNT : 0;
    change.claims = claims_pack(moving->claims);
    change.private_id = bytes_of_text(id);
    change.member_ids = buf_bytes(&moving->member_ids);
    change.roles = buf_bytes(&roles);
    move_change_encode(&change, &value);
    struct command command = {.kind = COMMAND_MAKE_PRIVATE, .value = buf_bytes(&value)};
    work_name_sender(work, &command);
    work->request.may_repeat = true;
    work->command.failed |=
        buf_failed(&moving->member_ids) || buf_failed(&roles) || buf_failed(&value);
    if (work_prepare_command(work, &command)) {
        work_submit(work);
    }
}

/* ---- those who have joined ---- */

/* The roles in a token are unknown here. Its subject could read the channel when it joined, and
 * counts unless it is blocked. Errors: ERR_ACCESS, ERR_NOMEM, those of the store. */
static int check_reader(struct work *work, struct auth_rules *rules, struct bytes id)
{
    const struct moving *moving = work->kept;
    SCOPED(buf) memory = {};
    struct account account;
    struct principal *person = NULL;
    uint64_t role_bits = 0;
    int rc = account_is_id(id) ? chat_find_account(work->dispatch->chat, id, &memory, &account)
                               : ERR_NOT_FOUND;
    if (rc != 0 && rc != ERR_NOT_FOUND) {
        return rc;
    }
    const bool has_account = rc == 0;
    const bool is_configured = !has_account && auth_find_name(rules, id, &role_bits);
    const enum auth_result result = account_status_find_subject(
        work->dispatch, rules, id, has_account, (struct bytes){0}, &person);
    rc = result == AUTH_OK ? 0 : result == AUTH_NO_MEMORY ? ERR_NOMEM : ERR_ACCESS;
    if (rc == 0 && is_configured) {
        principal_drop(person);
        person = NULL;
        rc = auth_from_account(rules, id, role_bits, PRINCIPAL_NEVER, &person);
    }
    if (rc == 0 && (has_account || is_configured) &&
        auth_authorize(rules, person, AUTH_READ, moving->change.channel_id) != AUTH_ALLOWED) {
        rc = ERR_ACCESS;
    }
    principal_drop(person);
    return rc;
}

static int add_readers(struct work *work)
{
    struct moving *moving = work->kept;
    struct auth_rules *rules = auth_acquire(work->dispatch->options.auth);
    struct bytes ids = buf_bytes(&moving->joined.ids);
    int rc = 0;
    for (struct bytes id; rc == 0 && account_list_next(&ids, &id);) {
        rc = is_caller(work, id) ? ERR_ACCESS : check_reader(work, rules, id);
        if (rc == 0) {
            account_list_add(&moving->member_ids, id);
        }
        rc = rc == ERR_ACCESS ? 0 : rc;
    }
    auth_release(rules);
    return rc;
}

static int count_unnamed(void *context, struct bytes key, struct bytes value)
{
    struct channel_settings settings;
    const int rc = RECORD_DECODE(channel_settings_record, value, &settings);
    *(size_t *)context += settings.state == JOIN_CURRENT && settings.reader_id.size == 0;
    return rc;
}

/* Finds whether the list lacks somebody other than the caller. A join from before the index of
 * joined readers has no id unless it is an account's, and a read mark of an older release may not
 * have become a join yet. */
static int find_missing(struct work *work, bool has_caller, bool *is_missing)
{
    struct chat *chat = work->dispatch->chat;
    const struct moving *moving = work->kept;
    const uint64_t life = moving->joined.life;
    const struct record_key marks = RECORD_PREFIX(read_mark_record, life);
    const struct reader_key caller =
        reader_key_of(bytes_of_text(work->call->caller.principal->subject));
    struct record_key key = {0};
    struct channel_settings own;
    struct join_migration migration;
    struct conversation conversation;
    *is_missing = false;
    int rc = CHAT_READ(chat, NULL, &migration, join_migration_record);
    if (rc == 0 && migration.is_done == 0) {
        rc = chat_next_record(chat, &marks, &key, NULL);
        *is_missing = rc == 0;
        rc = rc == ERR_NOT_FOUND ? 0 : rc;
    }
    rc = rc == 0 ? CHAT_READ(chat, NULL, &conversation, conversation_record, life) : rc;
    rc = rc == 0 ? CHAT_READ(chat, NULL, &own, channel_settings_record, life, &caller) : rc;
    if (rc != 0 || *is_missing ||
        conversation.member_count <=
            moving->joined.count + (!has_caller && own.state == JOIN_CURRENT)) {
        return rc;
    }
    /* The count may also have grown because somebody has just joined. */
    size_t unnamed = 0;
    rc = chat_walk_records(chat, NULL, RECORD_PREFIX(channel_settings_record, life), SIZE_MAX,
                           count_unnamed, &unnamed);
    *is_missing = unnamed > 0;
    return rc;
}

static void take_joined(struct work *work)
{
    const struct moving *moving = work->kept;
    const bool has_caller = account_list_has(buf_bytes(&moving->joined.ids),
                                             bytes_of_text(work->call->caller.principal->subject));
    bool is_missing = false;
    if (moving->joined.count - has_caller > MOVE_MEMBERS_MAX) {
        work_fail(
            work, DISPATCH_FAILED_PRECONDITION, "TOO_MANY_CHANNEL_MEMBERS",
            "more than 1000 others have joined this channel: name at most 1000 in member_ids, "
            "and add the rest afterwards");
        return;
    }
    int rc = find_missing(work, has_caller, &is_missing);
    rc = rc == 0 && !is_missing ? add_readers(work) : rc;
    if (rc != 0) {
        work_finish_with_error(work, rc);
    } else if (is_missing) {
        work_fail(work, DISPATCH_FAILED_PRECONDITION, "JOINS_INCOMPLETE",
                  "not everybody who joined this channel before the cluster was finalized can be "
                  "listed: name the members in member_ids");
    } else {
        submit(work);
    }
}

static void load_joined(struct reader_job *job, struct reader *reader)
{
    struct work *work = CONTAINER_OF(job, struct work, job);
    struct moving *moving = work->kept;
    const int rc = joined_readers_load(work->dispatch->chat, &moving->joined);
    if (rc != 0) {
        work_finish_with_error(work, rc);
    } else if (moving->joined.is_paused) {
        work_post(work, load_joined);
    } else {
        take_joined(work);
    }
}

static void choose_joined(struct work *work)
{
    struct moving *moving = work->kept;
    struct move_change *change = &moving->change;
    struct channel_info channel;
    const int rc = !moving->claims.is_not_public
                       ? chat_find_channel(work->dispatch->chat, change->channel_id, &channel)
                       : ERR_NOT_FOUND;
    if (rc == 0) {
        change->life = channel_info_life(&channel);
        /* One more than the caller and a full list. */
        moving->joined =
            (struct joined_readers){.life = change->life, .limit = MOVE_MEMBERS_MAX + 2};
        work_post(work, load_joined);
    } else if (rc == ERR_NOT_FOUND && moving->claims.may_be_private) {
        /* Apply says what the caller may know of a private channel, and moves none. */
        change->life = UINT64_MAX;
        submit(work);
    } else {
        work_finish_with_error(work, rc);
    }
}

/* ---- those who are named ---- */

/* Apply checks the accounts again, but does not say which one it has missed. */
static void choose_named(struct work *work)
{
    const Raftogram__V1__MakeChannelPrivateRequest *request = (const void *)work->call->request;
    struct moving *moving = work->kept;
    const bool needs_accounts = dispatch_has_accounts(work->dispatch);
    const bool may_be_private = moving->claims.may_be_private;
    for (size_t i = 0; i < request->n_member_ids; i++) {
        const struct bytes id = bytes_of_text(request->member_ids[i]);
        SCOPED(buf) memory = {};
        struct account account;
        const bool is_unknown =
            needs_accounts && !may_be_private && !is_caller(work, id) && account_is_id(id) &&
            chat_find_account(work->dispatch->chat, id, &memory, &account) == ERR_NOT_FOUND;
        if (is_unknown) {
            struct dispatch_status *status = &work->call->status;
            dispatch_status_of_refusal(COMMAND_USER_NOT_FOUND, status);
            dispatch_status_set(status, status->code, status->reason,
                                "no account has the id \"%s\"", request->member_ids[i]);
            dispatch_finish_work(work, NULL);
            return;
        }
        account_list_add(&moving->member_ids, id);
    }
    moving->change.options = needs_accounts ? MOVE_NEEDS_ACCOUNTS : 0;
    submit(work);
}

/* ---- the call ---- */

/* Nobody gains a channel's history by making it private. False: the call has been ended. */
static bool check_read(struct work *work, struct moving *moving)
{
    const struct move_change *change = &moving->change;
    struct dispatch_call *call = work->call;
    if (channel_access_allows_creator(work, change->channel_id, CHANNEL_MAKE_PRIVATE)) {
        return true;
    }
    if (moving->claims.may_be_private) {
        moving->claims.is_not_public = true;
        work->is_stranger =
            sender_has_no_channel(work->dispatch, call->caller.principal, moving->claims);
        return true;
    }
    dispatch_status_set(&call->status, DISPATCH_PERMISSION_DENIED, "FORBIDDEN",
                        "making a channel private also needs the permission read");
    trail_note_refusal(work->dispatch, &call->caller, NULL, call->method->name, change->channel_id,
                       call->status.reason);
    work_finish_denied(work);
    return false;
}

static void on_caught_up(struct work *work)
{
    const Raftogram__V1__MakeChannelPrivateRequest *request = (const void *)work->call->request;
    struct moving *moving = work->kept;
    moving->change.operation = MOVE_CHANNEL;
    moving->change.channel_id = bytes_of_text(request->channel_id);
    moving->claims = sender_claims_on(work, moving->change.channel_id);
    account_list_add(&moving->member_ids, bytes_of_text(work->call->caller.principal->subject));
    if (check_read(work, moving)) {
        (request->n_member_ids > 0 ? choose_named : choose_joined)(work);
    }
}

static void start(struct work *work)
{
    work_keep(work, ARENA_NEW(&work->arena, struct moving), finish_moving);
    work_catch_up(work, on_caught_up);
}

static bool prepare(struct work *work)
{
    const Raftogram__V1__MakeChannelPrivateRequest *request = (const void *)work->call->request;
    const char *fault = dispatch_channel_id_fault(request->channel_id);
    if (work->call->caller.principal == NULL) {
        return work_fail(work, DISPATCH_FAILED_PRECONDITION, "AUTH_REQUIRED",
                         "private channels need logins: set auth.mode to required");
    }
    if (fault == NULL && request->n_member_ids > MOVE_MEMBERS_MAX) {
        fault = "member_ids must have 0 to 1000 ids";
    }
    for (size_t i = 0; fault == NULL && i < request->n_member_ids; i++) {
        if (!auth_is_subject(bytes_of_text(request->member_ids[i]))) {
            fault = "member_ids: an id must be 1 to 256 bytes without control characters";
        }
    }
    work->further_right = AUTH_PRIVATE_CREATE;
    work->start = start;
    return fault == NULL || work_refuse_field(work, "INVALID_FIELD", fault);
}

static void respond(struct work *work)
{
    if (work->request.outcome == NODE_OK && work->request.result.outcome == COMMAND_NOT_PUBLIC) {
        work_fail(work, DISPATCH_FAILED_PRECONDITION, "NOT_PUBLIC",
                  "this channel is private already");
    } else {
        channel_row_respond(work);
    }
}

static bool find_event(const struct command *command, struct admin_event *out)
{
    struct move_change change;
    out->may_repeat = 1;
    return command->kind == COMMAND_MAKE_PRIVATE &&
           move_change_decode(command->value, &change) == 0 && change.operation == MOVE_CHANNEL &&
           admin_event_of_channel(out, change.channel_id);
}

const struct method_row make_private_methods[] = {
    METHOD(MAKE_CHANNEL_PRIVATE, "MakeChannelPrivate", AUTH_MANAGE | AUTH_CREATE,
           METHOD_WRITES | METHOD_AUDITED | METHOD_IRREVERSIBLE, prepare, respond,
           .forbidden =
               "only a holder of manage may make a public channel private, or its creator "
               "unless it is a default, or such a holder has archived it or set its policy",
           .event = find_event, .request_size = DISPATCH_REQUEST_LARGE,
           .action = CHANNEL_MAKE_PRIVATE, .activity = "Making a channel private"),
    {0},
};
