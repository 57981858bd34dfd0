/* GetAssistantThreads. */
#include "base/cluster_time.h"
#include "base/errors.h"
#include "base/unconst.h"
#include "chat/app_features/features.h"
#include "chat/assistants/assistant.h"
#include "chat/channels/conversation_queries.h"
#include "chat/messages/records.h"
#include "chat/records/record_queries.h"
#include "dispatch/handler.h"
#include "dispatch/login/account_status.h"
#include "dispatch/waits.h"
#include "raftogram/v1/apps.pb-c.h"
#include "services/assistants/assistants.h"

#include <stdlib.h>
#include <sys/param.h>

#define ROOTS_MAX 50

struct prompt_rows {
    Raftogram__V1__SuggestedPrompts row;
    Raftogram__V1__SuggestedPrompt items[ASSISTANT_PROMPTS_MAX];
    Raftogram__V1__SuggestedPrompt *list[ASSISTANT_PROMPTS_MAX];
};

struct thread_row {
    Raftogram__V1__AssistantThread row;
    Raftogram__V1__AssistantStatus status;
    char *loading[ASSISTANT_LOADING_MAX];
    struct prompt_rows prompts;
    struct buf value;
    struct buf texts;
};

struct reading {
    Raftogram__V1__GetAssistantThreadsResponse response;
    struct channel_info channel;
    uint64_t now_ms;
    uint64_t wait_ms; /* no status expires before */
    struct buf assistant_id;
    struct buf defaults;
    struct prompt_rows default_rows;
    Raftogram__V1__AssistantThread *list[ROOTS_MAX];
    struct thread_row rows[];
};

int assistants_find(struct chat *chat, const struct channel_info *channel, struct bytes user_id,
                    struct buf *id, struct buf *prompts)
{
    SCOPED(buf) value = {};
    SCOPED(buf) memory = {};
    struct conversation conversation = {0};
    struct app_features features = {0};
    int rc = channel->is_direct ? chat_find_conversation(chat, channel, &value) : 0;
    rc = rc == 0 ? RECORD_DECODE(conversation_record, buf_bytes(&value), &conversation) : rc;
    const struct bytes partner = assistant_partner_of(&conversation, user_id);
    if (rc == 0 && account_is_id(partner)) {
        rc = CHAT_FIND(chat, &memory, &features, app_features_record, partner);
    }
    if (features.is_assistant != 0) {
        buf_append(id, partner.data, partner.size);
        if (prompts != NULL) {
            buf_append(prompts, features.prompts.data, features.prompts.size);
        }
    }
    return rc == 0 && features.is_assistant == 0 ? ERR_NOT_FOUND : rc;
}

int assistants_find_context(struct dispatch *dispatch, const struct message *root,
                            struct channel_info *out)
{
    const struct bytes id = message_client_id(root);
    if (!assistants_is_new_chat(id) || id.size <= ASSISTANT_CONTEXT_OFFSET) {
        return ERR_NOT_FOUND;
    }
    const struct bytes context = {(const char *)id.data + ASSISTANT_CONTEXT_OFFSET,
                                  id.size - ASSISTANT_CONTEXT_OFFSET};
    struct dispatch_caller author = {0};
    struct auth_rules *rules = auth_acquire(dispatch->options.auth);
    const enum auth_result result = account_status_find_subject(
        dispatch, rules, message_author_id(root), true, (struct bytes){0}, &author.principal);
    auth_release(rules);
    if (result != AUTH_OK) {
        return result == AUTH_NO_MEMORY ? ERR_NOMEM : ERR_NOT_FOUND;
    }
    const int rc = channel_access_find_named(dispatch, &author, context, CHANNEL_READ, out);
    principal_drop(author.principal);
    return rc == ERR_ACCESS || (rc == 0 && out->is_direct) ? ERR_NOT_FOUND : rc;
}

static char *take_text(struct bytes *list)
{
    struct bytes text = bytes_of_text("");
    (void)account_list_next(list, &text);
    return unconst(text.data);
}

static Raftogram__V1__SuggestedPrompts *fill_prompts(struct prompt_rows *rows, const char *title,
                                                     struct bytes list)
{
    raftogram__v1__suggested_prompts__init(&rows->row);
    rows->row.title = unconst(title);
    rows->row.prompts = rows->list;
    for (size_t i = 0; list.size > 0 && i < ASSISTANT_PROMPTS_MAX; i++) {
        raftogram__v1__suggested_prompt__init(&rows->items[i]);
        rows->items[i].title = take_text(&list);
        rows->items[i].message = take_text(&list);
        rows->list[rows->row.n_prompts++] = &rows->items[i];
    }
    return &rows->row;
}

