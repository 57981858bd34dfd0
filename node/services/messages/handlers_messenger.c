/* raftogram.v1.Messenger: sending and reading messages. */
#include "base/check.h"
#include "base/errors.h"
#include "base/hex.h"
#include "chat/files/file.h"
#include "chat/messages/history.h"
#include "dispatch/access/sender_claims.h"
#include "dispatch/handler.h"
#include "dispatch/subscriptions/extras_rows.h"
#include "services/attention/attention.h"
#include "services/guests/guests.h"
#include "services/link_previews/link_previews.h"
#include "services/messages/deletions.h"
#include "services/messages/extras.h"
#include "services/messages/layouts.h"
#include "services/messages/messages.h"
#include "services/metadata/metadata.h"

#include <stdlib.h>
#include <string.h>

/* ---- SendMessage ---- */

static bool has_reaction_share(const struct work *work,
                               const Raftogram__V1__SendMessageRequest *request)
{
    const struct dispatch_caller *caller = &work->call->caller;
    return request->kind == RAFTOGRAM__V1__MESSAGE_KIND__REACTION && caller->principal != NULL &&
           !access_is_granted(work->dispatch, caller, AUTH_USERS, (struct bytes){0});
}

/* Returns the caller if it has a share of reactions, or if the author may be another person's
 * account. Only the log knows for sure. */
static struct bytes sender_of(const struct work *work,
                              const Raftogram__V1__SendMessageRequest *request)
{
    const struct principal *caller = work->call->caller.principal;
    struct bytes subject = bytes_of_text(caller != NULL ? caller->subject : "");
    bool may_be_other = caller != NULL &&
                        account_is_other(bytes_of_text(request->author_id), subject) &&
                        dispatch_has_accounts(work->dispatch);
    return may_be_other || has_reaction_share(work, request) ? subject : (struct bytes){0};
}

static struct command command_of_message(const struct work *work,
                                         const Raftogram__V1__SendMessageRequest *request)
{
    unsigned kind = (unsigned)request->kind;
    return (struct command){
        .kind = COMMAND_SEND_MESSAGE,
        .channel_id = bytes_of_text(request->channel_id),
        .author_id = bytes_of_text(request->author_id),
        .client_message_id = bytes_of_text(request->client_message_id),
        .payload = {request->payload.data, request->payload.len},
        .message_kind = kind > UINT8_MAX ? UINT8_MAX : (uint8_t)kind,
        .target_sequence = request->target_sequence,
        .replaced_sequence = request->replaced_sequence,
        .erases_earlier = request->erases_earlier != 0,
        .is_id_of_author = access_is_on(work->dispatch),
        .thread = !request->in_thread        ? THREAD_NONE
                  : request->also_in_channel ? THREAD_AND_CHANNEL
                                             : THREAD_ONLY,
    };
}

struct file_ids {
    uint8_t list[MESSAGE_FILES_MAX][FILE_ID_BYTES];
};

struct encoded_parts {
    struct buf extras;
    struct buf metadata;
    struct buf cards;
};

static void encoded_parts_finish(struct encoded_parts *parts)
{
    buf_finish(&parts->extras);
    buf_finish(&parts->metadata);
    buf_finish(&parts->cards);
}

/* Checks the message, and adds its files and other parts as views of `ids` and `parts`. False: the
 * call has been ended. */
static bool complete_message(struct work *work, const Raftogram__V1__SendMessageRequest *request,
                             struct file_ids *ids, struct encoded_parts *parts,
                             struct command *command)
{
    if (request->n_file_ids > MESSAGE_FILES_MAX) {
        return work_refuse_field(work, "INVALID_FIELD", "a message has at most 10 file_ids");
    }
    command->file_ids = (struct bytes){ids->list, request->n_file_ids * FILE_ID_BYTES};
    if (request->n_metadata > 0) {
        if (!metadata_prepare(work, &request->base, &parts->metadata)) {
            return false;
        }
        command->metadata = buf_bytes(&parts->metadata);
    }
    if (request->n_link_previews > 0) {
        const struct given_cards given = {request->link_previews, request->n_link_previews,
                                          command->payload, bytes_of_text(request->layout)};
        if (!given_cards_prepare(work, &given, &parts->cards)) {
            return false;
        }
        command->link_previews = buf_bytes(&parts->cards);
    }
    if ((extras_are_given(request) && !extras_prepare(work, request, &parts->extras, command)) ||
        !work_refuse_command(work, command)) {
        return false;
    }
    if (request->n_file_ids == 0) {
        return true;
    }
    if (!dispatch_may_have_files(work->dispatch)) {
        return work_refuse(work, COMMAND_FILES_DISABLED);
    }
    /* Apply refuses an id that no file has, after it has looked for the client_message_id. */
    for (size_t i = 0; i < request->n_file_ids; i++) {
        if (!hex_read(request->file_ids[i], FILE_ID_BYTES, ids->list[i])) {
            memset(ids->list[i], 0, FILE_ID_BYTES);
        }
    }
    work_name_sender(work, command);
    return true;
}

