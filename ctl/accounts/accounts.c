/* Checks the actions of a verb, and prints users. */
#include "accounts/accounts.h"

#include "cli/field.h"
#include "cli/text.h"
#include "verbs.h"

#include <stdarg.h>
#include <string.h>

#define LINE_BYTES_MAX (PATH_MAX + 2048)

int accounts_ask_who(struct cluster *cluster, Raftogram__V1__UserResponse **out)
{
    return CLUSTER_CALL(cluster, CALL_READ, "WhoAmI", NULL, out);
}

Raftogram__V1__GetUsersResponse *accounts_try_users(struct cluster *cluster,
                                                    const struct arguments *arguments, char **ids,
                                                    size_t count)
{
    Raftogram__V1__GetUsersRequest request = RAFTOGRAM__V1__GET_USERS_REQUEST__INIT;
    request.user_ids = ids;
    request.n_user_ids = count;
    struct answer answer;
    return cluster_try(cluster, "GetUsers", &request.base, arguments->timeout_ms, &answer);
}

void accounts_warn_if_unknown(struct cluster *cluster, const struct arguments *arguments,
                              const char *user_id)
{
    char *id = field_of_text(user_id);
    SCOPED_PROTO Raftogram__V1__GetUsersResponse *found =
        accounts_try_users(cluster, arguments, &id, 1);
    if (found != NULL && found->n_users == 0) {
        (void)fflush(stdout);
        accounts_say(
            stderr,
            "Nothing was found, and no account has the id \"%.256s\". Check its spelling and case.",
            user_id);
    }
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

void accounts_print_user(const Raftogram__V1__UserResponse *response, bool is_json)
{
    if (is_json) {
        output_json(&response->base, NULL);
    } else {
        SCOPED(table) table = accounts_user_table(USER_COLUMNS_ROLES);
        accounts_add_user(&table, response->user);
        table_print(&table);
    }
}

[[gnu::format(printf, 2, 0)]] static void say(FILE *file, const char *format, va_list list)
{
    char raw[LINE_BYTES_MAX];
    vsnprintf(raw, sizeof(raw), format, list);
    SCOPED(buf) line = {};
    text_append_printable(&line, bytes_of_text(raw));
    (void)fflush(stdout);
    fprintf(file, "%s\n", buf_text(&line));
}

void accounts_say(FILE *file, const char *format, ...)
{
    va_list list;
    va_start(list, format);
    say(file, format, list);
    va_end(list);
}

void accounts_report(const struct arguments *arguments, const ProtobufCMessage *response,
                     const char *format, ...)
{
    if (arguments->is_json) {
        output_json(response, NULL);
        return;
    }
    va_list list;
    va_start(list, format);
    say(stdout, format, list);
    va_end(list);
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
