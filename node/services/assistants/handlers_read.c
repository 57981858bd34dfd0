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

#include <sys/param.h>

#define ROOTS_MAX 50

struct reading {
    /* Not the call's, which would grow whenever a waiting call reads again. */
    struct arena arena;
    Raftogram__V1__GetAssistantThreadsResponse response;
    struct channel_info channel;
    uint64_t now_ms;
    uint64_t wait_ms; /* no status expires before */
};

static void reading_finish(struct reading *reading)
{
    arena_finish(&reading->arena);
}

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

static void fill_prompts(struct arena *arena, struct bytes list,
                         Raftogram__V1__SuggestedPrompts *out)
{
    while (list.size > 0 && out->n_prompts < ASSISTANT_PROMPTS_MAX) {
        Raftogram__V1__SuggestedPrompt *prompt = PROTO_ADD(arena, out, prompts);
        prompt->title = take_text(&list);
        prompt->message = take_text(&list);
    }
}

static int add_row(struct reading *reading, uint64_t root, struct bytes record)
{
    struct arena *arena = &reading->arena;
    struct assistant_thread thread;
    record = arena_copy(arena, record);
    if (arena->has_failed) {
        return ERR_NOMEM;
    }
    if (RECORD_DECODE(assistant_thread_record, record, &thread) != 0) {
        return ERR_CORRUPT;
    }
    Raftogram__V1__AssistantThread *row = PROTO_ADD(arena, &reading->response, threads);
    row->root_sequence = root;
    row->bot_id = root != 0 ? arena_text(arena, thread.bot_id) : reading->response.assistant_id;
    row->title = arena_text(arena, thread.title);
    const uint64_t expires_ms = thread.status_ms + ASSISTANT_STATUS_MS;
    if (thread.status.size > 0 && reading->now_ms < expires_ms) {
        reading->wait_ms = MIN(reading->wait_ms, expires_ms - reading->now_ms);
        Raftogram__V1__AssistantStatus *status = PROTO_SET(arena, row, status);
        status->text = take_text(&thread.status);
        while (thread.status.size > 0 && status->n_loading_messages < ASSISTANT_LOADING_MAX) {
            PROTO_ADD_VALUE(arena, status, loading_messages, take_text(&thread.status));
        }
    }
    if (thread.prompts.size > 0) {
        Raftogram__V1__SuggestedPrompts *suggested = PROTO_SET(arena, row, suggested);
        suggested->title = take_text(&thread.prompts);
        fill_prompts(arena, thread.prompts, suggested);
    }
    reading->response.version = checksum64_seed(
        reading->response.version + 2 * root + (row->status != NULL), record.data, record.size);
    return 0;
}

static int read_rows(struct work *work, struct reading *reading)
{
    const Raftogram__V1__GetAssistantThreadsRequest *request = (const void *)work->call->request;
    const struct principal *caller = work->call->caller.principal;
    const struct channel_info *channel = &reading->channel;
    const uint64_t life = channel_info_life(channel);
    Raftogram__V1__GetAssistantThreadsResponse *response = &reading->response;
    struct arena *arena = &reading->arena;
    SCOPED(buf) assistant_id = {}, defaults = {};
    int rc = assistants_find(work->dispatch->chat, channel,
                             bytes_of_text(caller != NULL ? caller->subject : ""), &assistant_id,
                             &defaults);
    if (rc == 0) {
        response->assistant_id = arena_text(arena, buf_bytes(&assistant_id));
        fill_prompts(arena, arena_copy(arena, buf_bytes(&defaults)),
                     PROTO_SET(arena, response, suggested));
    }
    response->version = checksum64_seed(rc == 0, defaults.data, defaults.size);
    rc = rc == ERR_NOT_FOUND ? 0 : rc;
    for (size_t i = 0; rc == 0 && i < request->n_root_sequences; i++) {
        const uint64_t root = request->root_sequences[i];
        SCOPED(buf) record = {};
        if (root == 0 || (root >= channel->first_sequence && root <= channel->last_sequence)) {
            rc = chat_read_record(work->dispatch->chat,
                                  root != 0
                                      ? RECORD_KEY(assistant_thread_record, life, root)
                                      : RECORD_KEY(assistant_channel_record, life, channel->member),
                                  &record);
        }
        rc = rc == 0 && record.size > 0 ? add_row(reading, root, buf_bytes(&record)) : rc;
    }
    return rc == 0 && arena->has_failed ? ERR_NOMEM : rc;
}

static void get_threads(struct work *work)
{
    const Raftogram__V1__GetAssistantThreadsRequest *request = (const void *)work->call->request;
    SCOPED(reading) reading = {.now_ms = (uint64_t)cluster_time_ms(), .wait_ms = request->wait_ms};
    raftogram__v1__get_assistant_threads_response__init(&reading.response);
    if (!work_find_channel(work, request->channel_id, &reading.channel)) {
        return;
    }
    const int rc = read_rows(work, &reading);
    if (rc != 0) {
        work_finish_with_error(work, rc);
        return;
    }
    /* A change may have followed the caller's removal from the channel. */
    const bool is_done =
        reading.response.version != request->after_version
            ? work_find_channel(work, request->channel_id, &reading.channel)
            : !work_wait(work, assistants_topic(channel_info_life(&reading.channel)),
                         (uint32_t)reading.wait_ms);
    if (is_done) {
        dispatch_finish_work(work, &reading.response.base);
    }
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