static int add_row(struct reading *reading, uint64_t root, struct thread_row *out)
{
    struct assistant_thread thread;
    if (RECORD_DECODE(assistant_thread_record, buf_bytes(&out->value), &thread) != 0) {
        return ERR_CORRUPT;
    }
    account_list_add(&out->texts, root != 0 ? thread.bot_id : buf_bytes(&reading->assistant_id));
    account_list_add(&out->texts, thread.title);
    struct bytes texts = buf_bytes(&out->texts);
    raftogram__v1__assistant_thread__init(&out->row);
    out->row.root_sequence = root;
    out->row.bot_id = take_text(&texts);
    out->row.title = take_text(&texts);
    const uint64_t expires_ms = thread.status_ms + ASSISTANT_STATUS_MS;
    if (thread.status.size > 0 && reading->now_ms < expires_ms) {
        reading->wait_ms = MIN(reading->wait_ms, expires_ms - reading->now_ms);
        raftogram__v1__assistant_status__init(&out->status);
        out->row.status = &out->status;
        out->status.text = take_text(&thread.status);
        out->status.loading_messages = out->loading;
        while (thread.status.size > 0 && out->status.n_loading_messages < ASSISTANT_LOADING_MAX) {
            out->loading[out->status.n_loading_messages++] = take_text(&thread.status);
        }
    }
    if (thread.prompts.size > 0) {
        const char *title = take_text(&thread.prompts);
        out->row.suggested = fill_prompts(&out->prompts, title, thread.prompts);
    }
    reading->list[reading->response.n_threads++] = &out->row;
    reading->response.version =
        checksum64_seed(reading->response.version + 2 * root + (out->row.status != NULL),
                        out->value.data, out->value.size);
    return buf_failed(&out->texts) ? ERR_NOMEM : 0;
}

static int read_rows(struct work *work, struct reading *reading)
{
    const Raftogram__V1__GetAssistantThreadsRequest *request = (const void *)work->call->request;
    const struct principal *caller = work->call->caller.principal;
    const struct channel_info *channel = &reading->channel;
    const uint64_t life = channel_info_life(channel);
    Raftogram__V1__GetAssistantThreadsResponse *response = &reading->response;
    int rc = assistants_find(work->dispatch->chat, channel,
                             bytes_of_text(caller != NULL ? caller->subject : ""),
                             &reading->assistant_id, &reading->defaults);
    if (rc == 0) {
        response->assistant_id = unconst(buf_text(&reading->assistant_id));
        response->suggested =
            fill_prompts(&reading->default_rows, "", buf_bytes(&reading->defaults));
    }
    response->version = checksum64_seed(rc == 0, reading->defaults.data, reading->defaults.size);
    rc = rc == ERR_NOT_FOUND ? 0 : rc;
    for (size_t i = 0; rc == 0 && i < request->n_root_sequences; i++) {
        const uint64_t root = request->root_sequences[i];
        struct thread_row *row = &reading->rows[i];
        if (root == 0 || (root >= channel->first_sequence && root <= channel->last_sequence)) {
            rc = chat_read_record(work->dispatch->chat,
                                  root != 0
                                      ? RECORD_KEY(assistant_thread_record, life, root)
                                      : RECORD_KEY(assistant_channel_record, life, channel->member),
                                  &row->value);
        }
        rc = rc == 0 && row->value.size > 0 ? add_row(reading, root, row) : rc;
    }
    return rc;
}

static void respond(struct work *work, struct reading *reading)
{
    const Raftogram__V1__GetAssistantThreadsRequest *request = (const void *)work->call->request;
    const int rc = read_rows(work, reading);
    if (rc != 0) {
        work_finish_with_error(work, rc);
        return;
    }
    /* A change may have followed the caller's removal from the channel. */
    const bool is_done =
        reading->response.version != request->after_version
            ? work_find_channel(work, request->channel_id, &reading->channel)
            : !work_wait(work, assistants_topic(channel_info_life(&reading->channel)),
                         (uint32_t)reading->wait_ms);
    if (is_done) {
        dispatch_finish_work(work, &reading->response.base);
    }
}

static void get_threads(struct work *work)
{
    const Raftogram__V1__GetAssistantThreadsRequest *request = (const void *)work->call->request;
    const size_t count = request->n_root_sequences;
    struct reading *reading = calloc(1, sizeof(*reading) + count * sizeof(reading->rows[0]));
    if (reading == NULL) {
        work_finish_with_error(work, ERR_NOMEM);
        return;
    }
    raftogram__v1__get_assistant_threads_response__init(&reading->response);
    reading->response.threads = reading->list;
    reading->now_ms = (uint64_t)cluster_time_ms();
    reading->wait_ms = request->wait_ms;
    if (work_find_channel(work, request->channel_id, &reading->channel)) {
        respond(work, reading);
    }
    for (size_t i = 0; i < count; i++) {
        buf_finish(&reading->rows[i].value);
        buf_finish(&reading->rows[i].texts);
    }
    buf_finish(&reading->assistant_id);
    buf_finish(&reading->defaults);
    free(reading);
}

static bool get_prepare(struct work *work)
{
    const Raftogram__V1__GetAssistantThreadsRequest *request = (const void *)work->call->request;
    const char *error = request->n_root_sequences > ROOTS_MAX
                            ? "root_sequences: at most 50"
                            : dispatch_channel_id_fault(request->channel_id);
    work->request.kind = NODE_REQUEST_READ;
    return error == NULL || work_refuse_field(work, "INVALID_FIELD", error);
}

const struct method_row assistant_read_methods[] = {
    METHOD(GET_ASSISTANT_THREADS, "GetAssistantThreads", AUTH_READ, 0, get_prepare,
           work_finish_with_outcome, get_threads, .action = CHANNEL_READ),
    {0},
};