/* Adds the message's entry. False: the call has been ended. */
static bool add_mentions(struct work *work, const Raftogram__V1__SendMessageRequest *request,
                         struct attention_mentions *mentions)
{
    bool has_accounts =
        work->call->caller.principal != NULL && dispatch_has_accounts(work->dispatch);
    const char *fault = attention_add_mentions(request, has_accounts, work->call, mentions);
    if (fault != NULL) {
        return work_refuse_field(work, "INVALID_FIELD", fault);
    }
    if (buf_failed(&mentions->list)) {
        work_finish_with_error(work, ERR_NOMEM);
        return false;
    }
    if (mentions->naming_count > 0) {
        contacts_expect_search(work);
    }
    return true;
}

bool messages_prepare_send(struct work *work, const Raftogram__V1__SendMessageRequest *request,
                           bool (*prepare)(struct work *work, const struct command *message))
{
    struct command command = command_of_message(work, request);
    struct attention_mentions mentions = {0};
    struct file_ids ids;
    SCOPED(encoded_parts) parts = {};
    command.sender_id = sender_of(work, request);
    command.has_reaction_share = has_reaction_share(work, request);
    work->request.may_repeat = request->client_message_id[0] != '\0';
    bool is_fine = complete_message(work, request, &ids, &parts, &command) &&
                   ((work->call->caller.principal == NULL && request->target_sequence == 0 &&
                     request->mentioned == NULL && !request->also_in_channel) ||
                    add_mentions(work, request, &mentions));
    command.mentions = mentions.is_needed ? buf_bytes(&mentions.list) : (struct bytes){0};
    if (is_fine) {
        work->expected_rows = 1 + attention_expect_rows(work->dispatch->chat, &mentions) +
                              (uint32_t)deletions_count_edits(work, request) +
                              given_cards_expect_rows(request);
        is_fine = prepare(work, &command);
    }
    buf_finish(&mentions.list);
    return is_fine;
}

static bool prepare_message(struct work *work)
{
    return messages_prepare_send(work, (const void *)work->call->request, work_prepare_command);
}

static bool send_message_prepare(struct work *work)
{
    return layouts_prepare(work, prepare_message);
}

static void send_message_applied(struct work *work)
{
    if (work_refuse_result(work)) {
        return;
    }
    Raftogram__V1__SendMessageResponse response = RAFTOGRAM__V1__SEND_MESSAGE_RESPONSE__INIT;
    response.sequence = work->request.result.sequence;
    response.deduplicated = work->request.result.deduplicated;
    dispatch_finish_work(work, &response.base);
}

/* ---- SendMessages ---- */

static bool refuse_batch_size(struct work *work, size_t count, size_t bytes)
{
    if (count == 0) {
        return !work_refuse_field(work, "INVALID_FIELD", "messages is empty");
    }
    if (count <= COMMAND_MESSAGES_MAX && bytes <= DISPATCH_BATCH_BYTES_MAX) {
        return false;
    }
    dispatch_status_set(&work->call->status, DISPATCH_INVALID_ARGUMENT, DISPATCH_BATCH_TOO_LARGE,
                        "the batch has %zu messages and %zu bytes; at most %d messages and %u "
                        "bytes are allowed, and %u in one payload (limits.max_payload_bytes)",
                        count, bytes, COMMAND_MESSAGES_MAX, DISPATCH_BATCH_BYTES_MAX,
                        work->dispatch->options.max_payload_bytes);
    dispatch_finish_work(work, NULL);
    return true;
}

