/* Finding, creating and administering accounts. */
#include "auth/guest.h"
#include "base/errors.h"
#include "base/memory.h"
#include "base/unconst.h"
#include "chat/activity/activity_queries.h"
#include "chat/end_users/end_user_queries.h"
#include "chat/notifications/notifications.h"
#include "chat/records/record_queries.h"
#include "dispatch/access/apps.h"
#include "dispatch/handler.h"
#include "dispatch/login/account_status.h"
#include "dispatch/login/readable_id.h"
#include "services/accounts/account_calls.h"
#include "services/accounts/accounts.h"
#include "services/accounts/avatar_name.h"
#include "services/end_users/end_users.h"
#include "services/guests/guests.h"
#include "services/hooks/hooks.h"
#include "services/languages/languages.h"
#include "services/profiles/profiles.h"

#include <stdlib.h>
#include <string.h>

#define PREFIX_BYTES_MAX (4 * ACCOUNT_NAME_BYTES_MAX) /* folding can make a name longer */
#define SUGGESTED_BYTES_MAX 256
#define SUB_BYTES_MAX 255 /* OpenID Connect Core, 2 */

/* ---- WhoAmI ---- */

static bool who_am_i_prepare(struct work *work)
{
    work->request.kind = NODE_REQUEST_READ;
    work->is_local = !dispatch_has_accounts(work->dispatch);
    return true;
}

/* The roles are those that count: a JWT's own, and none that the configuration has dropped. */
static void who_am_i_read(struct work *work)
{
    const struct principal *caller = work->call->caller.principal;
    Raftogram__V1__User stranger = RAFTOGRAM__V1__USER__INIT;
    Raftogram__V1__UserResponse response = RAFTOGRAM__V1__USER_RESPONSE__INIT;
    response.user = &stranger;
    if (caller != NULL && caller->standing.has_account) {
        struct account account;
        int rc = chat_find_account(work->dispatch->chat, bytes_of_text(caller->subject),
                                   &work->command, &account);
        if (rc == 0) {
            response.user = accounts_create_user(work, &account, true);
            rc = profiles_show(work, response.user);
        }
        if (rc != 0) {
            work_finish_with_error(work, rc);
            return;
        }
        namesakes_mark(&accounts_indexes_of(work)->namesakes, &response.user, 1);
    } else if (caller != NULL) {
        stranger.user_id = stranger.display_name = unconst(caller->subject);
    }
    if (caller != NULL) {
        response.user->n_roles = caller->role_count;
        response.user->roles = unconst(caller->roles);
    }
    dispatch_finish_work(work, &response.base);
}

static void who_am_i_applied(struct work *work)
{
    if (work->is_local) {
        who_am_i_read(work);
    } else {
        work_finish_with_outcome(work);
    }
}

/* ---- lists of users ---- */

struct user_rows {
    struct work *work;
    bool is_admin;
    /* What an account must have, beyond what its id was listed for. */
    uint64_t flag;
    uint64_t excluded_flag; /* unless it is `flag` */
    struct bytes prefix;
    struct bytes query;
    char after[ACCOUNT_ID_BYTES_MAX + 1];     /* the last id that ListUsers has looked at */
    struct contact_page *contacts;            /* of a guest */
    bool is_contacts_turn;                    /* see list_for_guest() */
    char sifted_to[ACCOUNT_ID_BYTES_MAX + 1]; /* in the other turn, the last id of the index */
    struct buf account;
    struct buf folded;
    size_t n_users;
    Raftogram__V1__User **users;
};

static_assert(ACCOUNTS_IDS_MAX <= KNOWN_PEOPLE_MAX, "a guest may ask for as many");

static struct user_rows *create_rows(struct work *work)
{
    struct user_rows *rows = ARENA_NEW(&work->arena, struct user_rows);
    rows->work = work;
    rows->is_admin = accounts_is_admin(work);
    return rows;
}

