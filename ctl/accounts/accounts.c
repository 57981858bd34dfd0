/* Checks the actions of a verb, and prints users. */
#include "accounts/accounts.h"

#include "cli/complain.h"
#include "cli/field.h"
#include "cli/text.h"
#include "verbs.h"

#include <stdarg.h>
#include <string.h>

#define LINE_BYTES_MAX (PATH_MAX + 2048)

int accounts_ask_who(struct cluster *cluster, Raftogram__V1__UserResponse **out)
{
    const Raftogram__V1__WhoAmIRequest request = RAFTOGRAM__V1__WHO_AM_IREQUEST__INIT;
    const struct cluster_call call = {
        .kind = CALL_READ,
        .path = ACCOUNTS_PATH("WhoAmI"),
        .request = &request.base,
        .response = &raftogram__v1__user_response__descriptor,
    };
    return cluster_call(cluster, &call, (ProtobufCMessage **)out);
}

void accounts_warn_if_unknown(struct cluster *cluster, const struct arguments *arguments,
                              const char *user_id)
{
    char *id = field_of_text(user_id);
    Raftogram__V1__GetUsersRequest request = RAFTOGRAM__V1__GET_USERS_REQUEST__INIT;
    request.user_ids = &id;
    request.n_user_ids = 1;
    const struct cluster_call call = {
        .path = ACCOUNTS_PATH("GetUsers"),
        .request = &request.base,
        .response = &raftogram__v1__get_users_response__descriptor,
    };
    struct answer answer;
    Raftogram__V1__GetUsersResponse *found = (void *)cluster_call_at(
        cluster, cluster_current(cluster), &call, arguments->timeout_ms, &answer);
    if (found != NULL && found->n_users == 0) {
        (void)fflush(stdout);
        accounts_say(
            stderr,
            "Nothing was found, and no account has the id \"%.256s\". Check its spelling and case.",
            user_id);
    }
    raftogram__v1__get_users_response__free_unpacked(found, NULL);
}

/* ---- output ---- */

static const char *const public_headers[] = {"USER", "KIND", "STATE", "NAME"};
static const char *const role_headers[] = {"USER", "KIND", "STATE", "ROLES", "NAME"};
static const char *const all_headers[] = {"USER",        "KIND",       "STATE", "ROLES",
                                          "LAST ACTIVE", "MANAGED BY", "NAME"};

#define TABLE_OF(names) {.headers = (names), .columns = sizeof(names) / sizeof((names)[0])}

struct table accounts_user_table(enum user_columns columns)
{
    static const struct table tables[] = {
        [USER_COLUMNS_PUBLIC] = TABLE_OF(public_headers),
        [USER_COLUMNS_ROLES] = TABLE_OF(role_headers),
        [USER_COLUMNS_ALL] = TABLE_OF(all_headers),
    };
    return tables[columns];
}

void accounts_add_user(struct table *table, const Raftogram__V1__User *user)
{
    if (user == NULL) {
        return;
    }
    SCOPED(buf) roles = {};
    for (size_t i = 0; i < user->n_roles; i++) {
        buf_printf(&roles, "%s%s", i == 0 ? "" : ",", user->roles[i]);
    }
    const char *person = user->is_external ? "external" : "user";
    table_add_text(table, user->user_id[0] != '\0' ? user->user_id : "(anonymous)");
    table_add_text(table, user->is_guest ? "guest" : user->is_bot ? "bot" : person);
    const char *erased = user->is_erasing ? "erasing" : "erased";
    char time[ACCOUNTS_TIME_BYTES];
    char until[sizeof("until ") + ACCOUNTS_TIME_BYTES];
    snprintf(until, sizeof(until), "until %s",
             accounts_format_time(user->guest_until_unix_ms, time));
    const char *state = user->is_disabled                ? "disabled"
                        : user->guest_until_unix_ms != 0 ? until
                                                         : "enabled";
    table_add_text(table, user->is_erased ? erased : state);
    if (table->headers != public_headers) {
        table_add_text(table, roles.size > 0 ? buf_text(&roles) : "-");
    }
    if (table->headers == all_headers) {
        const struct bytes day = {accounts_format_time(user->last_active_unix_ms, time),
                                  strlen("YYYY-MM-DD")};
        table_add(table, user->last_active_unix_ms != 0 ? day : bytes_of_text("-"));
        table_add_text(table, user->is_provisioned ? "provider" : "-");
    }
    table_add_text(table, user->display_name);
}

void accounts_print_user(Raftogram__V1__UserResponse *response, bool is_json)
{
    if (is_json) {
        output_json(&response->base, NULL);
    } else {
        struct table table = accounts_user_table(USER_COLUMNS_ROLES);
        accounts_add_user(&table, response->user);
        table_print(&table);
        table_finish(&table);
    }
    protobuf_c_message_free_unpacked(&response->base, NULL);
}

void accounts_say(FILE *file, const char *format, ...)
{
    char raw[LINE_BYTES_MAX];
    va_list list;
    va_start(list, format);
    vsnprintf(raw, sizeof(raw), format, list);
    va_end(list);
    SCOPED(buf) line = {};
    text_append_printable(&line, bytes_of_text(raw));
    (void)fflush(stdout);
    fprintf(file, "%s\n", buf_text(&line));
}

const char *accounts_format_time(int64_t unix_ms, char out[ACCOUNTS_TIME_BYTES])
{
    if (unix_ms == 0) {
        snprintf(out, ACCOUNTS_TIME_BYTES, "never");
    } else {
        output_format_time((uint64_t)unix_ms, out, ACCOUNTS_TIME_BYTES);
    }
    return out;
}