/* Writes what the whole batch has in common. False: the call has been ended. */
static bool begin_batch(struct work *work, struct command_batch *batch)
{
    const Raftogram__V1__SendMessagesRequest *request = (const void *)work->call->request;
    struct attention_mentions mentions = {0};
    struct command head = {0};
    bool is_fine = true;
    for (size_t i = 0; is_fine && i < request->n_messages; i++) {
        const Raftogram__V1__SendMessageRequest *message = request->messages[i];
        head.sender_id = head.sender_id.size > 0 ? head.sender_id : sender_of(work, message);
        head.has_reaction_share = head.has_reaction_share || has_reaction_share(work, message);
        work->item = (uint32_t)i;
        is_fine = add_mentions(work, message, &mentions);
    }
    if (is_fine) {
        head.mentions = mentions.is_needed ? buf_bytes(&mentions.list) : (struct bytes){0};
        command_batch_begin_from(batch, &head, &work->command);
        work->expected_rows =
            (uint32_t)request->n_messages + attention_expect_rows(work->dispatch->chat, &mentions);
    }
    buf_finish(&mentions.list);
    return is_fine;
}

static bool prepare_batch(struct work *work)
{
    const Raftogram__V1__SendMessagesRequest *request = (const void *)work->call->request;
    size_t bytes = raftogram__v1__send_messages_request__get_packed_size(request);
    if (refuse_batch_size(work, request->n_messages, bytes)) {
        return false;
    }
    struct command_batch batch;
    struct command_guard guard = {0};
    work->has_item = true;
    if (!begin_batch(work, &batch)) {
        return false;
    }
    work->request.may_repeat = true;
    SCOPED(encoded_parts) parts = {};
    struct access_view view = {0};
    for (size_t i = 0; i < request->n_messages; i++) {
        struct command message = command_of_message(work, request->messages[i]);
        work->item = (uint32_t)i;
        struct file_ids ids;
        if (!complete_message(work, request->messages[i], &ids, &parts, &message)) {
            access_close_view(&view);
            return false;
        }
        sender_claims_write(work, &view, &message);
        guard = message.reach != 0 || message.claims != 0 || message.file_ids.size > 0 ||
                        message.extras.size > 0
                    ? message.guard
                    : guard;
        command_batch_add(&batch, &message);
        work->request.may_repeat &= message.client_message_id.size > 0;
    }
    access_close_view(&view);
    command_batch_end(&batch, &guard);
    work->has_item = false;
    return deletions_check_batch(work, request) && given_cards_check_batch(work, request) &&
           work_prepare_encoded(work);
}

static bool send_messages_prepare(struct work *work)
{
    return layouts_prepare(work, prepare_batch);
}

/* An answer to so many messages, in one allocation. */
struct sent_messages {
    Raftogram__V1__SendMessageResponse *list[COMMAND_MESSAGES_MAX];
    Raftogram__V1__SendMessageResponse rows[COMMAND_MESSAGES_MAX];
};

static void answer_messages(struct work *work, struct sent_messages *sent)
{
    const struct command_result *result = &work->request.result;
    Raftogram__V1__SendMessagesResponse response = RAFTOGRAM__V1__SEND_MESSAGES_RESPONSE__INIT;
    response.n_results = command_result_item_count(result);
    response.results = sent->list;
    for (size_t i = 0; i < response.n_results; i++) {
        struct command_item item = command_result_item(result, i);
        raftogram__v1__send_message_response__init(&sent->rows[i]);
        sent->rows[i].sequence = item.sequence;
        sent->rows[i].deduplicated = item.deduplicated;
        sent->list[i] = &sent->rows[i];
    }
    dispatch_finish_work(work, &response.base);
}

