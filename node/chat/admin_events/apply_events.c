/* Describes admin events. The words of `detail` are stored, so a change needs a new format. */
#include "chat/admin_events/apply_events.h"

#include "base/errors.h"
#include "chat/accounts/account_command.h"
#include "chat/accounts/apply_leavers.h"
#include "chat/accounts/shares.h"
#include "chat/attention/attention.h"
#include "chat/channels/conversation.h"
#include "chat/end_users/apply_end_users.h"
#include "chat/files/file.h"
#include "chat/groups/group.h"
#include "chat/holds/apply_coverage.h"
#include "chat/retention/retention.h"

#include <inttypes.h>

/* Frees `detail`. */
static void store(struct record_access *records, const struct command *command,
                  struct admin_event event, struct buf *detail)
{
    struct record_access own = {.chat = records->chat,
                                .now_ms = (uint64_t)command->timestamp_ms,
                                .rc = buf_failed(detail) ? ERR_NOMEM : records->rc};
    event.detail = bytes_is_utf8(buf_bytes(detail)) ? buf_bytes(detail) : (struct bytes){0};
    records_add_admin_event(&own, &event);
    records_fail(records, records_finish(&own));
    buf_finish(detail);
}

static bool find_call(const struct record_access *records, const struct command *command,
                      struct admin_event *out)
{
    return events_have_details(records) && admin_event_decode(command->event, out) == 0 &&
           out->is_conditional;
}

static void append_roles(bool is_guest, struct bytes roles, struct buf *out)
{
    const char *separator = "";
    buf_append_text(out, is_guest ? "guest roles=" : "roles=");
    for (struct bytes role; account_list_next(&roles, &role); separator = ",") {
        buf_append_text(out, separator);
        buf_append(out, role.data, role.size);
    }
}

/* ---- before the command; each describe function returns whether the call is an event ---- */

static bool describe_revocation(struct record_access *records, const struct account_change *change,
                                struct admin_event *event, struct buf *detail)
{
    struct account_token token;
    if (!records_get_token(records, change->proof.data, &token) || token.kind == ACCOUNT_SESSION) {
        return !event->is_conditional;
    }
    if (event->is_conditional) {
        event->target = token.owner;
    }
    buf_append_text(detail, token.kind == ACCOUNT_INVITE ? "invite" : "");
    return true;
}

static bool describe_account(struct record_access *records, const struct account_change *change,
                             struct admin_event *event, struct buf *detail)
{
    const bool is_guest = change->is_of_guests && (change->options & ACCOUNT_WITH_GUEST) != 0;
    struct account_token token;
    struct account account;
    if (event->is_conditional && change->token.size > 0 &&
        records_get_token(records, change->token.data, &token)) {
        return false; /* the command is repeated */
    }
    switch (change->operation) {
    case ACCOUNT_SET_ROLES:
        append_roles(false, change->roles, detail);
        return true;
    case ACCOUNT_SET_DISABLED:
        buf_append_text(detail, leavers_describe(records, change->user_id,
                                                 (change->options & ACCOUNT_WITH_DISABLED) != 0));
        return true;
    case ACCOUNT_SET_GUEST:
        buf_append_text(detail, is_guest ? "guest" : "member");
        return true;
    case ACCOUNT_CREATE_INVITE:
        if (change->user_id.size == 0) {
            append_roles(is_guest, change->roles, detail);
        } else if (records_get_account(records, change->user_id, &account)) {
            buf_append_text(detail,
                            (account.flags & ACCOUNT_IS_UNCLAIMED) != 0 ? "claim" : "reset");
        }
        return true;
    case ACCOUNT_CREATE_TOKEN:
        return true;
    case ACCOUNT_REVOKE:
        return describe_revocation(records, change, event, detail);
    default:
        return !event->is_conditional;
    }
}

/* An id with neither files nor an account may be any text, such as an address. */
static bool describe_deletion(struct record_access *records, const struct share_change *change,
                              struct admin_event *event)
{
    struct file file;
    struct account account;
    const bool has_files = change->ids.size > 0 &&
                           RECORDS_FIND(records, &file, file_record, change->ids.data) &&
                           file.state != FILE_DISCARDED;
    event->may_repeat = !has_files;
    return has_files || records_get_account(records, change->user_id, &account);
}

