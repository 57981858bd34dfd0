/* CreateInvite, CreateToken, GetLoginOptions, ListTokens, RevokeToken, Logout and AdoptToken. */
#include "base/cluster_time.h"
#include "base/device.h"
#include "base/errors.h"
#include "base/hex.h"
#include "base/text_file.h"
#include "base/unconst.h"
#include "chat/accounts/origins.h"
#include "chat/activity/activity.h"
#include "dispatch/access/adding.h"
#include "dispatch/handler.h"
#include "dispatch/login/account_status.h"
#include "dispatch/login/recent.h"
#include "services/accounts/account_calls.h"
#include "services/accounts/accounts.h"
#include "services/languages/languages.h"
#include "services/mail/mail.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#define TOKEN_ID_TEXT_BYTES (2 * ACCOUNT_KEY_BYTES + 1)

/* ---- CreateInvite ---- */

/* An invite lasts while its creator's account is an admin, which a bearer JWT does not make it. */
static void create_invite_check(struct catch_up *catch_up, const struct dispatch_status *status)
{
    struct account_work *task = accounts_work_of(CONTAINER_OF(catch_up, struct work, catch_up));
    SCOPED(buf) memory = {};
    struct account account;
    (void)status; /* the command then fails as well */
    int rc = chat_find_account(task->work->dispatch->chat, task->change.actor, &memory, &account);
    bool is_admin = rc == 0 && (account_status_role_bits(task->rules, account.roles) &
                                auth_roles_with(task->rules, AUTH_USERS)) != 0;
    if (is_admin) {
        work_submit(task->work);
    } else {
        accounts_forbid(task->work, "the account was no admin at its last single sign-on: log in "
                                    "again, then create the invite");
    }
}

static void create_invite_submit(struct work *work)
{
    const Raftogram__V1__CreateInviteRequest *request = (const void *)work->call->request;
    if (request->is_mailed && !mail_check_enabled(work)) {
        return;
    }
    if (accounts_work_of(work)->caller->profile.issuer == NULL) {
        work_submit(work);
        return;
    }
    work->catch_up.done = create_invite_check;
    if (!catch_up_await(work->dispatch, &work->catch_up)) {
        work->request.outcome = NODE_OVERLOADED;
        work_finish_with_outcome(work);
    }
}

static void create_invite_check_channels(struct work *work)
{
    const Raftogram__V1__CreateInviteRequest *request = (const void *)work->call->request;
    for (size_t i = 0; i < request->n_channel_ids; i++) {
        if (!adding_check(work, bytes_of_text(request->channel_ids[i]))) {
            return;
        }
    }
    create_invite_submit(work);
}

static void create_invite_start(struct work *work)
{
    const Raftogram__V1__CreateInviteRequest *request = (const void *)work->call->request;
    if (request->n_channel_ids > 0) {
        work_catch_up(work, create_invite_check_channels);
    } else {
        create_invite_submit(work);
    }
}

static bool take_email(struct account_work *task, const Raftogram__V1__CreateInviteRequest *request)
{
    struct account_change *change = &task->change;
    if (request->email[0] == '\0' && !request->is_mailed) {
        return true;
    }
    change->is_extended = change->is_of_guests = true;
    change->options |= request->is_mailed ? ACCOUNT_WITH_MAIL : 0u;
    change->email = text_trim(bytes_of_text(request->email));
    if (request->email[0] == '\0') {
        return request->user_id[0] != '\0' ||
               work_refuse_field(task->work, "INVALID_FIELD", "is_mailed needs email or user_id");
    }
    return mail_check_address(task->work, change->email) &&
           (request->max_uses <= 1 ||
            work_refuse_field(task->work, "INVALID_FIELD",
                              "an invite with email has one use: leave max_uses out"));
}

