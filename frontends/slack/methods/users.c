/* The users methods. lists.c has users.conversations. */
#include "base/unconst.h"
#include "services/notices/notices.h"
#include "slack/call.h"
#include "slack/objects.h"

#include <time.h>

#define LIMIT_MAX 1000
#define USER_ID_BYTES_MAX 32
#define USER_BYTES 8192 /* in a JSON tree */

/* ---- users as JSON ---- */

struct description {
    json_t *users; /* shorter than the response without memory */
    slack_step *next;
};

static void finish_description(void *state)
{
    json_decref(((struct description *)state)->users);
}

static const struct slack_state_kind description_kind =
    SLACK_STATE_KIND(struct description, finish_description);

/* `offsets` has those that were found before. A zone that this node lacks counts as UTC. */
static int32_t find_offset(const Raftogram__V1__User *user, json_t *offsets)
{
    if (user->zone_case != RAFTOGRAM__V1__USER__ZONE_TIME_ZONE) {
        return 0;
    }
    const json_t *known = json_object_get(offsets, user->time_zone);
    int32_t offset_s = (int32_t)json_integer_value(known);
    if (known == NULL) {
        (void)zone_find_offset(bytes_of_text(user->time_zone), time(NULL), &offset_s);
        (void)json_object_set_new(offsets, user->time_zone, json_integer(offset_s));
    }
    return offset_s;
}

/* Apps compare it with the locales that Slack has. */
static const char *locale_of(const Raftogram__V1__User *user)
{
    static const char *const locales[] = {"en-US", "en-GB", "de-DE", "es-ES", "fr-FR", "it-IT",
                                          "ja-JP", "ko-KR", "pt-BR", "zh-CN", "zh-TW"};
    const char *tag =
        user->locale_case == RAFTOGRAM__V1__USER__LOCALE_LANGUAGE ? user->language : locales[0];
    const char *found = NULL;
    for (size_t i = 0; i < sizeof(locales) / sizeof(locales[0]); i++) {
        const bool is_related = strcspn(tag, "-") == 2 && strncasecmp(tag, locales[i], 2) == 0;
        if (strcasecmp(tag, locales[i]) == 0 || (found == NULL && is_related)) {
            found = locales[i];
        }
    }
    return found != NULL ? found : tag;
}

static void describe(struct slack_call *call)
{
    const Raftogram__V1__GetUsersResponse *found = call->exchange.response;
    struct description *description = slack_state(call, &description_kind);
    json_auto_t *offsets = json_object();
    description->users = json_array();
    for (size_t i = 0; i < found->n_users; i++) {
        json_t *user =
            slack_user_json(found->users[i], find_offset(found->users[i], offsets), call->base_url);
        if (slack_flag(call, "include_locale", false)) {
            user = slack_merge(user, json_pack("{ss}", "locale", locale_of(found->users[i])));
        }
        (void)json_array_append_new(description->users, user);
    }
}

static void on_users(struct slack_call *call)
{
    const Raftogram__V1__GetUsersResponse *found = call->exchange.response;
    const struct description *description = slack_state(call, &description_kind);
    if (slack_has_room(call, found->n_users * USER_BYTES)) {
        slack_charge(call, found->n_users * USER_BYTES);
        call->is_large = true; /* time zones are read from files */
        slack_work(call, describe, description->next);
    }
}

/* `next` finds them in described_users(). */
static void get_users(struct slack_call *call, char **ids, size_t count, slack_step *next)
{
    struct description *description = slack_state(call, &description_kind);
    Raftogram__V1__GetUsersRequest get = RAFTOGRAM__V1__GET_USERS_REQUEST__INIT;
    get.user_ids = ids;
    get.n_user_ids = count;
    get.with_time_zones = true;
    description->next = next;
    slack_request(call, DISPATCH_GET_USERS, &get.base, on_users);
}

static json_t *described_users(struct slack_call *call)
{
    const Raftogram__V1__GetUsersResponse *found = call->exchange.response;
    const struct description *description = slack_state(call, &description_kind);
    call->lacks_memory |= json_array_size(description->users) < found->n_users;
    return description->users;
}

/* ---- list ---- */

static void end_list(struct slack_call *call)
{
    (void)slack_put(call, call->result, "members", json_incref(described_users(call)));
    slack_ok(call);
}

/* Only GetUsers has time zones. */
static void on_listed(struct slack_call *call)
{
    const Raftogram__V1__ListUsersResponse *page = call->exchange.response;
    char *ids[LIMIT_MAX];
    for (size_t i = 0; i < page->n_users; i++) {
        ids[i] = page->users[i]->user_id;
    }
    (void)slack_put(call, call->result, "members", json_array());
    (void)slack_put(call, call->result, "cache_ts", json_integer((json_int_t)time(NULL)));
    slack_put_cursor(call, page->has_more && page->n_users > 0 ? ids[page->n_users - 1] : "");
    if (page->n_users > 0) {
        get_users(call, ids, page->n_users, end_list);
    } else {
        slack_ok(call);
    }
}