static void send_messages_applied(struct work *work)
{
    const Raftogram__V1__SendMessagesRequest *request = (const void *)work->call->request;
    const struct command_result *result = &work->request.result;
    work->has_item = work->request.outcome == NODE_OK && result->outcome != COMMAND_OK &&
                     result->outcome != COMMAND_REFUSED;
    work->item = result->item;
    if (work_refuse_result(work)) {
        return;
    }
    if (command_result_item_count(result) != request->n_messages) {
        dispatch_status_set(&work->call->status, DISPATCH_INTERNAL, NULL,
                            "the leader answered for another number of messages");
        dispatch_finish_work(work, NULL);
        return;
    }
    struct sent_messages *sent = malloc(sizeof(*sent));
    if (sent == NULL) {
        /* The messages are stored. */
        work->request.outcome = NODE_COMMIT_UNKNOWN;
        work_finish_with_outcome(work);
        return;
    }
    answer_messages(work, sent);
    free(sent);
}

/* ---- reads ---- */

/* A page that the thread of the calls may answer with. */
enum { QUICK_MESSAGES_MAX = 100, QUICK_BYTES_MAX = 64 << 10 };

/* A page that was read. */
struct history {
    struct message_page *page; /* NULL if it is empty */
    bool has_more;
    uint64_t scanned_sequence; /* with a filter */
};

/* Reads the page that the request's cursor names. */
static int try_history_page(struct chat *chat, const Raftogram__V1__ReadHistoryRequest *request,
                            const struct channel_info *channel, struct history *out)
{
    size_t limit = work_clamp_limit(request->limit);
    int rc = 0;
    const struct channel_key key = channel_key_of(channel);
    const struct history_filter filter = {request->skip_threads != 0,
                                          request->without_preview_images != 0};
    const bool is_filtered = filter.skips_threads || filter.omits_images;
    if (request->before_sequence != 0 && !is_filtered) {
        return history_read_before(chat, channel, request->before_sequence, limit, &out->page,
                                   &out->has_more);
    }
    uint64_t after_sequence = request->after_sequence;
    if (request->from_time_unix_ms != 0) {
        rc = history_find_time(chat, channel, request->from_time_unix_ms, &after_sequence);
    }
    if (request->from_time_unix_ms != 0 && after_sequence < channel->first_sequence) {
        after_sequence = 0; /* whichever is the oldest by then */
    }
    if (rc == 0 && is_filtered) {
        out->scanned_sequence = request->before_sequence != 0 ? request->before_sequence
                                : after_sequence != 0         ? after_sequence
                                                              : channel->first_sequence - 1;
        rc = history_scan(chat, channel, filter, request->before_sequence != 0, limit,
                          &out->scanned_sequence, &out->page);
    } else if (rc == 0) {
        rc = after_sequence == 0 ? chat_read_oldest_page(chat, &key, limit, &out->page)
                                 : chat_read_page(chat, &key, after_sequence, limit, &out->page);
    }
    out->has_more = rc == 0 && out->page->has_more;
    return rc;
}

static void answer_history(struct work *work, const struct history *history)
{
    const Raftogram__V1__ReadHistoryRequest *request = (const void *)work->call->request;
    struct message_page *page = history->page;
    struct stored_messages *messages = page != NULL ? stored_messages_create(page) : NULL;
    if (page != NULL && messages == NULL) {
        page_unref(page);
        work_finish_with_error(work, ERR_NOMEM);
        return;
    }
    Raftogram__V1__ReadHistoryResponse response = RAFTOGRAM__V1__READ_HISTORY_RESPONSE__INIT;
    response.n_messages = messages != NULL ? messages->count : 0;
    response.messages = messages != NULL ? messages->list : NULL;
    for (size_t i = 0; request->without_preview_images && i < response.n_messages; i++) {
        extras_rows_omit_images(response.messages[i]);
    }
    response.has_more = history->has_more;
    if (history->has_more && request->skip_threads && history->scanned_sequence != 0) {
        response.scan_case = RAFTOGRAM__V1__READ_HISTORY_RESPONSE__SCAN_SCANNED_SEQUENCE;
        response.scanned_sequence = history->scanned_sequence;
    }
    dispatch_finish_work(work, &response.base);
    stored_messages_destroy(messages);
    page_unref(page);
}