static bool create_invite_prepare(struct work *work)
{
    const Raftogram__V1__CreateInviteRequest *request = (const void *)work->call->request;
    struct account_work *task = accounts_begin(work, ACCOUNT_CREATE_INVITE);
    if (task == NULL) {
        return false;
    }
    enum principal_kind kind = task->caller->kind;
    work->start = create_invite_start;
    bool is_configured = kind == PRINCIPAL_USER || kind == PRINCIPAL_CERTIFICATE;
    task->change.options = is_configured ? ACCOUNT_WITH_CONFIGURED_ACTOR : 0;
    task->change.uses = request->max_uses > 0 ? request->max_uses : 1;
    if (!accounts_take_roles(task, request->roles, request->n_roles)) {
        return false;
    }
    work->waives_recent_login &= request->user_id[0] == '\0';
    return (request->user_id[0] == '\0' || accounts_take_subject(task, request->user_id)) &&
           accounts_take_invited_channels(task, request) && take_email(task, request) &&
           languages_check_tag(work, request->language) &&
           accounts_take_ttl(task,
                             request->ttl_ms > 0 ? request->ttl_ms : ACCOUNTS_INVITE_TTL_MS) &&
           accounts_take_secret(task, AUTH_INVITE_PREFIX) && accounts_encode(task);
}

void accounts_append_web_url(const struct dispatch *dispatch, struct buf *out)
{
    const struct dispatch_options *options = &dispatch->options;
    const char *address = dispatch_member_record(dispatch, options->self)->http_addr;
    if (options->public_url != NULL && options->public_url[0] != '\0') {
        buf_append_text(out, options->public_url);
    } else if (address[0] != '\0') {
        buf_printf(out, "%s://%s/", options->has_tls ? "https" : "http", address);
    }
}

/* The code is in the fragment, which a browser sends to no server or proxy. */
static void append_invite_url(const struct work *work, struct buf *out)
{
    const Raftogram__V1__CreateInviteRequest *request = (const void *)work->call->request;
    accounts_append_web_url(work->dispatch, out);
    if (out->size > 0) {
        buf_printf(out, "#invite=%s%s%s", accounts_work_of(work)->secret.text,
                   request->user_id[0] != '\0' ? "&user=" : "", request->user_id);
    }
}

/* An invite for guests stops working at their end date. */
static int64_t end_of_invite(uint64_t expires_ms, uint64_t guest_until_ms)
{
    const bool is_cut = guest_until_ms != 0 && guest_until_ms < expires_ms;
    return (int64_t)(is_cut ? guest_until_ms : expires_ms);
}

static int64_t end_of_new_invite(const struct work *work)
{
    return end_of_invite(work->request.result.sequence, accounts_work_of(work)->change.until_ms);
}

static void create_invite_respond(struct work *work)
{
    struct account_work *task = work->kept;
    char token_id[TOKEN_ID_TEXT_BYTES];
    SCOPED(buf) url = {};
    append_invite_url(work, &url);
    hex_write(task->secret.digest, ACCOUNT_KEY_BYTES, token_id);
    Raftogram__V1__CreateInviteResponse response = RAFTOGRAM__V1__CREATE_INVITE_RESPONSE__INIT;
    response.code = task->secret.text;
    response.url = unconst(buf_text(&url));
    response.token_id = token_id;
    response.expires_unix_ms = end_of_new_invite(work);
    dispatch_finish_work(work, &response.base);
}

static void create_invite_send(struct reader_job *job, struct reader *reader)
{
    struct work *work = CONTAINER_OF(job, struct work, job);
    const struct account_work *task = work->kept;
    const Raftogram__V1__CreateInviteRequest *request = (const void *)work->call->request;
    SCOPED(buf) url = {};
    append_invite_url(work, &url);
    const struct mail_invite invite = {.email = bytes_of_text(task->email),
                                       .url = buf_text(&url),
                                       .user_id = request->user_id,
                                       .language = request->language,
                                       .is_unclaimed = task->is_unclaimed,
                                       .expires_ms = end_of_new_invite(work),
                                       .hash = task->secret.digest};
    mail_send_invite(work, &invite, create_invite_respond);
}

/* The link will prove the address that the account had when the invite was applied. */
static void create_invite_applied(struct work *work)
{
    struct account_work *task = work->kept;
    struct account account = {0};
    if (work_refuse_result(work)) {
        return;
    }
    if ((task->change.options & ACCOUNT_WITH_MAIL) == 0) {
        create_invite_respond(work);
        return;
    }
    (void)RECORD_DECODE(account_record, work->request.result.items, &account);
    const struct bytes email = task->change.email.size > 0 ? task->change.email : account.email;
    if (email.size > 0) {
        memcpy(task->email, email.data, email.size);
    }
    task->is_unclaimed = (account.flags & ACCOUNT_IS_UNCLAIMED) != 0;
    work_post(work, create_invite_send);
}