static void start_list(struct slack_call *call)
{
    Raftogram__V1__ListUsersRequest list = RAFTOGRAM__V1__LIST_USERS_REQUEST__INIT;
    list.after_user_id = unconst(slack_cursor(call));
    list.limit = (uint32_t)slack_number(call, "limit", LIMIT_MAX, LIMIT_MAX);
    if (list.after_user_id == NULL || strlen(list.after_user_id) > USER_ID_BYTES_MAX) {
        slack_fail(call, "invalid_cursor", NULL);
    } else {
        slack_request(call, DISPATCH_LIST_USERS, &list.base, on_listed);
    }
}

/* ---- info and profile.get ---- */

static void end_with_user(struct slack_call *call, const char *error_without)
{
    const Raftogram__V1__GetUsersResponse *found = call->exchange.response;
    if (found->n_users == 0) {
        slack_fail(call, error_without, NULL);
        return;
    }
    json_t *user = json_array_get(described_users(call), 0);
    if (strcmp(call->method->name, "users.profile.get") == 0) {
        (void)slack_put(call, call->result, "profile",
                        json_incref(json_object_get(user, "profile")));
    } else {
        (void)slack_put(call, call->result, "user", json_incref(user));
    }
    slack_ok(call);
}

static void on_user(struct slack_call *call)
{
    end_with_user(call, "user_not_found");
}

/* Without the argument `user`, that is the caller. */
static void get_named_user(struct slack_call *call, slack_step *next)
{
    const char *named = slack_text(call, "user");
    char id[LOOKUP_ID_BYTES_MAX + 1];
    if (named[0] == '\0') {
        get_users(call, (char *[]){unconst(slack_caller_id(call))}, 1, next);
    } else if (slack_read_user(bytes_of_text(named), id)) {
        get_users(call, (char *[]){id}, 1, next);
    } else {
        slack_fail(call, "user_not_found", NULL);
    }
}

static void start_info(struct slack_call *call)
{
    get_named_user(call, on_user);
}

/* ---- getPresence ---- */

static void on_online(struct slack_call *call)
{
    const Raftogram__V1__GetOnlineResponse *online = call->exchange.response;
    slack_put_text(call, call->result, "presence", online->n_user_ids > 0 ? "active" : "away");
    slack_ok(call);
}

static void get_online(struct slack_call *call)
{
    const Raftogram__V1__GetUsersResponse *found = call->exchange.response;
    if (found->n_users == 0) {
        slack_fail(call, "user_not_found", NULL);
        return;
    }
    Raftogram__V1__GetOnlineRequest get = RAFTOGRAM__V1__GET_ONLINE_REQUEST__INIT;
    get.user_ids = &found->users[0]->user_id;
    get.n_user_ids = 1;
    slack_request(call, DISPATCH_GET_ONLINE, &get.base, on_online);
}

static void start_presence(struct slack_call *call)
{
    get_named_user(call, get_online);
}

/* ---- lookupByEmail ---- */

static void on_holder(struct slack_call *call)
{
    end_with_user(call, "users_not_found");
}

static void find_holder(struct slack_call *call)
{
    if (call->exchange.status.code == DISPATCH_PERMISSION_DENIED) {
        slack_fail(call, "missing_scope",
                   "finding people by address needs a role with the cluster permission users");
        return;
    }
    if (call->exchange.status.code != DISPATCH_OK) {
        slack_fail_status(call);
        return;
    }
    SCOPED(buf) id = {};
    buf_printf(&id, "mailto:%s", slack_text(call, "email"));
    char *ids[] = {unconst(buf_text(&id))};
    call->lacks_memory |= buf_failed(&id);
    get_users(call, ids, 1, on_holder);
}

/* GetUsers finds nobody for a caller who may not see addresses. A filter needs the same permission,
 * so this call shows whether they have it. */
static void start_lookup(struct slack_call *call)
{
    Raftogram__V1__ListUsersRequest list = RAFTOGRAM__V1__LIST_USERS_REQUEST__INIT;
    list.filter = RAFTOGRAM__V1__LIST_USERS_REQUEST__FILTER__DISABLED;
    list.after_user_id = unconst("~"); /* after every id */
    list.limit = 1;
    slack_try(call, DISPATCH_LIST_USERS, &list.base, find_holder);
}

const struct slack_method slack_users_methods[] = {
    {.name = "users.list", .start = start_list},
    {.name = "users.info", .start = start_info, .required = {"user"}},
    {.name = "users.profile.get", .start = start_info},
    {.name = "users.getPresence", .start = start_presence},
    {.name = "users.lookupByEmail", .start = start_lookup, .required = {"email"}},
    {0},
};
