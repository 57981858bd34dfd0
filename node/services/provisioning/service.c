/* The methods of the service `provisioning`, the leader's check, and the refusals. */
#include "chat/provisioning/provisioning.h"
#include "dispatch/command_rows.h"
#include "services/provisioning/status.h"

extern const struct method_row provisioned_user_methods[];
extern const struct method_row provisioned_group_methods[];
extern const struct method_row provisioning_status_methods[];

static enum node_outcome check(const struct leader_check *leader, const struct command *command)
{
    return auth_accounts_of(leader->rules)->is_enabled &&
                   leader_check_has_rights(leader, AUTH_USERS)
               ? NODE_OK
               : NODE_FORBIDDEN;
}

static const struct command_rule rules[] = {
    {COMMAND_PROVISION, .check = check, .is_of_accounts = true},
    {0},
};

/* provisioning_refuse() names who has the attribute. */
static const struct refusal_row refusals[] = {
    {COMMAND_USER_NAME_TAKEN, DISPATCH_ALREADY_EXISTS, "ATTRIBUTE_TAKEN",
     "userName: another account has it"},
    {COMMAND_ADDRESS_TAKEN, DISPATCH_ALREADY_EXISTS, "ATTRIBUTE_TAKEN",
     "emails: the address is that of another member, a guest or a leaver"},
    {COMMAND_GROUP_NAME_TAKEN, DISPATCH_ALREADY_EXISTS, "ATTRIBUTE_TAKEN",
     "displayName: another group has it"},
    {COMMAND_EXTERNAL_ID_FIXED, DISPATCH_FAILED_PRECONDITION, "EXTERNAL_ID_FIXED",
     "externalId: that of a disabled account cannot change: delete this user, and create a new "
     "one"},
    {COMMAND_DISABLED_BY_ADMIN, DISPATCH_FAILED_PRECONDITION, "DISABLED_BY_ADMIN",
     "active: the provider has not disabled this account, so only an admin can enable it"},
    {COMMAND_TOKEN_CREATOR, DISPATCH_FAILED_PRECONDITION, "TOKEN_CREATOR",
     "active: this person has created the provider's token, which would stop working: another "
     "admin must first adopt or replace it"},
    {COMMAND_NOT_CONNECTED, DISPATCH_UNAUTHENTICATED, "NOT_LINKED",
     "your account has a password or another login: log in with that and connect single sign-on "
     "in your settings, or ask an admin to link it"},
    {COMMAND_NOT_MATCHED, DISPATCH_UNAUTHENTICATED, "NOT_LINKED",
     "an account is prepared for your address, but the provider does not prove that it is yours: "
     "ask an admin to link it, or to have the provider send the claim sub or oid as externalId"},
    {0},
};

const struct service provisioning_service = {
    .methods = {provisioned_user_methods, provisioned_group_methods, provisioning_status_methods},
    .rules = rules,
    .refusals = refusals,
    .state_size = sizeof(struct provisioning_status),
    .start = provisioning_status_start,
    .finish = provisioning_status_finish,
};