static bool create_invite_event(const struct command *command, struct admin_event *out)
{
    return accounts_find_event(command, ACCOUNT_CREATE_INVITE, out);
}

/* ---- CreateToken ---- */

/* True if the request names another subject than the caller. */
static bool is_for_other(const struct work *work, const char *user_id)
{
    return user_id[0] != '\0' && strcmp(user_id, work->call->caller.principal->subject) != 0;
}

static bool is_external(const struct account_work *task)
{
    SCOPED(buf) memory = {};
    struct account account;
    int rc = chat_find_account(task->work->dispatch->chat, task->change.actor, &memory, &account);
    return rc == 0 && (account.flags & ACCOUNT_IS_EXTERNAL) != 0;
}

/* The provider cannot end a token, so its lifetime limits how long a leaver keeps access. Only an
 * extended change creates one for such an account. */
static bool limit_external(struct account_work *task)
{
    uint64_t lifetime_ms = auth_accounts_of(task->rules)->oidc.token_lifetime_ns / NS_PER_MS;
    struct account_change *change = &task->change;
    if (lifetime_ms == 0 || !bytes_equal(change->actor, change->user_id) || !is_external(task)) {
        return true;
    }
    change->is_extended = true;
    change->ttl_ms =
        change->ttl_ms == 0 || change->ttl_ms > lifetime_ms ? lifetime_ms : change->ttl_ms;
    return task->caller->standing.token_kind == ACCOUNT_SESSION ||
           accounts_forbid(task->work, "a JWT cannot create a token: log in to the web UI");
}

static bool create_token_prepare(struct work *work)
{
    const Raftogram__V1__CreateTokenRequest *request = (const void *)work->call->request;
    struct account_work *task = accounts_begin(work, ACCOUNT_CREATE_TOKEN);
    if (task == NULL) {
        return false;
    }
    const struct principal *caller = task->caller;
    if (is_for_other(work, request->user_id)) {
        work->further_right = AUTH_USERS;
    } else if (!caller->standing.has_account || caller->standing.token_kind == ACCOUNT_API) {
        /* Or a leaked token could outlive its revocation. */
        return accounts_forbid(work, "only an account that has logged in, with its password or by "
                                     "single sign-on, can create a token for itself");
    }
    return accounts_take_subject(task, request->user_id[0] != '\0' ? request->user_id
                                                                   : caller->subject) &&
           accounts_take_name(task, "name", request->name) &&
           accounts_take_ttl(task, request->ttl_ms) && limit_external(task) &&
           accounts_take_secret(task, AUTH_TOKEN_PREFIX) && accounts_encode(task);
}

static void create_token_applied(struct work *work)
{
    if (work_refuse_result(work)) {
        return;
    }
    char token_id[TOKEN_ID_TEXT_BYTES];
    hex_write(accounts_work_of(work)->secret.digest, ACCOUNT_KEY_BYTES, token_id);
    Raftogram__V1__CreateTokenResponse response = RAFTOGRAM__V1__CREATE_TOKEN_RESPONSE__INIT;
    response.token = accounts_work_of(work)->secret.text;
    response.expires_unix_ms = (int64_t)work->request.result.sequence;
    response.token_id = token_id;
    SCOPED(buf) url = {};
    if (work->dispatch->options.has_slack) {
        accounts_append_web_url(work->dispatch, &url);
    }
    if (url.size > 0) {
        buf_append_text(&url, "slack/api/");
        response.slack_case = RAFTOGRAM__V1__CREATE_TOKEN_RESPONSE__SLACK_SLACK_API_URL;
        response.slack_api_url = unconst(buf_text(&url));
    }
    dispatch_finish_work(work, &response.base);
}

/* ---- GetLoginOptions ---- */

static bool get_login_options_prepare(struct work *work)
{
    work->is_local = true;
    return accounts_check_enabled(work);
}