/* Ends the call with the response, or with the error. */
static void finish_rows(struct user_rows *rows, int rc, const ProtobufCMessage *response)
{
    buf_finish(&rows->account);
    buf_finish(&rows->folded);
    free(rows->contacts);
    rc = rc == 0 ? end_users_add_details(rows->work, rows->users, rows->n_users) : rc;
    if (rc == 0 && !principal_is_end_user(rows->work->call->caller.principal)) {
        namesakes_mark(&accounts_indexes_of(rows->work)->namesakes, rows->users, rows->n_users);
    }
    work_respond(rows->work, rc, response);
}

static bool is_wanted(struct user_rows *rows, const struct account *account)
{
    if ((account->flags & (rows->flag | rows->excluded_flag)) != rows->flag) {
        return false;
    }
    if (rows->query.size > 0) {
        return directory_matches(rows->query, account, &rows->folded);
    }
    if (bytes_has_prefix(account->id, rows->prefix)) {
        return true;
    }
    buf_reset(&rows->folded);
    accounts_fold(account->name, PREFIX_BYTES_MAX, &rows->folded);
    return bytes_has_prefix(buf_bytes(&rows->folded), rows->prefix);
}

static int add_activity(const struct user_rows *rows, Raftogram__V1__User *user)
{
    uint64_t day_ms = 0;
    const int rc =
        chat_get_last_activity(rows->work->dispatch->chat, bytes_of_text(user->user_id), &day_ms);
    if (day_ms != 0) {
        user->activity_case = RAFTOGRAM__V1__USER__ACTIVITY_LAST_ACTIVE_UNIX_MS;
        user->last_active_unix_ms = (int64_t)day_ms;
    }
    return rc;
}

/* An unknown id is left out. */
static int add_row(struct user_rows *rows, struct bytes id)
{
    struct account account;
    int rc = chat_find_account(rows->work->dispatch->chat, id, &rows->account, &account);
    if (rc != 0) {
        return rc == ERR_NOT_FOUND ? 0 : rc;
    }
    if (!is_wanted(rows, &account)) {
        return buf_failed(&rows->folded) ? ERR_NOMEM : 0;
    }
    const struct principal *caller = rows->work->call->caller.principal;
    bool is_caller = bytes_equal(id, bytes_of_text(caller->subject));
    const bool is_erased = (account.flags & ACCOUNT_IS_ERASED) != 0;
    if (principal_is_guest(caller) && !is_caller) {
        account = (struct account){
            .id = account.id,
            .name = account.name,
            .avatar_version = account.avatar_version,
            .flags = principal_is_end_user(caller) ? 0 : account.flags & ACCOUNT_IS_END_USER};
    }
    Raftogram__V1__User *user =
        accounts_create_user(rows->work, &account, rows->is_admin || is_caller);
    PROTO_ADD_VALUE(&rows->work->arena, rows, users, user);
    rc = is_erased ? 0 : profiles_show(rows->work, user);
    return rc == 0 && rows->is_admin && activity_is_kept_for(&account) ? add_activity(rows, user)
                                                                       : rc;
}

static bool get_users_prepare(struct work *work)
{
    const Raftogram__V1__GetUsersRequest *request = (const void *)work->call->request;
    return accounts_prepare_read(work) &&
           ((request->n_user_ids > 0 && request->n_user_ids <= ACCOUNTS_IDS_MAX) ||
            work_refuse_field(work, "INVALID_FIELD", "user_ids must have 1 to 1000 ids")) &&
           (request->n_sequences <= KNOWN_SEQUENCES_MAX ||
            work_refuse_field(work, "INVALID_FIELD", "sequences must have at most 1000 entries"));
}

static bool has_row(const struct user_rows *rows, struct bytes id)
{
    for (size_t i = 0; i < rows->n_users; i++) {
        if (bytes_equal(bytes_of_text(rows->users[i]->user_id), id)) {
            return true;
        }
    }
    return false;
}

