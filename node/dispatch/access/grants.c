/* What the roles of a caller allow, for a page that shows only that. */
#include "dispatch/access/grants.h"

#include "auth/guest.h"
#include "dispatch/access/apps.h"
#include "dispatch/dispatch_internal.h"
#include "dispatch/login/login.h"
#include "json/json.h"

/* The words of the configuration (auth.roles). */
static const struct {
    uint32_t right;
    const char *name;
} right_names[] = {
    {AUTH_READ, "read"},
    {AUTH_SEND, "send"},
    {AUTH_CREATE, "create"},
    {AUTH_SEND_AS, "send_as"},
    {AUTH_MODERATE, "moderate"},
    {AUTH_MANAGE, "manage"},
    {AUTH_KV_READ, "read"},
    {AUTH_KV_WRITE, "write"},
    {AUTH_STATUS, "status"},
    {AUTH_OPERATE, "operate"},
    {AUTH_BACKUP, "backup"},
    {AUTH_USERS, "users"},
    {AUTH_PRIVATE_CREATE, "create"},
    {AUTH_PRIVATE_MANAGE, "manage"},
    {AUTH_PRIVATE_ACCESS, "access"},
};

static void append_rights(struct buf *out, uint32_t rights)
{
    bool is_first = true;
    buf_append_byte(out, '[');
    for (size_t i = 0; i < sizeof(right_names) / sizeof(right_names[0]); i++) {
        if ((rights & right_names[i].right) != 0) {
            buf_printf(out, "%s\"%s\"", is_first ? "" : ",", right_names[i].name);
            is_first = false;
        }
    }
    buf_append_byte(out, ']');
}

static void append_patterns(struct buf *out, const struct auth_grants *grants, bool is_key)
{
    buf_append_byte(out, '{');
    for (size_t i = 0; i < (is_key ? grants->kv_count : grants->channel_count); i++) {
        const struct auth_grant grant = auth_grant_at(grants, is_key, i);
        SCOPED(buf) pattern = {};
        buf_append(&pattern, grant.prefix.data, grant.prefix.size);
        buf_append_text(&pattern, grant.is_open ? "*" : "");
        buf_append_text(out, i == 0 ? "" : ",");
        json_append_string(out, buf_bytes(&pattern));
        buf_append_byte(out, ':');
        append_rights(out, grant.rights);
    }
    buf_append_byte(out, '}');
}

static void append_role(struct buf *out, const struct auth_grants *grants)
{
    buf_append_text(out, "{\"channels\":");
    append_patterns(out, grants, false);
    buf_append_text(out, ",\"kv\":");
    append_patterns(out, grants, true);
    buf_append_text(out, ",\"cluster\":");
    append_rights(out, grants->cluster & ~AUTH_PRIVATE_RIGHTS);
    if ((grants->cluster & AUTH_PRIVATE_RIGHTS) != 0) {
        buf_append_text(out, ",\"conversations\":");
        append_rights(out, grants->cluster & AUTH_PRIVATE_RIGHTS);
    }
    buf_append_byte(out, '}');
}

/* As if it were a role. */
static void append_guest(struct buf *out, const struct principal_guest *guest)
{
    buf_append_text(out, "{\"channels\":{");
    for (size_t i = 0; i < guest->channel_count; i++) {
        buf_append_text(out, i == 0 ? "" : ",");
        json_append_string(out, guest->channels[i]);
        buf_append_byte(out, ':');
        append_rights(out, AUTH_GUEST_CHANNEL_RIGHTS);
    }
    buf_append_text(out, "},\"kv\":{},\"cluster\":[],\"conversations\":");
    append_rights(out, auth_guest_cluster_rights(guest));
    buf_append_byte(out, '}');
}

bool dispatch_have_same_channels(const struct principal *a, const struct principal *b)
{
    return (a->guest == NULL && b->guest == NULL) || principal_has_same_rights(a, b);
}

void dispatch_append_grants(struct dispatch *dispatch, const struct principal *principal,
                            struct buf *out)
{
    bool is_first = true;
    buf_append_byte(out, '[');
    if (access_is_on(dispatch) && principal_is_guest(principal)) {
        append_guest(out, principal->guest);
    } else if (access_is_on(dispatch) && principal != NULL) {
        struct auth_rules *rules = auth_acquire(dispatch->options.auth);
        struct auth_grants grants;
        for (size_t role = 0; auth_get_grants(rules, role, &grants); role++) {
            if (!auth_has_role(rules, principal, role)) {
                continue;
            }
            buf_append_text(out, is_first ? "" : ",");
            append_role(out, &grants);
            is_first = false;
        }
        auth_release(rules);
    }
    buf_append_byte(out, ']');
}

bool dispatch_offers(struct dispatch *dispatch, const struct principal *principal,
                     const struct dispatch_method *method)
{
    if (method->is_of_accounts && !dispatch_has_accounts(dispatch)) {
        return false;
    }
    if (principal_is_guest(principal) && method_refuses_guests(method->row)) {
        return false;
    }
    if (principal_is_end_user(principal)) {
        return !access_is_restricted(principal, method);
    }
    if (!access_is_on(dispatch) || principal == NULL || method->right == 0) {
        return true;
    }
    struct auth_rules *rules = auth_acquire(dispatch->options.auth);
    uint32_t rights = AUTH_READ | auth_cluster_rights(rules, principal);
    if ((rights & (AUTH_PRIVATE_CREATE | AUTH_PRIVATE_ACCESS)) != 0 ||
        access_is_app(dispatch, rules, principal)) {
        rights |= AUTH_SEND;
    }
    struct auth_grants grants;
    for (size_t role = 0; auth_get_grants(rules, role, &grants); role++) {
        for (size_t i = 0; i < grants.channel_count && auth_has_role(rules, principal, role); i++) {
            rights |= auth_grant_at(&grants, false, i).rights;
        }
    }
    const bool is_offered =
        (rights & method->right) != 0 || access_admits_app(dispatch, rules, principal, method);
    auth_release(rules);
    return is_offered;
}

void dispatch_append_all_roles(struct dispatch *dispatch, const struct principal *principal,
                               struct buf *out)
{
    if (!dispatch_has_accounts(dispatch) || principal == NULL) {
        return;
    }
    struct auth_rules *rules = auth_acquire(dispatch->options.auth);
    if ((auth_cluster_rights(rules, principal) & AUTH_USERS) != 0) {
        const char *name;
        buf_append_text(out, ",\"allRoles\":[");
        for (size_t i = 0; (name = auth_role_name(rules, i)) != NULL; i++) {
            buf_append_text(out, i == 0 ? "" : ",");
            json_append_string(out, bytes_of_text(name));
        }
        buf_append_text(out, "],\"roleGrants\":{");
        struct auth_grants grants;
        for (size_t i = 0; auth_get_grants(rules, i, &grants); i++) {
            buf_append_text(out, i == 0 ? "" : ",");
            json_append_string(out, bytes_of_text(auth_role_name(rules, i)));
            buf_append_byte(out, ':');
            append_role(out, &grants);
        }
        buf_append_byte(out, '}');
    }
    auth_release(rules);
}

bool grants_are_powerful(const struct auth_rules *rules, uint64_t role_bits)
{
    return (role_bits & (auth_roles_with(rules, AUTH_USERS) | auth_roles_with(rules, AUTH_BACKUP) |
                         auth_roles_with(rules, AUTH_OPERATE) |
                         auth_roles_with(rules, AUTH_PRIVATE_ACCESS))) != 0;
}