static void get_login_options_applied(struct work *work)
{
    const struct dispatch_options *options = &work->dispatch->options;
    Raftogram__V1__GetLoginOptionsResponse response =
        RAFTOGRAM__V1__GET_LOGIN_OPTIONS_RESPONSE__INIT;
    struct auth_rules *rules = auth_acquire(options->auth);
    const struct auth_oidc *oidc = &auth_accounts_of(rules)->oidc;
    if (oidc->issuer[0] != '\0' && options->public_url != NULL) {
        response.sign_on_url = unconst(options->public_url);
        response.token_lifetime_ms = oidc->token_lifetime_ns / NS_PER_MS;
    }
    if (auth_accounts_of(rules)->passwords == AUTH_PASSWORDS_ADMINS) {
        response.passwords_case =
            RAFTOGRAM__V1__GET_LOGIN_OPTIONS_RESPONSE__PASSWORDS_LIMITS_PASSWORDS;
        response.limits_passwords = true;
    }
    response.has_mail = mail_options_of(work->dispatch).is_on;
    auth_release(rules);
    dispatch_finish_work(work, &response.base);
}

/* ---- ListTokens ---- */

struct token_row {
    Raftogram__V1__Token *token; /* NULL: there is none */
    uint64_t created_index;
};

static bool list_tokens_prepare(struct work *work)
{
    const Raftogram__V1__ListTokensRequest *request = (const void *)work->call->request;
    if (!accounts_check_enabled(work)) {
        return false;
    }
    work->request.kind = NODE_REQUEST_READ;
    work->further_right = is_for_other(work, request->user_id) ? AUTH_USERS : 0;
    return true;
}

static uint64_t flags_of(struct chat *chat, struct bytes user_id)
{
    SCOPED(buf) memory = {};
    struct account account;
    const int rc = chat_find_account(chat, user_id, &memory, &account);
    return rc == 0 ? account.flags : 0;
}

static bool is_unclaimed(struct chat *chat, struct bytes user_id)
{
    return (flags_of(chat, user_id) & ACCOUNT_IS_UNCLAIMED) != 0;
}

/* A disabled person's tokens stay stored, so that their refusal can say why. */
static bool have_ended_for_good(struct chat *chat, struct bytes owner)
{
    return chat_command_format(chat) >= COMMAND_EVIDENCE_FORMAT &&
           (flags_of(chat, owner) & (ACCOUNT_IS_DISABLED | ACCOUNT_IS_BOT)) == ACCOUNT_IS_DISABLED;
}

/* An invite is named after whom it is for, or what it grants. */
static char *name_invite(struct work *work, const struct account_token *invite)
{
    char name[ACCOUNT_NAME_BYTES_MAX + 1] = "";
    if (invite->user_id.size > 0) {
        (void)snprintf(name, sizeof(name), "%s for %.*s",
                       is_unclaimed(work->dispatch->chat, invite->user_id) ? "claim link"
                                                                           : "password reset",
                       (int)invite->user_id.size, (const char *)invite->user_id.data);
    } else if (invite->email.size > 0 && invite->email.size < sizeof(name)) {
        memcpy(name, invite->email.data, invite->email.size);
    } else if (invite->is_guest != 0) {
        return unconst("guest");
    } else {
        size_t size = 0;
        for (struct bytes roles = invite->roles, role;
             account_list_next(&roles, &role) && size + role.size + 2 < sizeof(name);) {
            size += (size_t)snprintf(name + size, sizeof(name) - size, "%s%s", size > 0 ? ", " : "",
                                     (const char *)role.data);
        }
    }
    return arena_text(&work->arena, bytes_of_text(name));
}

/* Leaves the row empty if the token has ended, or is no credential. */
static int fill_row(struct work *work, const struct account_owned *item, struct token_row *row)
{
    const struct principal *caller = work->call->caller.principal;
    SCOPED(buf) memory = {};
    struct account_token token;
    const int rc = chat_find_token(work->dispatch->chat, item->id, &memory, &token);
    if (rc != 0 || recent_is_confirmation(&token)) {
        return rc == ERR_NOT_FOUND ? 0 : rc;
    }
    Raftogram__V1__Token *out = proto_new(&work->arena, &raftogram__v1__token__descriptor);
    *row = (struct token_row){out, token.created_index};
    out->token_id = arena_new(&work->arena, TOKEN_ID_TEXT_BYTES);
    hex_write(item->id, ACCOUNT_KEY_BYTES, out->token_id);
    out->name = token.kind == ACCOUNT_INVITE ? name_invite(work, &token)
                                             : arena_text(&work->arena, token.name);
    out->kind = (Raftogram__V1__TokenKind)token.kind;
    out->created_unix_ms = (int64_t)token.created_ms;
    out->expires_unix_ms = end_of_invite(token.expires_ms, token.guest_until_ms);
    out->uses_left = (uint32_t)token.uses_left;
    out->is_current = memcmp(caller->token, token.hash.data, ACCOUNT_HASH_BYTES) == 0;
    out->device = device_name(token.device, arena_new(&work->arena, DEVICE_NAME_BYTES));
    out->last_used_unix_ms =
        (int64_t)(out->is_current ? activity_day_of(cluster_time_ms()) : token.used_day_ms);
    return 0;
}

