/* SetCommands and ListCommands. */
#include "base/hex.h"
#include "base/random.h"
#include "base/unconst.h"
#include "chat/apps/app.h"
#include "chat/apps/reserved.h"
#include "chat/records/record_queries.h"
#include "dispatch/login/account_fields.h"
#include "services/apps/apps.h"
#include "services/apps/listing.h"

#include <stdlib.h>
#include <string.h>

static int compare_names(const void *a, const void *b)
{
    return strcmp((*(const Raftogram__V1__Command *const *)a)->name,
                  (*(const Raftogram__V1__Command *const *)b)->name);
}

/* ---- SetCommands. It is not repeated: a second one could undo what came in between ---- */

static_assert(APP_COMMAND_TEXT_BYTES_MAX == AUTH_SUBJECT_BYTES_MAX, "is_line() relies on it");

static bool is_line(const char *text)
{
    return text[0] == '\0' || auth_is_subject(bytes_of_text(text));
}

/* Returns NULL, or one line that says why the request is refused. */
static const char *list_commands(const Raftogram__V1__SetCommandsRequest *request, struct buf *out)
{
    const Raftogram__V1__Command *sorted[APP_COMMANDS_MAX];
    if (request->n_commands > APP_COMMANDS_MAX) {
        return "a bot has at most 50 commands";
    }
    for (size_t i = 0; i < request->n_commands; i++) {
        sorted[i] = request->commands[i];
        if (!app_is_command_name(bytes_of_text(sorted[i]->name))) {
            return "commands: a name must be 1 to 32 lower-case letters, digits, - and _, start "
                   "with a letter or a digit, and have no slash";
        }
        if (!is_line(sorted[i]->hint) || !is_line(sorted[i]->description)) {
            return "commands: a hint and a description must be at most 256 bytes each, without "
                   "control characters";
        }
    }
    qsort((void *)sorted, request->n_commands, sizeof(const void *), compare_names);
    for (size_t i = 0; i < request->n_commands; i++) {
        if (i > 0 && strcmp(sorted[i - 1]->name, sorted[i]->name) == 0) {
            return "commands: two have the same name";
        }
        account_list_add(out, bytes_of_text(sorted[i]->name));
        account_list_add(out, bytes_of_text(sorted[i]->hint));
        account_list_add(out, bytes_of_text(sorted[i]->description));
    }
    return out->size > APP_COMMANDS_BYTES_MAX
               ? "commands: the names, hints and descriptions must be at most 8 KiB together"
               : NULL;
}

static void refuse_taken(struct work *work, const char *name, const char *holder)
{
    struct dispatch_status *status = &work->call->status;
    dispatch_status_of_refusal(COMMAND_COMMAND_TAKEN, status);
    dispatch_status_set(status, status->code, status->reason,
                        "the command /%s belongs to %s: choose another name", name, holder);
    dispatch_finish_work(work, NULL);
}

static void set_start(struct work *work)
{
    const Raftogram__V1__SetCommandsRequest *request = (const void *)work->call->request;
    for (size_t i = 0; i < request->n_commands; i++) {
        if (app_is_reserved_command(request->commands[i]->name)) {
            refuse_taken(work, request->commands[i]->name, "the web UI");
            return;
        }
    }
    work_submit(work);
}

static bool prepare_change(struct work *work, const struct app_change *change)
{
    SCOPED(buf) value = {};
    app_change_encode(change, &value);
    work->command.failed |= buf_failed(&value);
    work->start = set_start;
    return work_prepare_command(
        work, &(struct command){.kind = COMMAND_APPS, .value = buf_bytes(&value)});
}

#define UNUSED_ID_BYTES 16

/* With it, a command passes through every check of a write, and apply then refuses it. */
static struct bytes unused_id(char text[2 * UNUSED_ID_BYTES + 1])
{
    uint8_t unique[UNUSED_ID_BYTES];
    random_bytes(unique, sizeof(unique));
    (void)hex_write(unique, sizeof(unique), text);
    text[0] = 'x'; /* an id begins with a letter */
    return bytes_of_text(text);
}

static bool set_prepare(struct work *work)
{
    const Raftogram__V1__SetCommandsRequest *request = (const void *)work->call->request;
    if (!accounts_check_enabled(work)) {
        return false;
    }
    const struct dispatch_caller *caller = &work->call->caller;
    const struct bytes subject = bytes_of_text(caller->principal->subject);
    char nobody[2 * UNUSED_ID_BYTES + 1] = "";
    const struct bytes bot_id = request->validate_only       ? unused_id(nobody)
                                : request->bot_id[0] != '\0' ? bytes_of_text(request->bot_id)
                                                             : subject;
    if (!account_is_id(bot_id)) {
        return work_refuse_field(work, "INVALID_FIELD", "bot_id must be the id of a bot");
    }
    work->further_right = bytes_equal(bot_id, subject) ? 0 : AUTH_USERS;
    SCOPED(buf) commands = {};
    const char *fault = list_commands(request, &commands);
    const struct app_change change = {
        .bot_id = bot_id,
        .is_by_admin = work->further_right != 0 ||
                       access_is_granted(work->dispatch, caller, AUTH_USERS, (struct bytes){0}),
        .commands = buf_bytes(&commands),
    };
    work->command.failed |= buf_failed(&commands);
    return fault == NULL ? prepare_change(work, &change)
                         : work_refuse_field(work, "INVALID_FIELD", fault);
}

