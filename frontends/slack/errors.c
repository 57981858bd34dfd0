/* Slack's names for our errors. A method's row may have names of its own. */
#include "slack/call.h"

static const struct slack_error errors[] = {
    {"CANNOT_READ", "cant_invite"},
    {"CHANNEL_ARCHIVED", "is_archived"},
    {"CHANNEL_DELETED", "channel_not_found"},
    {"CHANNEL_ID_RESERVED", "name_taken"},
    {"CHANNEL_IN_TRASH", "name_taken"},
    {"CHANNEL_MOVED", "channel_not_found"},
    {"CHANNEL_NOT_FOUND", "channel_not_found"},
    {"CHANNEL_RESTRICTED", "restricted_action"},
    {"CURSOR_AHEAD", "invalid_cursor"},
    {"CURSOR_TRIMMED", "invalid_cursor"},
    {"DIRECT_CHANNEL", "method_not_supported_for_channel_type"},
    {"DISK_FULL", "service_unavailable"},
    {"FILES_DISABLED", "file_uploads_disabled"},
    {"FILE_NOT_FOUND", "file_not_found"},
    {"FILE_QUOTA", "storage_limit_reached"},
    {"FILE_TOO_LARGE", "file_upload_size_restricted"},
    {"FORBIDDEN", "missing_scope"},
    {"MEMBER_DISABLED", "user_disabled"},
    {"NOT_AUTHOR", "restricted_action"},
    {"NOT_MEMBER", "not_in_channel"},
    {"NOT_PRIVATE", "method_not_supported_for_channel_type"},
    {"NOT_PUBLIC", "method_not_supported_for_channel_type"},
    {"OVERLOADED", "ratelimited"},
    {"PAYLOAD_TOO_LARGE", "msg_too_long"},
    {"RATE_LIMITED", "ratelimited"},
    {"REMOVED_FROM_CHANNEL", "channel_not_found"},
    {"TARGET_NOT_FOUND", "message_not_found"},
    {"TOKEN_EXPIRED", "token_expired"},
    {"TOKEN_MISSING", "not_authed"},
    {"TOO_MANY_ATTEMPTS", "ratelimited"},
    {"TOO_MANY_CHANNEL_MEMBERS", "too_many_users"},
    {"TOO_MANY_EDITS", "edit_window_closed"},
    {"TOO_MANY_PINS", "too_many_pins"},
    {"TOO_MANY_REACTIONS", "too_many_reactions"},
    {"USER_DISABLED", "account_inactive"},
    {"USER_NOT_FOUND", "user_not_found"},
    {0},
};

static const char *find(const struct slack_error *rows, const struct dispatch_status *status)
{
    for (; rows != NULL && rows->reason != NULL; rows++) {
        if (client_has_reason(status, rows->reason)) {
            return rows->name;
        }
    }
    return NULL;
}

static const char *name_of_code(const struct dispatch_status *status)
{
    switch (status->code) {
    case DISPATCH_INVALID_ARGUMENT:
    case DISPATCH_OUT_OF_RANGE:
        return "invalid_arguments";
    case DISPATCH_NOT_FOUND:
        return "not_found";
    case DISPATCH_ALREADY_EXISTS:
        return "name_taken";
    case DISPATCH_PERMISSION_DENIED:
        return "no_permission";
    case DISPATCH_UNAUTHENTICATED:
        return "invalid_auth";
    case DISPATCH_RESOURCE_EXHAUSTED: /* a quota: waiting does not help */
    case DISPATCH_FAILED_PRECONDITION:
        return status->is_not_leader ? "service_unavailable" : "restricted_action";
    case DISPATCH_UNAVAILABLE:
        return "service_unavailable";
    default: /* Slack documents that the call may have taken effect */
        return "internal_error";
    }
}

const char *slack_error_name(const struct slack_error *own, const struct dispatch_status *status)
{
    const char *name = find(own, status);
    if (name == NULL) {
        name = find(errors, status);
    }
    return name != NULL ? name : name_of_code(status);
}