/* The tokens of a renewed session follow each other. It keeps the id of the first, so that renewing
 * cannot dodge a revocation. Returns true if `row` replaces `earlier`. */
static bool join_renewed(const struct token_row *earlier, struct token_row *row)
{
    const Raftogram__V1__Token *before = earlier->token;
    Raftogram__V1__Token *token = row->token;
    if (before == NULL || token == NULL || before->kind != RAFTOGRAM__V1__TOKEN_KIND__SESSION ||
        token->kind != before->kind || row->created_index != earlier->created_index) {
        return false;
    }
    token->token_id = before->token_id;
    token->is_current |= before->is_current;
    token->last_used_unix_ms = MAX(token->last_used_unix_ms, before->last_used_unix_ms);
    return true;
}

static void add_unexpired(struct work *work, Raftogram__V1__Token *token,
                          Raftogram__V1__ListTokensResponse *out)
{
    if (token != NULL &&
        (token->expires_unix_ms == 0 || token->expires_unix_ms > cluster_time_ms())) {
        PROTO_ADD_VALUE(&work->arena, out, tokens, token);
    }
}

static void list_tokens_read(struct work *work)
{
    const Raftogram__V1__ListTokensRequest *request = (const void *)work->call->request;
    const char *owner =
        request->user_id[0] != '\0' ? request->user_id : work->call->caller.principal->subject;
    int rc = chat_list_tokens(work->dispatch->chat, bytes_of_text(owner), &work->command);
    const struct account_owned *items = (const void *)work->command.data;
    const size_t count = have_ended_for_good(work->dispatch->chat, bytes_of_text(owner))
                             ? 0
                             : work->command.size / sizeof(*items);
    Raftogram__V1__ListTokensResponse response = RAFTOGRAM__V1__LIST_TOKENS_RESPONSE__INIT;
    struct token_row last = {};
    for (size_t i = 0; i < count && rc == 0; i++) {
        struct token_row row = {};
        rc = fill_row(work, &items[i], &row);
        if (!join_renewed(&last, &row)) {
            add_unexpired(work, last.token, &response);
        }
        last = row;
    }
    add_unexpired(work, last.token, &response);
    work_respond(work, rc, &response.base);
}

/* ---- RevokeToken and Logout ---- */

static bool read_token_id(struct work *work, const char *text, uint8_t out[ACCOUNT_KEY_BYTES])
{
    return hex_read(text, ACCOUNT_KEY_BYTES, out) ||
           work_refuse_field(work, "INVALID_FIELD",
                             "token_id must be 24 hexadecimal digits, as ListTokens shows it");
}

static bool revoke_token_prepare(struct work *work)
{
    const Raftogram__V1__RevokeTokenRequest *request = (const void *)work->call->request;
    struct account_work *task = accounts_begin(work, ACCOUNT_REVOKE);
    if (task == NULL || !read_token_id(work, request->token_id, task->proof)) {
        return false;
    }
    task->change.proof = (struct bytes){task->proof, ACCOUNT_KEY_BYTES};
    task->change.options = accounts_is_admin(work) ? ACCOUNT_WITH_ADMIN : 0;
    return accounts_encode(task);
}

static bool logout_prepare(struct work *work)
{
    struct account_work *task = accounts_begin(work, ACCOUNT_REVOKE);
    if (task == NULL) {
        return false;
    }
    if (task->caller->standing.token_kind == 0) {
        return work_fail(work, DISPATCH_FAILED_PRECONDITION, "NOT_REVOCABLE",
                         "only a session or an API token can be ended, not a JWT, a password "
                         "or a certificate");
    }
    task->change.proof = (struct bytes){task->caller->token, ACCOUNT_KEY_BYTES};
    task->change.options = ACCOUNT_WITH_LOGOUT;
    return accounts_encode(task);
}

/* ---- AdoptToken ---- */