/* An admin may name an enabled person by "mailto:" and an address that nobody else has. */
static int add_named_row(struct user_rows *rows, const char *name)
{
    static const char scheme[] = "mailto:";
    if (!rows->is_admin || strncmp(name, scheme, strlen(scheme)) != 0 ||
        strchr(name, '@') == NULL) {
        return has_row(rows, bytes_of_text(name)) ? 0 : add_row(rows, bytes_of_text(name));
    }
    SCOPED(buf) memory = {};
    struct account account;
    int rc = chat_find_login(rows->work->dispatch->chat, bytes_of_text(name + strlen(scheme)),
                             &memory, &account);
    if (rc == 0 && !has_row(rows, account.id)) {
        rc = add_row(rows, account.id);
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

/* The request for the picture of somebody who is known only by a message must name that too. */
static void name_messages(struct user_rows *rows, const char *channel_id)
{
    for (size_t i = 0; i < rows->n_users; i++) {
        Raftogram__V1__User *user = rows->users[i];
        uint64_t sequence;
        if (user->avatar_url[0] != '\0' && known_people_has(rows->work, user->user_id, &sequence) &&
            sequence != 0) {
            SCOPED(buf) url = {};
            avatar_name_extend_url(user->avatar_url, channel_id, sequence, &url);
            rows->work->arena.has_failed |= buf_failed(&url);
            user->avatar_url = arena_text(&rows->work->arena, buf_bytes(&url));
        }
    }
}

/* A guest learns only the name, the picture and the title of others. */
static int add_time_zones(struct user_rows *rows)
{
    const struct principal *caller = rows->work->call->caller.principal;
    struct arena *arena = &rows->work->arena;
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < rows->n_users; i++) {
        Raftogram__V1__User *user = rows->users[i];
        if (user->is_disabled ||
            (principal_is_guest(caller) && strcmp(user->user_id, caller->subject) != 0)) {
            continue;
        }
        const struct reader_key reader = reader_key_of(bytes_of_text(user->user_id));
        struct notification_settings settings;
        buf_reset(&rows->account);
        rc = CHAT_READ(rows->work->dispatch->chat, &rows->account, &settings,
                       notification_settings_record, &reader);
        if (rc == 0 && settings.time_zone.size > 0) {
            user->zone_case = RAFTOGRAM__V1__USER__ZONE_TIME_ZONE;
            user->time_zone = arena_text(arena, settings.time_zone);
        }
        char language[LANGUAGE_TAG_BYTES_MAX + 1] = "";
        if (rc == 0) {
            rc = languages_read_tag(rows->work->dispatch, bytes_of_text(user->user_id), language);
        }
        if (language[0] != '\0') {
            user->locale_case = RAFTOGRAM__V1__USER__LOCALE_LANGUAGE;
            user->language = arena_text(arena, bytes_of_text(language));
        }
    }
    return rc;
}

static void respond_users(struct work *work)
{
    const Raftogram__V1__GetUsersRequest *request = (const void *)work->call->request;
    struct user_rows *rows = create_rows(work);
    int rc = 0;
    for (size_t i = 0; i < request->n_user_ids && rc == 0; i++) {
        uint64_t sequence;
        if (known_people_has(work, request->user_ids[i], &sequence)) {
            rc = add_named_row(rows, request->user_ids[i]);
        }
    }
    if (rc == 0 && request->n_sequences > 0) {
        name_messages(rows, request->channel_id);
    }
    if (rc == 0 && request->with_time_zones) {
        rc = add_time_zones(rows);
    }
    Raftogram__V1__GetUsersResponse response = RAFTOGRAM__V1__GET_USERS_RESPONSE__INIT;
    response.n_users = rows->n_users;
    response.users = rows->users;
    finish_rows(rows, rc, &response.base);
}

static void get_users_read(struct work *work)
{
    const Raftogram__V1__GetUsersRequest *request = (const void *)work->call->request;
    const struct known_query query = {request->user_ids, request->n_user_ids, request->channel_id,
                                      request->sequences, request->n_sequences};
    known_people_find(work, &query, respond_users);
}

static const uint64_t filter_flags[] = {
    [RAFTOGRAM__V1__LIST_USERS_REQUEST__FILTER__GUESTS] = ACCOUNT_IS_GUEST,
    [RAFTOGRAM__V1__LIST_USERS_REQUEST__FILTER__UNCLAIMED] = ACCOUNT_IS_UNCLAIMED,
    [RAFTOGRAM__V1__LIST_USERS_REQUEST__FILTER__DISABLED] = ACCOUNT_IS_DISABLED,
    [RAFTOGRAM__V1__LIST_USERS_REQUEST__FILTER__END_USERS] = ACCOUNT_IS_END_USER,
};

/* `access` alone lists only end users. */
static uint32_t find_filter_rights(const struct work *work)
{
    const Raftogram__V1__ListUsersRequest *request = (const void *)work->call->request;
    if (request->filter == RAFTOGRAM__V1__LIST_USERS_REQUEST__FILTER__END_USERS) {
        return END_USERS_RIGHTS;
    }
    if (request->filter != RAFTOGRAM__V1__LIST_USERS_REQUEST__FILTER__EVERYBODY) {
        return AUTH_USERS;
    }
    const uint32_t rights = AUTH_USERS | AUTH_PRIVATE_CREATE;
    const bool is_allowed =
        /* NOLINTNEXTLINE(clang-analyzer-optin.core.EnumCastOutOfRange): the rights are bits */
        work_is_granted(work, rights) ||
        (work->admission_rules != NULL &&
         access_is_app(work->dispatch, work->admission_rules, work->call->caller.principal));
    return is_allowed ? 0 : rights;
}

static bool list_users_prepare(struct work *work)
{
    const Raftogram__V1__ListUsersRequest *request = (const void *)work->call->request;
    work->request.kind = NODE_REQUEST_READ;
    work->further_right = find_filter_rights(work);
    return accounts_check_enabled(work) &&
           ((size_t)request->filter < sizeof(filter_flags) / sizeof(filter_flags[0]) ||
            work_refuse_field(
                work, "INVALID_FIELD",
                "filter must be EVERYBODY, GUESTS, UNCLAIMED, DISABLED or END_USERS")) &&
           (request->prefix[0] == '\0' || request->query[0] == '\0' ||
            work_refuse_field(work, "INVALID_FIELD", "give prefix or query, but not both")) &&
           ((strlen(request->prefix) <= ACCOUNT_NAME_BYTES_MAX &&
             strlen(request->query) <= ACCOUNT_NAME_BYTES_MAX &&
             strlen(request->after_user_id) <= ACCOUNT_ID_BYTES_MAX) ||
            work_refuse_field(
                work, "INVALID_FIELD",
                "prefix and query must be at most 128 bytes, and after_user_id at most 32"));
}

/* Lists the next ids that may match: `count` of them, or more if add_row() will leave some out. */
static int list_indexed(struct user_rows *rows, size_t count, struct buf *ids, bool *has_more)
{
    const Raftogram__V1__ListUsersRequest *request = (const void *)rows->work->call->request;
    struct bytes prefix = buf_bytes(&rows->work->command);
    if (prefix.size > ACCOUNT_FOLDED_BYTES_MAX) {
        rows->prefix = prefix;
        prefix.size = ACCOUNT_FOLDED_BYTES_MAX;
    }
    if (rows->contacts == NULL && ((rows->flag != 0 && prefix.size > 0) || rows->prefix.size > 0)) {
        count = PAGE_LIMIT_MAX;
    }
    int rc =
        request->query[0] != '\0' || (rows->flag != 0 && prefix.size == 0)
            ? directory_find(&accounts_indexes_of(rows->work)->directory,
                             bytes_of_text(request->query), rows->flag, rows->after, count, ids)
            : chat_list_accounts(rows->work->dispatch->chat, prefix, bytes_of_text(rows->after),
                                 count, ids);
    *has_more = account_list_count(buf_bytes(ids)) == count;
    return rc;
}

/* End users are in no index of names, so add_row() compares each of them with a search. */
static int list_end_users(struct user_rows *rows, size_t count, struct buf *ids, bool *has_more)
{
    count = rows->prefix.size + rows->query.size > 0 ? PAGE_LIMIT_MAX : count;
    const int rc =
        chat_list_end_users(rows->work->dispatch->chat, bytes_of_text(rows->after), count, ids);
    *has_more = account_list_count(buf_bytes(ids)) == count;
    return rc;
}

/* Fills the guest's page with the next matches of the whole team. */
static int list_candidates(struct user_rows *rows)
{
    struct contact_page *page = rows->contacts;
    SCOPED(buf) ids = {};
    bool has_more;
    int rc = list_indexed(rows, CONTACTS_SIFTED_MAX, &ids, &has_more);
    struct bytes rest = buf_bytes(&ids);
    for (struct bytes id; rc == 0 && account_list_next(&rest, &id);) {
        if (id.size >= sizeof(page->ids[0])) {
            return ERR_CORRUPT;
        }
        memcpy(page->ids[page->count++], id.data, id.size + 1);
    }
    if (rc == 0 && has_more) {
        memcpy(rows->sifted_to, page->ids[page->count - 1], sizeof(rows->sifted_to));
    }
    return rc;
}

/* Few matches are found fastest in the index, and few contacts in the guest's channels. The two
 * take turns, so a search ends with whichever runs out first. Errors: also ERR_BUSY. */
static int list_for_guest(struct user_rows *rows, struct buf *ids, bool *has_more)
{
    struct contact_page *page = rows->contacts;
    int rc = !rows->is_contacts_turn && page->count == 0 ? list_candidates(rows) : 0;
    page->after = rows->after;
    if (rc == 0) {
        rc = (rows->is_contacts_turn ? contacts_list : contacts_sift)(rows->work, page);
    }
    if (rc != 0) {
        return rc;
    }
    for (size_t i = 0; i < page->count; i++) {
        account_list_add(ids, bytes_of_text(page->ids[i]));
    }
    *has_more =
        rows->is_contacts_turn ? page->count == CONTACTS_PAGE_MAX : rows->sifted_to[0] != '\0';
    rows->is_contacts_turn = !rows->is_contacts_turn;
    page->cursor = (struct contact_cursor){0};
    page->count = 0;
    return buf_failed(ids) ? ERR_NOMEM : 0;
}

static void list_some(struct reader_job *job, struct reader *reader)
{
    struct work *work = CONTAINER_OF(job, struct work, job);
    const Raftogram__V1__ListUsersRequest *request = (const void *)work->call->request;
    struct user_rows *rows = work->progress;
    const size_t limit = work_clamp_limit(request->limit);
    SCOPED(buf) ids = {};
    bool has_more = false;
    const size_t count = limit + 1 - rows->n_users;
    int rc = rows->contacts != NULL              ? list_for_guest(rows, &ids, &has_more)
             : rows->flag == ACCOUNT_IS_END_USER ? list_end_users(rows, count, &ids, &has_more)
                                                 : list_indexed(rows, count, &ids, &has_more);
    struct bytes rest = buf_bytes(&ids);
    for (struct bytes id; rc == 0 && rows->n_users <= limit && account_list_next(&rest, &id);) {
        rc = id.size < sizeof(rows->after) ? add_row(rows, id) : ERR_CORRUPT;
        if (rc == 0) {
            memcpy(rows->after, id.data, id.size + 1);
        }
    }
    if (rc == 0 && rows->sifted_to[0] != '\0') {
        memcpy(rows->after, rows->sifted_to, sizeof(rows->after));
        rows->sifted_to[0] = '\0';
    }
    if (rc == ERR_BUSY || (rc == 0 && has_more && rows->n_users <= limit)) {
        work_post(work, list_some);
        return;
    }
    Raftogram__V1__ListUsersResponse response = RAFTOGRAM__V1__LIST_USERS_RESPONSE__INIT;
    response.has_more = rows->n_users > limit;
    response.n_users = response.has_more ? limit : rows->n_users;
    response.users = rows->users;
    finish_rows(rows, rc, &response.base);
}

static void list_users_read(struct work *work)
{
    const Raftogram__V1__ListUsersRequest *request = (const void *)work->call->request;
    struct user_rows *rows = create_rows(work);
    accounts_fold(bytes_of_text(request->prefix), PREFIX_BYTES_MAX, &work->command);
    memcpy(rows->after, request->after_user_id, strlen(request->after_user_id) + 1);
    rows->flag = filter_flags[request->filter];
    rows->excluded_flag = ACCOUNT_IS_END_USER;
    if (principal_is_guest(work->call->caller.principal)) {
        rows->contacts = NEW(*rows->contacts);
    }
    if (rows->contacts != NULL || rows->flag == ACCOUNT_IS_END_USER) {
        rows->prefix = buf_bytes(&work->command);
        rows->query = bytes_of_text(request->query);
    }
    if (buf_failed(&work->command)) {
        finish_rows(rows, ERR_NOMEM, NULL);
        return;
    }
    work->progress = rows;
    list_some(&work->job, NULL);
}

/* ---- SuggestUserId ---- */

static bool suggest_user_id_prepare(struct work *work)
{
    const Raftogram__V1__SuggestUserIdRequest *request = (const void *)work->call->request;
    work->is_local = true;
    return accounts_check_enabled(work) &&
           (strlen(request->name) <= SUGGESTED_BYTES_MAX ||
            work_refuse_field(work, "INVALID_FIELD", "name must be at most 256 bytes"));
}

static void suggest_user_id_applied(struct work *work)
{
    const Raftogram__V1__SuggestUserIdRequest *request = (const void *)work->call->request;
    Raftogram__V1__SuggestUserIdResponse response = RAFTOGRAM__V1__SUGGEST_USER_ID_RESPONSE__INIT;
    char id[ACCOUNT_ID_BYTES_MAX + 1];
    (void)readable_id_make(bytes_of_text(request->name), id);
    if (accounts_is_reserved(bytes_of_text(id))) {
        memcpy(id + strlen(id), "2", sizeof("2")); /* as single sign-on numbers a taken id */
    }
    response.user_id = id;
    dispatch_finish_work(work, &response.base);
}

/* ---- changes ---- */

/* Only an admin may learn which ids the configuration has. */
static void create_start(struct work *work)
{
    if (accounts_check_free(work->kept)) {
        work_submit(work);
    }
}

static bool create_bot_prepare(struct work *work)
{
    const Raftogram__V1__CreateBotRequest *request = (const void *)work->call->request;
    work->start = create_start;
    struct account_work *task = accounts_begin(work, ACCOUNT_CREATE_BOT);
    return task != NULL && accounts_take_id(task, request->user_id) &&
           accounts_take_display_name(task, request->display_name) &&
           accounts_take_roles(task, request->roles, request->n_roles) && accounts_encode(task);
}

static bool create_user_prepare(struct work *work)
{
    const Raftogram__V1__CreateUserRequest *request = (const void *)work->call->request;
    work->start = create_start;
    struct account_work *task = accounts_begin(work, ACCOUNT_CREATE_USER);
    if (task == NULL) {
        return false;
    }
    task->change.email = bytes_of_text(request->email);
    if (task->change.email.size > 0 && !accounts_is_email(task->change.email)) {
        return work_refuse_field(work, "INVALID_FIELD",
                                 "email must be an address with an @, of at most 254 bytes");
    }
    return accounts_take_id(task, request->user_id) &&
           accounts_take_display_name(task, request->display_name) &&
           accounts_take_roles(task, request->roles, request->n_roles) && accounts_encode(task);
}

static void link_identity_start(struct work *work)
{
    if (accounts_check_sign_on(work->kept)) {
        work_submit(work);
    }
}

static bool link_identity_prepare(struct work *work)
{
    const Raftogram__V1__LinkIdentityRequest *request = (const void *)work->call->request;
    work->start = link_identity_start;
    struct account_work *task = accounts_begin(work, ACCOUNT_LINK);
    if (task == NULL || !accounts_take_subject(task, request->user_id)) {
        return false;
    }
    if (strlen(request->subject) > SUB_BYTES_MAX ||
        !auth_is_subject(bytes_of_text(request->subject))) {
        return work_refuse_field(work, "INVALID_FIELD",
                                 "subject must be 1 to 255 bytes without control characters");
    }
    account_status_hash_identity(auth_accounts_of(task->rules)->oidc.issuer, request->subject,
                                 task->proof);
    account_status_hash_previous(task->rules, request->subject, &task->previous);
    task->change.proof = (struct bytes){task->proof, sizeof(task->proof)};
    return accounts_encode(task);
}

static bool set_roles_prepare(struct work *work)
{
    const Raftogram__V1__SetRolesRequest *request = (const void *)work->call->request;
    struct account_work *task = accounts_begin(work, ACCOUNT_SET_ROLES);
    return task != NULL && accounts_take_subject(task, request->user_id) &&
           accounts_take_roles(task, request->roles, request->n_roles) && accounts_encode(task);
}

static bool set_disabled_prepare(struct work *work)
{
    const Raftogram__V1__SetDisabledRequest *request = (const void *)work->call->request;
    struct account_work *task = accounts_begin(work, ACCOUNT_SET_DISABLED);
    if (task == NULL || !accounts_take_subject(task, request->user_id)) {
        return false;
    }
    work->further_right = end_users_rights_over(work->dispatch->chat, task->change.user_id);
    task->change.options = request->is_disabled ? ACCOUNT_WITH_DISABLED : 0;
    work->waives_recent_login =
        request->is_disabled || !accounts_has_powerful_roles(work, task->change.user_id);
    return accounts_encode(task);
}

static void respond_with_hooks(struct work *work, const Raftogram__V1__ListHooksResponse *page)
{
    Raftogram__V1__SetDisabledResponse response = RAFTOGRAM__V1__SET_DISABLED_RESPONSE__INIT;
    response.n_paused_hooks = page->n_hooks;
    response.paused_hooks = page->hooks;
    response.has_more = page->has_more;
    response.has_ended_invite = work->request.result.created;
    dispatch_finish_work(work, &response.base);
}

static void list_paused_hooks(struct catch_up *catch_up, const struct dispatch_status *status)
{
    struct work *work = CONTAINER_OF(catch_up, struct work, catch_up);
    const Raftogram__V1__SetDisabledRequest *request = (const void *)work->call->request;
    (void)status; /* the change is made, so the call succeeds with what this node knows */
    hooks_list_of_creator(work, request->user_id, respond_with_hooks);
}

static void list_known_hooks(struct reader_job *job, struct reader *reader)
{
    list_paused_hooks(&CONTAINER_OF(job, struct work, job)->catch_up, NULL);
}

static void set_disabled_applied(struct work *work)
{
    const Raftogram__V1__SetDisabledRequest *request = (const void *)work->call->request;
    if (work->request.outcome == NODE_OK && work->request.result.outcome == COMMAND_USER_DISABLED) {
        work_fail(work, DISPATCH_FAILED_PRECONDITION, "GUEST_ENDED",
                  "the guest's end date has passed: first set a later one, or none "
                  "(raftogramctl user guest USER -until never)");
        return;
    }
    if (work_refuse_result(work)) {
        return;
    }
    work->catch_up.done = list_paused_hooks;
    if (!request->is_disabled) {
        respond_with_hooks(
            work, &(Raftogram__V1__ListHooksResponse)RAFTOGRAM__V1__LIST_HOOKS_RESPONSE__INIT);
    } else if (!catch_up_await(work->dispatch, &work->catch_up)) {
        work_post(work, list_known_hooks);
    }
}

/* It takes an admin's roles away, and leaves all roles to the provider. */
static bool link_identity_event(const struct command *command, struct admin_event *out)
{
    return accounts_find_event(command, ACCOUNT_LINK, out);
}

static bool set_roles_event(const struct command *command, struct admin_event *out)
{
    return accounts_find_event(command, ACCOUNT_SET_ROLES, out);
}

static bool set_disabled_event(const struct command *command, struct admin_event *out)
{
    return accounts_find_event(command, ACCOUNT_SET_DISABLED, out);
}

static bool create_user_event(const struct command *command, struct admin_event *out)
{
    return accounts_find_event(command, ACCOUNT_CREATE_USER, out) && admin_event_defer(out);
}

static bool create_bot_event(const struct command *command, struct admin_event *out)
{
    return accounts_find_event(command, ACCOUNT_CREATE_BOT, out) && admin_event_defer(out);
}

const struct method_row user_methods[] = {
    METHOD(WHO_AM_I, "WhoAmI", ANY_CALLER,
           METHOD_BEFORE_FACTOR | METHOD_BEFORE_SIGN_ON | METHOD_FOR_END_USERS, who_am_i_prepare,
           who_am_i_applied, who_am_i_read),
    METHOD(GET_USERS, "GetUsers", ANY_CALLER, METHOD_COMPRESSIBLE | METHOD_FOR_END_USERS,
           get_users_prepare, work_finish_with_outcome, get_users_read,
           .request_size = DISPATCH_REQUEST_LARGE),
    METHOD(LIST_USERS, "ListUsers", END_USERS_RIGHTS | AUTH_PRIVATE_CREATE,
           METHOD_FOR_APPS | METHOD_COMPRESSIBLE, list_users_prepare, work_finish_with_outcome,
           list_users_read),
    METHOD(SUGGEST_USER_ID, "SuggestUserId", ANY_CALLER, METHOD_OPEN, suggest_user_id_prepare,
           suggest_user_id_applied),
    METHOD(CREATE_USER, "CreateUser", AUTH_USERS,
           METHOD_WRITES | METHOD_AUDITED | METHOD_RECENT_LOGIN, create_user_prepare,
           accounts_respond_user, .event = create_user_event),
    METHOD(LINK_IDENTITY, "LinkIdentity", AUTH_USERS,
           METHOD_WRITES | METHOD_AUDITED | METHOD_RECENT_LOGIN, link_identity_prepare,
           accounts_respond_user, .event = link_identity_event, .activity = "Changing an account"),
    METHOD(CREATE_BOT, "CreateBot", AUTH_USERS,
           METHOD_WRITES | METHOD_AUDITED | METHOD_RECENT_LOGIN, create_bot_prepare,
           accounts_respond_user, .event = create_bot_event, .activity = "Setting up a bot"),
    METHOD(SET_ROLES, "SetRoles", AUTH_USERS, METHOD_WRITES | METHOD_AUDITED | METHOD_RECENT_LOGIN,
           set_roles_prepare, accounts_respond_user, .event = set_roles_event,
           .activity = "Changing an account"),
    METHOD(SET_DISABLED, "SetDisabled", END_USERS_RIGHTS,
           METHOD_WRITES | METHOD_AUDITED | METHOD_RECENT_LOGIN, set_disabled_prepare,
           set_disabled_applied, .event = set_disabled_event,
           .activity = "Disabling or enabling an account"),
    {0},
};