static bool is_full(struct chat *chat)
{
    const struct record_key prefix = RECORD_PREFIX(app_record);
    struct record_key key = {0};
    SCOPED(buf) record = {};
    size_t count = 0;
    while (count < APPS_MAX && chat_next_record(chat, &prefix, &key, &record) == 0) {
        count++;
    }
    return count == APPS_MAX;
}

/* An admin can try commands out before creating their bot. No list has the disabled apps. */
static void end_trial(struct reader_job *job, struct reader *reader)
{
    struct work *work = CONTAINER_OF(job, struct work, job);
    const Raftogram__V1__SetCommandsRequest *request = (const void *)work->call->request;
    struct chat *chat = work->dispatch->chat;
    SCOPED(buf) holder = {};
    size_t at = 0;
    while (at < request->n_commands &&
           chat_find_command(chat, bytes_of_text(request->commands[at]->name), &holder) != 0) {
        at++;
    }
    if (at < request->n_commands) {
        refuse_taken(work, request->commands[at]->name, buf_text(&holder));
    } else if (is_full(chat)) {
        (void)work_refuse(work, COMMAND_TOO_MANY_APPS);
    } else {
        Raftogram__V1__SetCommandsResponse response = RAFTOGRAM__V1__SET_COMMANDS_RESPONSE__INIT;
        dispatch_finish_work(work, &response.base);
    }
}

static bool is_trial(const struct work *work)
{
    const Raftogram__V1__SetCommandsRequest *request = (const void *)work->call->request;
    return work->request.outcome == NODE_OK &&
           work->request.result.outcome == COMMAND_USER_NOT_FOUND && request->validate_only;
}

static void set_applied(struct work *work)
{
    struct bytes items = work->request.result.items;
    struct bytes name;
    struct bytes holder;
    if (work->request.outcome == NODE_OK && work->request.result.outcome == COMMAND_COMMAND_TAKEN &&
        account_list_next(&items, &name) && account_list_next(&items, &holder)) {
        refuse_taken(work, name.data, holder.data);
    } else if (is_trial(work)) {
        work_post(work, end_trial);
    } else {
        work_respond_empty(work);
    }
}

static bool set_event(const struct command *command, struct admin_event *out)
{
    struct app_change change;
    if (command->kind != COMMAND_APPS || app_change_decode(command->value, &change) != 0) {
        return false;
    }
    out->target = change.bot_id;
    return true;
}

/* Whether the bot is an app is for apply to decide. */
enum node_outcome apps_check_change(const struct leader_check *leader,
                                    const struct command *command)
{
    struct app_change change;
    return auth_accounts_of(leader->rules)->is_enabled &&
                   app_change_decode(command->value, &change) == 0 &&
                   (change.is_by_admin != 0 ? leader_check_has_rights(leader, AUTH_USERS)
                                            : leader_check_is_caller(leader, change.bot_id))
               ? NODE_OK
               : NODE_FORBIDDEN;
}

/* ---- ListCommands ---- */

static void respond_list(struct work *work, const struct app_listing *listing)
{
    const Raftogram__V1__ListCommandsRequest *request = (const void *)work->call->request;
    Raftogram__V1__ListCommandsResponse response = RAFTOGRAM__V1__LIST_COMMANDS_RESPONSE__INIT;
    if (request->with_apps) {
        Raftogram__V1__AppList *apps = PROTO_SET(&work->arena, &response, apps);
        apps->n_bot_ids = listing->visible_count;
        apps->bot_ids = (char **)unconst((const void *)listing->ids);
    }
    for (size_t i = 0; i < listing->usable_count; i++) {
        struct bytes list = CONTAINER_OF(listing->ids[i], struct listed_app, id)->app.commands;
        for (struct app_command command; app_command_next(&list, &command);) {
            Raftogram__V1__Command *row = PROTO_ADD(&work->arena, &response, commands);
            row->name = unconst(command.name.data);
            row->hint = unconst(command.hint.data);
            row->description = unconst(command.description.data);
            row->bot_id = listing->ids[i];
        }
    }
    if (response.n_commands > 0) {
        qsort((void *)response.commands, response.n_commands, sizeof(void *), compare_names);
    }
    dispatch_finish_work(work, &response.base);
}

static void list_read(struct work *work)
{
    app_listing_load(work, respond_list);
}

const struct method_row apps_command_methods[] = {
    METHOD(SET_COMMANDS, "SetCommands", AUTH_USERS,
           METHOD_WRITES | METHOD_AUDITED | METHOD_FOR_APPS, set_prepare, set_applied,
           .request_size = DISPATCH_REQUEST_LARGE, .event = set_event,
           .activity = "Setting up a bot"),
    METHOD(LIST_COMMANDS, "ListCommands", ANY_CALLER, 0, accounts_prepare_read,
           work_finish_with_outcome, list_read),
    {0},
};