/* A trim may overtake a position that was found here. That is no fault of the client's cursor. */
static void read_history_read(struct work *work)
{
    enum { TRIES_MAX = 100 };
    const Raftogram__V1__ReadHistoryRequest *request = (const void *)work->call->request;
    struct history history = {0};
    struct channel_info channel;
    int rc = ERR_TRIMMED;
    for (int i = 0; i < TRIES_MAX && rc == ERR_TRIMMED; i++) {
        if (!work_find_channel(work, request->channel_id, &channel)) {
            return;
        }
        if (request->after_sequence != 0 && request->after_sequence < channel.first_sequence - 1) {
            break;
        }
        rc = try_history_page(work->dispatch->chat, request, &channel, &history);
    }
    if (rc == 0) {
        answer_history(work, &history);
    } else if (rc == ERR_TRIMMED) {
        dispatch_status_of_trim(&channel, &work->call->status);
        dispatch_finish_work(work, NULL);
    } else {
        work_finish_with_error(work, rc);
    }
}

/* To encode it would delay the thread's other calls. */
static bool is_large(const struct message_page *page)
{
    size_t bytes = 0;
    for (size_t i = 0; i < page->count; i++) {
        bytes += message_page_bytes(page->messages[i]);
    }
    return bytes > QUICK_BYTES_MAX;
}

/* The newest messages, which most readers want, are in memory. */
static bool read_history_from_memory(struct work *work)
{
    const Raftogram__V1__ReadHistoryRequest *request = (const void *)work->call->request;
    struct history history = {0};
    struct channel_info channel;
    chat_begin_memory_reads();
    int rc = chat_find_channel(work->dispatch->chat, bytes_of_text(request->channel_id), &channel);
    if (rc == 0) {
        rc = try_history_page(work->dispatch->chat, request, &channel, &history);
    }
    chat_end_memory_reads();
    if (rc != 0 || (history.page != NULL && is_large(history.page))) {
        page_unref(history.page);
        return false;
    }
    answer_history(work, &history);
    return true;
}

static bool read_history_prepare(struct work *work)
{
    const Raftogram__V1__ReadHistoryRequest *request = (const void *)work->call->request;
    const char *fault = dispatch_channel_id_fault(request->channel_id);
    if (fault != NULL) {
        return work_refuse_field(work, "INVALID_FIELD", fault);
    }
    int cursors = (request->after_sequence != 0) + (request->before_sequence != 0) +
                  (request->from_time_unix_ms != 0);
    if (cursors > 1) {
        return work_refuse_field(work, "INVALID_FIELD",
                                 "give at most one of after_sequence, before_sequence and "
                                 "from_time_unix_ms");
    }
    work->request.kind = NODE_REQUEST_READ;
    if (work_clamp_limit(request->limit) <= QUICK_MESSAGES_MAX && !request->skip_threads &&
        !access_is_deferred(work->call->method, bytes_of_text(request->channel_id))) {
        work->read_memory = read_history_from_memory;
    }
    return true;
}

const struct method_row messenger_methods[] = {
    METHOD(SEND_MESSAGE, "SendMessage", AUTH_SEND, METHOD_WRITES | METHOD_FOR_END_USERS,
           send_message_prepare, send_message_applied, .action = CHANNEL_WRITE),
    METHOD(SEND_MESSAGES, "SendMessages", AUTH_SEND, METHOD_WRITES | METHOD_FOR_END_USERS,
           send_messages_prepare, send_messages_applied, .request_size = DISPATCH_REQUEST_BATCH,
           .action = CHANNEL_WRITE),
    /* One frame; publish.c derives its layouts and submits it. */
    METHOD(PUBLISH, "Publish", AUTH_SEND,
           METHOD_WRITES | METHOD_STREAMS_BOTH | METHOD_FOR_END_USERS, prepare_batch,
           send_messages_applied, .request_size = DISPATCH_REQUEST_BATCH, .action = CHANNEL_WRITE),
    METHOD(READ_HISTORY, "ReadHistory", AUTH_READ,
           METHOD_TEXT_ENCODING | METHOD_COMPRESSIBLE | METHOD_FOR_END_USERS, read_history_prepare,
           work_finish_with_outcome, read_history_read, .action = CHANNEL_READ),
    METHOD(SUBSCRIBE, "Subscribe", AUTH_READ,
           METHOD_STREAMS | METHOD_SUBSCRIBES | METHOD_TEXT_ENCODING | METHOD_COMPRESSIBLE |
               METHOD_FOR_END_USERS,
           work_refuse_unary, work_finish_with_outcome, .action = CHANNEL_READ),
    {0},
};