static bool describe(struct record_access *records, const struct command *command,
                     struct admin_event *event, struct buf *detail)
{
    struct account_change account;
    struct share_change shares;
    struct group_change group;
    const bool is_of_account = command->kind == COMMAND_ACCOUNT ||
                               command->kind == COMMAND_ACCOUNT_EXTENDED ||
                               command->kind == COMMAND_GUEST;
    if (is_of_account && command_read_account(command, &account) == 0) {
        return describe_account(records, &account, event, detail);
    }
    if (command->kind == COMMAND_SHARES && share_change_decode(command->value, &shares) == 0) {
        return describe_deletion(records, &shares, event);
    }
    if (command->kind == COMMAND_HOLD && holds_keep_evidence(records->chat)) {
        return false; /* see holds_note_event() */
    }
    struct retention_change retention;
    if (command->kind == COMMAND_RETENTION &&
        retention_change_decode(command->value, &retention) == 0) {
        retention_change_describe(&retention, detail);
    }
    if (command->kind == COMMAND_ATTEND && command->operation == ATTENTION_ARCHIVE) {
        buf_append_text(detail, command->setting != 0 ? "archived" : "unarchived");
    }
    if (command->kind == COMMAND_GROUP && group_change_decode(command->value, &group) == 0 &&
        group.operation == GROUP_SET) {
        const bool is_new =
            records_get(records, RECORD_KEY(group_record, group.group_id)).size == 0;
        buf_append_text(detail, is_new ? "created" : "changed");
    }
    return !event->is_conditional;
}

void events_note_command(struct record_access *records, const struct command *command,
                         struct admin_event event)
{
    struct buf detail = {0};
    if (events_have_details(records) ? describe(records, command, &event, &detail)
                                     : !event.is_conditional) {
        store(records, command, event, &detail);
    } else {
        buf_finish(&detail);
    }
}

/* ---- during the command ---- */

void events_note_new_account(struct record_access *records, const struct command *command,
                             const struct account *account)
{
    /* Who registers or signs on is no caller yet, so their command carries no event. */
    const bool is_sign_on = (account->flags & ACCOUNT_IS_EXTERNAL) != 0;
    const bool is_own = command->event.size == 0 && (is_sign_on || account->password.size > 0);
    struct admin_event event = {.actor_id = account->id,
                                .is_indirect = is_sign_on,
                                .method = bytes_of_text(is_sign_on ? "SignOn" : "Register")};
    if (is_own ? events_have_details(records) : find_call(records, command, &event)) {
        struct buf detail = {0};
        buf_append_text(&detail, is_sign_on ? "created " : "");
        append_roles(account_is_guest(account), account->roles, &detail);
        event.target = account->id;
        event.is_permanent = 1; /* one for each account, so a large import evicts nothing */
        store(records, command, event, &detail);
    }
}

void events_note_change(struct record_access *records, const struct command *command,
                        struct bytes target, const char *detail, bool is_frequent)
{
    struct admin_event event;
    if (find_call(records, command, &event)) {
        struct buf text = {0};
        buf_append_text(&text, detail);
        event.target = target;
        event.may_repeat = is_frequent;
        event.list = is_frequent ? EVENTS_OF_MEMBERS : event.list;
        store(records, command, event, &text);
    }
}

void events_note_membership(struct record_access *records, const struct command *command,
                            struct bytes stored_id, struct bytes user_id, uint64_t *count)
{
    struct admin_event event;
    struct account account;
    if (!find_call(records, command, &event) || records_is_end_user(records, user_id)) {
        return;
    }
    const bool is_added_by_admin =
        command->kind == COMMAND_ADD_MEMBERS && event.list == EVENTS_OF_ADMINS &&
        records->chat->applier.working.command_format >= COMMAND_SAFE_FORMAT;
    if (is_added_by_admin ||
        (records_get_account(records, user_id, &account) && account_is_guest(&account))) {
        event.target = user_id;
        event.channel_id = conversation_plain_id(stored_id);
        event.position = (*count)++;
        store(records, command, event, &(struct buf){0});
    }
}

/* 0 is no limit. */
static void append_if_lower(const char *name, uint64_t before, uint64_t after, struct buf *out)
{
    if (after != 0 && (before == 0 || after < before)) {
        buf_printf(out, "%s%s=%" PRIu64, out->size > 0 ? " " : "", name, after);
    }
}

int events_note_retention(struct chat *chat, const struct command *command,
                          const struct store_retention *before)
{
    const struct store_retention *after = &command->retention;
    struct record_access records = {.chat = chat};
    struct admin_event event;
    struct buf detail = {0};
    if (!find_call(&records, command, &event)) {
        return 0;
    }
    append_if_lower("maxMessages", before->max_messages, after->max_messages, &detail);
    append_if_lower("maxBytes", before->max_bytes, after->max_bytes, &detail);
    append_if_lower("maxAgeMs", before->max_age_ms, after->max_age_ms, &detail);
    append_if_lower("expireNewest", before->expire_newest,
                    after->max_age_ms != 0 ? after->expire_newest : 0, &detail);
    if (detail.size > 0 || buf_failed(&detail)) {
        store(&records, command, event, &detail);
    }
    return records_finish(&records);
}
