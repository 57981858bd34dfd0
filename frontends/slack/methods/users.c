/* users.list, users.info and users.lookupByEmail. lists.c has users.conversations. */
#include "base/unconst.h"
#include "slack/call.h"
#include "slack/objects.h"

#include <time.h>

#define LIMIT_MAX 1000
#define USER_ID_BYTES_MAX 32

/* ---- list ---- */

static void on_listed(struct slack_call *call)
{
    const Raftogram__V1__ListUsersResponse *page = call->exchange.response;
    json_t *list = slack_put(call, call->result, "members", json_array());
    for (size_t i = 0; i < page->n_users; i++) {
        (void)slack_append(call, list, slack_user_json(page->users[i]));
    }
    (void)slack_put(call, call->result, "cache_ts", json_integer((json_int_t)time(NULL)));
    slack_put_cursor(
        call, page->has_more && page->n_users > 0 ? page->users[page->n_users - 1]->user_id : "");
    slack_ok(call);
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

/* ---- info ---- */

static void end_with_user(struct slack_call *call, const char *error_without)
{
    const Raftogram__V1__GetUsersResponse *found = call->exchange.response;
    if (found->n_users == 0) {
        slack_fail(call, error_without, NULL);
    } else {
        (void)slack_put(call, call->result, "user", slack_user_json(found->users[0]));
        slack_ok(call);
    }
}

static void on_user(struct slack_call *call)
{
    end_with_user(call, "user_not_found");
}

static void start_info(struct slack_call *call)
{
    char id[LOOKUP_ID_BYTES_MAX + 1];
    if (slack_read_user(bytes_of_text(slack_text(call, "user")), id)) {
        call->next = on_user;
        lookup_users(&call->exchange, (char *[]){id}, 1);
    } else {
        slack_fail(call, "user_not_found", NULL);
    }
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
    struct buf id = {0};
    buf_printf(&id, "mailto:%s", slack_text(call, "email"));
    Raftogram__V1__GetUsersRequest get = RAFTOGRAM__V1__GET_USERS_REQUEST__INIT;
    get.user_ids = (char *[]){unconst(buf_text(&id))};
    get.n_user_ids = 1;
    call->lacks_memory |= buf_failed(&id);
    slack_request(call, DISPATCH_GET_USERS, &get.base, on_holder);
    buf_finish(&id);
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
    {.name = "users.lookupByEmail", .start = start_lookup, .required = {"email"}},
    {0},
};