/* The request may name the token's creator instead of its bot. */
static bool is_harmless_token(const struct work *work, const uint8_t id[ACCOUNT_KEY_BYTES])
{
    SCOPED(buf) memory = {};
    struct account_token token;
    return chat_find_token(work->dispatch->chat, id, &memory, &token) == 0 &&
           !accounts_has_powerful_roles(work, token.owner);
}

static bool adopt_token_prepare(struct work *work)
{
    const Raftogram__V1__AdoptTokenRequest *request = (const void *)work->call->request;
    uint8_t id[ACCOUNT_KEY_BYTES];
    if (!accounts_check_enabled(work) || !read_token_id(work, request->token_id, id)) {
        return false;
    }
    const struct token_adoption adoption = {
        .actor = bytes_of_text(work->call->caller.principal->subject),
        .user_id = bytes_of_text(request->user_id),
        .token_id = {id, sizeof(id)},
    };
    if (!auth_is_subject(adoption.user_id)) {
        return work_refuse_field(work, "INVALID_FIELD",
                                 "user_id must be 1 to 256 bytes without control characters");
    }
    work->waives_recent_login = is_harmless_token(work, id);
    SCOPED(buf) value = {};
    token_adoption_encode(&adoption, &value);
    command_encode(&(struct command){.kind = COMMAND_ADOPT_TOKEN, .value = buf_bytes(&value)},
                   &work->command);
    work->command.failed |= buf_failed(&value);
    return work_prepare_encoded(work);
}

static void adopt_token_applied(struct work *work)
{
    if (work->request.outcome == NODE_OK && work->request.result.outcome == COMMAND_FORBIDDEN) {
        accounts_forbid(work, "a bot cannot adopt its own token");
    } else {
        work_respond_empty(work);
    }
}

static bool adopt_token_event(const struct command *command, struct admin_event *out)
{
    struct token_adoption adoption;
    if (command->kind != COMMAND_ADOPT_TOKEN ||
        token_adoption_decode(command->value, &adoption) != 0) {
        return false;
    }
    out->target = adoption.user_id;
    return true;
}

static bool create_token_event(const struct command *command, struct admin_event *out)
{
    return accounts_find_event(command, ACCOUNT_CREATE_TOKEN, out) && admin_event_defer(out);
}

static bool revoke_event(const struct command *command, struct admin_event *out)
{
    return accounts_find_event(command, ACCOUNT_REVOKE, out) && admin_event_defer(out);
}

const struct method_row token_methods[] = {
    METHOD(CREATE_INVITE, "CreateInvite", AUTH_USERS,
           METHOD_WRITES | METHOD_AUDITED | METHOD_RECENT_LOGIN | METHOD_TARGET_OPTIONAL,
           create_invite_prepare, create_invite_applied, .event = create_invite_event,
           .activity = "Creating an invite"),
    METHOD(CREATE_TOKEN, "CreateToken", ANY_CALLER,
           METHOD_WRITES | METHOD_AUDITED | METHOD_RECENT_LOGIN, create_token_prepare,
           create_token_applied, .event = create_token_event, .activity = "Creating a token"),
    METHOD(GET_LOGIN_OPTIONS, "GetLoginOptions", ANY_CALLER, METHOD_OPEN, get_login_options_prepare,
           get_login_options_applied),
    METHOD(LIST_TOKENS, "ListTokens", ANY_CALLER, 0, list_tokens_prepare, work_finish_with_outcome,
           list_tokens_read),
    METHOD(REVOKE_TOKEN, "RevokeToken", ANY_CALLER,
           METHOD_WRITES | METHOD_AUDITED | METHOD_NO_ALLOWANCE, revoke_token_prepare,
           work_respond_empty, .event = revoke_event, .activity = "Revoking access"),
    METHOD(ADOPT_TOKEN, "AdoptToken", AUTH_USERS,
           METHOD_WRITES | METHOD_AUDITED | METHOD_RECENT_LOGIN, adopt_token_prepare,
           adopt_token_applied, .event = adopt_token_event, .activity = "Setting up a bot"),
    METHOD(LOGOUT, "Logout", ANY_CALLER,
           METHOD_BEFORE_FACTOR | METHOD_BEFORE_SIGN_ON | METHOD_WRITES | METHOD_AUDITED |
               METHOD_NO_ALLOWANCE,
           logout_prepare, work_respond_empty, .event = revoke_event),
    {0},
};
