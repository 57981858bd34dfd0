/* StartAssistantThread and SetAssistantThread. */
#include "base/hex.h"
#include "base/random.h"
#include "base/utf8.h"
#include "chat/assistants/assistant.h"
#include "dispatch/access/sender_claims.h"
#include "raftogram/v1/apps.pb-c.h"
#include "services/assistants/assistants.h"

#include <stdio.h>
#include <string.h>

#define ROWS 8

/* It comes after the permissions, so that those answer as for a send. */
static void submit_for_account(struct work *work)
{
    const struct principal *caller = work->call->caller.principal;
    if ((caller != NULL && caller->standing.has_account) ||
        work_refuse(work, COMMAND_NOT_AN_ASSISTANT)) {
        work_submit(work);
    }
}

static bool prepare_change(struct work *work, const char *channel_id,
                           struct assistant_change change)
{
    const struct principal *caller = work->call->caller.principal;
    const char *error = change.thread.prompts.size > ASSISTANT_PROMPTS_BYTES_MAX
                            ? "suggested must be at most 16 KiB"
                            : dispatch_channel_id_fault(channel_id);
    if (error != NULL) {
        return work_refuse_field(work, "INVALID_FIELD", error);
    }
    SCOPED(buf) value = {};
    change.user_id =
        bytes_of_text(caller != NULL && caller->standing.has_account ? caller->subject : "");
    change.channel_id = bytes_of_text(channel_id);
    change.claims = claims_pack(sender_claims_on(work, change.channel_id));
    assistant_change_encode(&change, &value);
    struct command command = {.kind = COMMAND_ASSISTANT, .value = buf_bytes(&value)};
    work_name_sender(work, &command);
    command_encode(&command, &work->command);
    work->command.failed |= buf_failed(&value);
    work->expected_rows = ROWS;
    work->start = submit_for_account;
    return work_prepare_encoded(work);
}

/* ---- StartAssistantThread ---- */

static bool start_prepare(struct work *work)
{
    const Raftogram__V1__StartAssistantThreadRequest *request = (const void *)work->call->request;
    const struct bytes given = bytes_of_text(request->client_message_id);
    uint8_t unique[sizeof(uint64_t)];
    char id[COMMAND_ID_BYTES_MAX + 1] = ASSISTANT_NEW_CHAT_PREFIX;
    const struct bytes context = bytes_of_text(request->context_channel_id);
    if (context.size > COMMAND_ID_BYTES_MAX - ASSISTANT_CONTEXT_OFFSET || !bytes_is_utf8(context)) {
        return work_refuse_field(work, "INVALID_FIELD",
                                 "context_channel_id must be at most 230 bytes of UTF-8");
    }
    if (given.size > 0) {
        store_u64(unique, checksum64(given.data, given.size));
    } else {
        random_bytes(unique, sizeof(unique));
    }
    (void)hex_write(unique, sizeof(unique), id + strlen(id));
    if (context.size > 0) {
        (void)snprintf(id + strlen(id), sizeof(id) - strlen(id), ":%s",
                       request->context_channel_id);
    }
    work->request.may_repeat = true;
    return prepare_change(work, request->channel_id,
                          (struct assistant_change){.parts = ASSISTANT_START,
                                                    .client_message_id = bytes_of_text(id)});
}

static void start_applied(struct work *work)
{
    Raftogram__V1__StartAssistantThreadResponse response =
        RAFTOGRAM__V1__START_ASSISTANT_THREAD_RESPONSE__INIT;
    if (!work_refuse_result(work)) {
        response.root_sequence = work->request.result.sequence;
        dispatch_finish_work(work, &response.base);
    }
}

/* ---- SetAssistantThread ---- */

/* Apps use the person's whole question as the title, and give up if that fails. */
static struct bytes line_of(const char *text)
{
    return (struct bytes){text, utf8_fit(bytes_of_text(text), ASSISTANT_LINE_BYTES_MAX)};
}

static void list_status(const Raftogram__V1__AssistantStatus *status, struct buf *out)
{
    if (status == NULL || status->text[0] == '\0') {
        return;
    }
    account_list_add(out, line_of(status->text));
    for (size_t i = 0; i < status->n_loading_messages && i < ASSISTANT_LOADING_MAX; i++) {
        account_list_add(out, line_of(status->loading_messages[i]));
    }
}

static void list_prompts(const Raftogram__V1__SuggestedPrompts *suggested, struct buf *out)
{
    if (suggested == NULL) {
        return;
    }
    account_list_add(out, line_of(suggested->title));
    for (size_t i = 0; i < suggested->n_prompts && i < ASSISTANT_PROMPTS_MAX; i++) {
        account_list_add(out, line_of(suggested->prompts[i]->title));
        account_list_add(out, bytes_of_text(suggested->prompts[i]->message));
    }
}

static bool set_prepare(struct work *work)
{
    const Raftogram__V1__SetAssistantThreadRequest *request = (const void *)work->call->request;
    SCOPED(buf) status = {};
    SCOPED(buf) prompts = {};
    list_status(request->status, &status);
    list_prompts(request->suggested, &prompts);
    work->command.failed |= buf_failed(&status) || buf_failed(&prompts);
    const struct assistant_change change = {
        .parts = (request->status != NULL ? ASSISTANT_STATUS : 0u) |
                 (request->title[0] != '\0' ? ASSISTANT_TITLE : 0u) |
                 (request->suggested != NULL ? ASSISTANT_PROMPTS : 0u),
        .root = request->root_sequence,
        .thread = {.status = buf_bytes(&status),
                   .title = line_of(request->title),
                   .prompts = buf_bytes(&prompts)}};
    return prepare_change(work, request->channel_id, change);
}

const struct method_row assistant_write_methods[] = {
    METHOD(START_ASSISTANT_THREAD, "StartAssistantThread", AUTH_SEND, METHOD_WRITES, start_prepare,
           start_applied, .action = CHANNEL_WRITE, .activity = "Using an app"),
    METHOD(SET_ASSISTANT_THREAD, "SetAssistantThread", AUTH_SEND, METHOD_WRITES, set_prepare,
           work_respond_empty, .action = CHANNEL_WRITE),
    {0},
};
