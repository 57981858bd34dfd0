/* Fields, commands and refusals of the provider's requests. */
#include "services/provisioning/requests.h"

#include "base/text.h"
#include "dispatch/login/account_fields.h"

#include <string.h>

bool provisioning_take_fields(struct work *work, char *const *names, size_t count,
                              const char *const *known, uint64_t *out)
{
    *out = 0;
    for (size_t i = 0; i < count; i++) {
        size_t at = 0;
        while (known[at] != NULL && strcmp(known[at], names[i]) != 0) {
            at++;
        }
        if (known[at] == NULL) {
            return work_refuse_field(work, "INVALID_FIELD",
                                     "fields: each must be the JSON name of a field that this "
                                     "method takes");
        }
        *out |= UINT64_C(1) << at;
    }
    return true;
}

static bool has_control(struct bytes text)
{
    for (size_t size; (size = bytes_utf8_character(text)) > 0;
         text = (struct bytes){(const char *)text.data + size, text.size - size}) {
        if (text_is_control(text_code_point((struct bytes){text.data, size}))) {
            return true;
        }
    }
    return text.size > 0;
}

bool provisioning_check_text(struct work *work, const char *name, struct bytes text,
                             size_t size_max)
{
    return (text.size <= size_max && !has_control(text)) ||
           work_fail(work, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD",
                     "%s: at most %zu bytes, without control characters", name, size_max);
}

bool provisioning_check_page(struct work *work, uint32_t limit)
{
    return accounts_prepare_read(work) &&
           (limit <= PAGE_LIMIT_MAX ||
            work_refuse_field(work, "INVALID_FIELD", "limit must be at most 1000"));
}

bool provisioning_encode(struct work *work, struct provision_change change)
{
    SCOPED(buf) reserved = {}, roles = {}, admin_roles = {}, value = {};
    struct auth_rules *rules = auth_acquire(work->dispatch->options.auth);
    if (change.is_new != 0) {
        accounts_list_reserved(rules, change.id, &reserved);
    }
    if (change.operation != PROVISION_GROUP) {
        accounts_list_roles(rules, change.is_new != 0 ? auth_newcomer_roles(rules) : 0, &roles);
        accounts_list_roles(rules, auth_roles_with(rules, AUTH_USERS), &admin_roles);
    }
    auth_release(rules);
    change.reserved = buf_bytes(&reserved);
    change.roles = buf_bytes(&roles);
    change.admin_roles = buf_bytes(&admin_roles);
    provision_change_encode(&change, &value);
    struct command command = {.kind = COMMAND_PROVISION, .value = buf_bytes(&value)};
    work_name_sender(work, &command);
    command_encode(&command, &work->command);
    work->command.failed |= buf_failed(&reserved) || buf_failed(&roles) ||
                            buf_failed(&admin_roles) || buf_failed(&value);
    return work_prepare_encoded(work);
}

bool provisioning_refuse(struct work *work)
{
    const struct command_result *result = &work->request.result;
    struct dispatch_status *status = &work->call->status;
    if (work->request.outcome != NODE_OK || result->outcome == COMMAND_OK ||
        !account_is_id(result->items)) {
        return work_refuse_result(work);
    }
    const int size = (int)result->items.size;
    const char *id = result->items.data;
    struct dispatch_status plain = {0};
    dispatch_status_of_refusal(result->outcome, &plain);
    if (result->outcome == COMMAND_USER_NOT_FOUND) {
        dispatch_status_set(status, plain.code, plain.reason, "members: there is no user %.*s",
                            size, id);
    } else if (result->outcome == COMMAND_EXTERNAL_ID_TAKEN) {
        dispatch_status_set(status, plain.code, "ATTRIBUTE_TAKEN",
                            "externalId: another account has it: %.*s", size, id);
    } else {
        dispatch_status_set(status, plain.code, plain.reason, "%s: %.*s", plain.message, size, id);
    }
    dispatch_finish_work(work, NULL);
    return true;
}

bool provisioning_find_event(const struct command *command, enum provision_operation operation,
                             struct admin_event *out)
{
    struct provision_change change;
    return command->kind == COMMAND_PROVISION &&
           provision_change_decode(command->value, &change) == 0 && change.operation == operation &&
           admin_event_defer(out);
}
