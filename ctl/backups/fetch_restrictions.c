/* Compares roles, and collects the report, since an attempt that fails later must print none. */
#include "backups/fetch_restrictions.h"

#include "backups/fetch_losses.h"
#include "chat/accounts/account.h"
#include "cli/complain.h"
#include "cli/text.h"

#include <stdio.h>
#include <string.h>

/* ---- roles ---- */

static size_t patterns_of(const struct auth_role *role, bool is_kv, const struct auth_pattern **out)
{
    *out = is_kv ? role->kv : role->channels;
    return is_kv ? role->kv_count : role->channel_count;
}

/* An exact pattern wins, or else the longest prefix. A name that ends with `*` stands for those
 * that only begin like that. */
static uint32_t rights_on(const struct auth_role *role, bool is_kv, const char *name)
{
    const struct auth_pattern *patterns;
    const struct auth_pattern *best = NULL;
    for (size_t i = patterns_of(role, is_kv, &patterns); i-- > 0;) {
        const size_t size = strlen(patterns[i].text);
        if (strcmp(patterns[i].text, name) == 0) {
            return patterns[i].rights;
        }
        if (size > 0 && patterns[i].text[size - 1] == '*' &&
            strncmp(patterns[i].text, name, size - 1) == 0 &&
            (best == NULL || size > strlen(best->text))) {
            best = &patterns[i];
        }
    }
    return best != NULL ? best->rights : 0;
}

/* Without a name, compares the permissions that have no pattern. */
static bool is_within_at(const struct auth_settings *auth, const struct auth_role *role,
                         struct bytes roles, bool is_kv, const char *name)
{
    uint32_t left =
        name != NULL ? rights_on(role, is_kv, name) : role->cluster | role->conversations;
    for (const struct auth_role *other = auth->roles; other < auth->roles + auth->role_count;
         other++) {
        if (account_list_has(roles, bytes_of_text(other->name))) {
            left &= ~(name != NULL ? rights_on(other, is_kv, name)
                                   : other->cluster | other->conversations);
        }
    }
    return left == 0;
}

/* Permissions change only at a pattern, so it compares at those of all roles. */
static bool is_within(const struct auth_settings *auth, const struct auth_role *role,
                      struct bytes roles)
{
    bool is_so = is_within_at(auth, role, roles, false, NULL);
    for (size_t i = 0; i < 2 * auth->role_count; i++) {
        const bool is_kv = i % 2 != 0;
        const struct auth_pattern *patterns;
        for (size_t k = patterns_of(&auth->roles[i / 2], is_kv, &patterns); k-- > 0;) {
            is_so &= is_within_at(auth, role, roles, is_kv, patterns[k].text);
        }
    }
    return is_so;
}

/* A role that this configuration lacks may permit anything. */
static bool is_role_within(void *context, struct bytes name, struct bytes roles)
{
    const struct auth_settings *auth = ((const struct fetch_restrictions *)context)->auth;
    for (size_t i = 0; i < auth->role_count; i++) {
        if (bytes_equal(bytes_of_text(auth->roles[i].name), name)) {
            return is_within(auth, &auth->roles[i], roles);
        }
    }
    return false;
}

/* ---- the report ---- */

static void note(void *context, const struct restriction *restriction)
{
    struct fetch_restrictions *restrictions = context;
    struct buf *json = &restrictions->json;
    struct buf *lines = restriction->is_warning ? &restrictions->warnings : &restrictions->lines;
    const size_t before = json->size;
    buf_printf(json, "%s{\"kind\":\"%s\"", before > 0 ? "," : "", restriction->kind);
    fetch_append_member(json, "userId", restriction->user_id);
    fetch_append_member(json, "id", restriction->id);
    fetch_append_member(json, "text", restriction->text);
    buf_append_byte(json, '}');
    /* Each later backup that is read may give the same warning. */
    if (restriction->is_warning && before > 0 && json->size > before &&
        memmem(json->data, before, json->data + before + 1, json->size - before - 1) != NULL) {
        buf_cut(json, before);
        return;
    }
    restrictions->is_incomplete |= strcmp(restriction->kind, "refused") == 0 ||
                                   strcmp(restriction->kind, "damaged") == 0 ||
                                   strcmp(restriction->kind, "superseded") == 0;
    buf_append_text(lines, restriction->is_warning ? "warning: " : "since then: ");
    text_append_printable(lines, restriction->text);
    buf_append_byte(lines, '\n');
}

const struct carry_options *fetch_restrictions_begin(struct fetch_restrictions *restrictions,
                                                     const struct auth_settings *auth)
{
    fetch_restrictions_finish(restrictions);
    for (size_t i = 0; i < auth->role_count; i++) {
        if ((auth->roles[i].cluster & AUTH_USERS) != 0) {
            account_list_add(&restrictions->admin_roles, bytes_of_text(auth->roles[i].name));
        }
    }
    restrictions->auth = auth;
    restrictions->options = (struct carry_options){note, is_role_within, restrictions,
                                                   buf_bytes(&restrictions->admin_roles)};
    return &restrictions->options;
}

int fetch_restrictions_print(struct fetch_restrictions *restrictions)
{
    if (restrictions->lines.size > 0) {
        (void)fputs(buf_text(&restrictions->lines), stderr);
        complain("the file has these restrictions of the newest backup too; -as-it-was leaves them "
                 "out");
    }
    (void)fputs(buf_text(&restrictions->warnings), stderr);
    if (!restrictions->is_incomplete) {
        return EXIT_DONE;
    }
    complain("the file is whole, but may let people back in; read the warnings above before you "
             "restore it");
    return EXIT_INCOMPLETE;
}

void fetch_restrictions_finish(struct fetch_restrictions *restrictions)
{
    buf_finish(&restrictions->lines);
    buf_finish(&restrictions->warnings);
    buf_finish(&restrictions->json);
    buf_finish(&restrictions->admin_roles);
    restrictions->is_incomplete = false;
}
