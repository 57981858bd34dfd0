/* Lists the unclaimed accounts, and prints each invite as soon as it exists. */
#include "accounts/unclaimed.h"

#include "accounts/accounts.h"
#include "base/text_file.h"
#include "cli/complain.h"
#include "cli/field.h"
#include "cli/output.h"
#include "cli/text.h"
#include "client/pager.h"
#include "mail/invite_run.h"
#include "json/json.h"

#include <string.h>

/* Spreadsheets also accept the full-width signs, and skip blanks before them. */
static bool is_formula(struct bytes text)
{
    static const char *const signs[] = {"=", "+", "-", "@", "\uff1d", "\uff0b", "\uff0d", "\uff20"};
    text = text_trim(text);
    for (size_t i = 0; i < sizeof(signs) / sizeof(signs[0]); i++) {
        if (bytes_has_prefix(text, bytes_of_text(signs[i]))) {
            return true;
        }
    }
    return false;
}

/* RFC 4180. People have chosen their own names, so an apostrophe keeps a name from being a formula.
 * That also goes for what follows a semicolon, which separates the cells in many locales. */
static void print_cell(const char *text, char end)
{
    SCOPED(buf) printable = {};
    text_append_printable(&printable, bytes_of_text(text));
    const char *cell = buf_text(&printable);
    const char *quote = strpbrk(cell, ",;\"") != NULL ? "\"" : "";
    printf("%s", quote);
    for (const char *at = cell; *at != '\0'; at++) {
        if ((at == cell || at[-1] == ';') && is_formula(bytes_of_text(at + strspn(at, "\"")))) {
            putchar('\'');
        }
        printf(*at == '"' ? "\"%c" : "%c", *at);
    }
    printf("%s%c", quote, end);
}

/* `mail` is NULL without -mail. */
static void print_json(const Raftogram__V1__User *user, const char *mail,
                       const ProtobufCMessage *invite)
{
    const char *const members[][2] = {{"userId", user->user_id},
                                      {"displayName", user->display_name},
                                      {"email", user->email},
                                      {"mail", mail}};
    SCOPED(buf) before = {};
    for (size_t i = 0; i < sizeof(members) / sizeof(members[0]) && members[i][1] != NULL; i++) {
        buf_printf(&before, "\"%s\":", members[i][0]);
        json_append_string(&before, bytes_of_text(members[i][1]));
        buf_append_byte(&before, ',');
    }
    output_json(invite, buf_text(&before));
}

static bool is_mailing(const struct arguments *arguments)
{
    return (arguments->options & OPTION(MAIL)) != 0;
}

static void print_row(const struct arguments *arguments, const Raftogram__V1__User *user,
                      const Raftogram__V1__CreateInviteResponse *invite, const char *mail)
{
    if (arguments->is_json) {
        print_json(user, is_mailing(arguments) ? mail : NULL, &invite->base);
        return;
    }
    print_cell(user->user_id, ',');
    print_cell(user->display_name, ',');
    print_cell(user->email, ',');
    print_cell(invite->url[0] != '\0' ? invite->url : invite->code,
               is_mailing(arguments) ? ',' : '\n');
    if (is_mailing(arguments)) {
        print_cell(mail, '\n');
    }
}

/* Without the permission users, ListUsers may succeed and show nobody as unclaimed. */
static int check_permission(struct cluster *cluster)
{
    Raftogram__V1__ListHandoversRequest request = RAFTOGRAM__V1__LIST_HANDOVERS_REQUEST__INIT;
    request.user_id = field_of_text("-");
    SCOPED_PROTO ProtobufCMessage *response = NULL;
    int code = CLUSTER_CALL(cluster, CALL_READ, "ListHandovers", &request.base, &response,
                            .may_be_forbidden = true);
    if (code == 0 && response == NULL) {
        complain("invite needs the permission users (FORBIDDEN)");
        return EXIT_REFUSED;
    }
    return code;
}

int unclaimed_invite(struct cluster *cluster, const struct arguments *arguments)
{
    int code = check_permission(cluster);
    if (code != 0) {
        return code;
    }
    output_make_private();
    if (!arguments->is_json) {
        puts(is_mailing(arguments) ? "user,name,email,link,mail" : "user,name,email,link");
    }
    Raftogram__V1__ListUsersRequest request = RAFTOGRAM__V1__LIST_USERS_REQUEST__INIT;
    request.prefix = field_of_text(arguments->prefix);
    SCOPED(pager) pager = {.cluster = cluster,
                           .call = {.method = "ListUsers", .request = &request.base}};
    SCOPED(buf) pages = {}, people = {};
    while (pager_next(&pager)) {
        const Raftogram__V1__ListUsersResponse *page = pager_take_page(&pager);
        buf_append(&pages, (const void *)&page, sizeof(void *));
        for (size_t i = 0; i < page->n_users; i++) {
            const struct invitee person = {.user = page->users[i]};
            if (person.user->is_unclaimed && !person.user->is_disabled) {
                buf_append(&people, &person, sizeof(person));
            }
        }
    }
    require_memory(!buf_failed(&people));
    code = pager.code;
    if (code == 0 && people.size == 0) {
        accounts_say(stderr, "No account is waiting to be claimed.");
    } else if (code == 0) {
        code = invite_run(cluster, arguments, (void *)people.data,
                          people.size / sizeof(struct invitee), print_row);
    }
    for (size_t at = 0; at < pages.size; at += sizeof(void *)) {
        proto_free_at(pages.data + at);
    }
    return code;
}
