/* Functions that handlers share: refusals, the end of a call, and the queues of the readers. */
#include "base/check.h"
#include "base/errors.h"
#include "chat/apps/extras.h"
#include "chat/attention/preferences.h"
#include "chat/files/file_queries.h"
#include "dispatch/access/moved.h"
#include "dispatch/access/sender_claims.h"
#include "dispatch/dispatch_internal.h"
#include "dispatch/fields.h"
#include "dispatch/response_memory.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct pool dispatch_works = POOL(struct work);

void dispatch_count_call(struct dispatch *dispatch, enum dispatch_method_id id, int code)
{
    CHECK(code >= 0);
    CHECK(code < DISPATCH_CODES);
    atomic_fetch_add_explicit(&dispatch->core->calls[id][code], 1, memory_order_relaxed);
}

void work_keep(struct work *work, void *kept, void (*destroy)(void *kept))
{
    if (work->kept != NULL && work->destroy_kept != NULL) {
        work->destroy_kept(work->kept);
    }
    work->kept = kept;
    work->destroy_kept = destroy;
}

/* Returns the request, or the message of its batch that was refused. */
static const ProtobufCMessage *refused_message(const struct work *work, struct bytes *channel_id)
{
    const ProtobufCMessage *message = fields_unwrap(work->call->request);
    struct field_items items = fields_items_of(message);
    message = work->item < items.count ? items.list[work->item] : message;
    char **id = fields_find_channel(message);
    *channel_id = bytes_of_text(id != NULL ? *id : "");
    return message;
}

void work_end_admission(struct work *work)
{
    auth_release(work->admission_rules);
    work->admission_rules = NULL;
}

void dispatch_finish_work(struct work *work, const ProtobufCMessage *response)
{
    struct dispatch_call *call = work->call;
    struct budget *memory = call->memory;
    struct budget_claim reserved = {0};
    if (response != NULL && work->arena.has_failed) {
        response_memory_refuse(call);
        response = NULL;
    }
    if (response != NULL && !response_memory_reserve(call, response, &reserved)) {
        response = NULL;
    }
    if (response == NULL && call->request != NULL && moved_may_amend(&call->status)) {
        struct bytes channel_id;
        (void)refused_message(work, &channel_id);
        moved_amend_status(work->dispatch, &call->caller, channel_id, &call->status);
    }
    call->status.has_item = work->has_item && call->status.code != DISPATCH_OK;
    call->status.item = work->item;
    if (!call->is_continued) {
        dispatch_count_call(work->dispatch, call->method->id, call->status.code);
    }
    slow_end(work);
    ProtobufCMessage *request = call->request;
    CHECK((response == NULL) == (call->status.code != DISPATCH_OK));
    trail_note_call(work, response);
    allowance_settle(work);
    call->request = NULL;
    call->response = response;
    struct principal *principal = call->caller.principal;
    call->done(call);
    if (reserved.bytes > 0) {
        budget_release(memory, &reserved);
    }
    work_end_admission(work);
    principal_drop(principal);
    protobuf_c_message_free_unpacked(request, NULL);
    work_keep(work, NULL, NULL);
    if (work->arena_charged_bytes > 0) {
        budget_give(memory, work->arena_charged_bytes);
    }
    arena_finish(&work->arena);
    buf_finish(&work->command);
    buf_finish(&work->caller);
    clients_leave(work->dispatch->clients, work->client, CLIENT_CALL);
    pool_give(&dispatch_works, work);
}

void work_respond(struct work *work, int rc, const ProtobufCMessage *response)
{
    if (rc == 0) {
        dispatch_finish_work(work, response);
    } else {
        work_finish_with_error(work, rc);
    }
}

void work_respond_empty(struct work *work)
{
    const ProtobufCMessageDescriptor *type = work->call->method->output;
    const ProtobufCMessage empty = PROTOBUF_C_MESSAGE_INIT(type);
    if (!work_refuse_result(work)) {
        dispatch_finish_work(work, type->n_fields == 0 ? &empty : proto_new(&work->arena, type));
    }
}

bool work_fail(struct work *work, int code, const char *reason, const char *format, ...)
{
    char text[sizeof(work->call->status.message)];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    dispatch_status_set(&work->call->status, code, reason, "%s", text);
    dispatch_finish_work(work, NULL);
    return false;
}

bool work_prepare_read(struct work *work)
{
    work->request.kind = NODE_REQUEST_READ;
    return true;
}

struct reader *reader_pick(struct dispatch *dispatch)
{
    return &dispatch->core->readers[atomic_fetch_add(&dispatch->core->next_reader, 1) %
                                    dispatch->core->reader_count];
}

struct reader *reader_pick_idle(struct dispatch *dispatch)
{
    for (size_t i = 0; i < dispatch->core->reader_count; i++) {
        if (atomic_load(&dispatch->core->readers[i].jobs) < READER_QUEUE_MAX) {
            return &dispatch->core->readers[i];
        }
    }
    return reader_pick(dispatch);
}

void reader_post(struct reader *reader, struct reader_job *job)
{
    atomic_fetch_add(&reader->jobs, 1);
    mailbox_post(&reader->mailbox, &job->link);
}

void work_post(struct work *work, void (*run)(struct reader_job *job, struct reader *reader))
{
    work->job.run = run;
    work->job.is_movable = true;
    work->job.owner = dispatch_owner_of(&work->call->caller);
    reader_post(reader_pick_idle(work->dispatch), &work->job);
}

bool work_refuse_field(struct work *work, const char *reason, const char *text)
{
    return work_fail(work, DISPATCH_INVALID_ARGUMENT, reason, "%s", text);
}

bool work_refuse_unary(struct work *work)
{
    return work_fail(work, DISPATCH_UNIMPLEMENTED, NULL, "this method is a stream");
}

bool work_refuse(struct work *work, enum command_outcome outcome)
{
    dispatch_status_of_refusal(outcome, &work->call->status);
    dispatch_finish_work(work, NULL);
    return false;
}

bool dispatch_may_have_files(const struct dispatch *dispatch)
{
    return dispatch->options.file_quota_bytes != 0 || chat_has_files(dispatch->chat);
}

bool work_find_channel(struct work *work, const char *channel_id, struct channel_info *out)
{
    struct dispatch_call *call = work->call;
    if (channel_access_find_for_call(work->dispatch, &call->caller, call->method, channel_id,
                                     call->request, out, &work->is_privileged, &call->status)) {
        return true;
    }
    work->is_denied = true;
    dispatch_finish_work(work, NULL);
    return false;
}

const char *dispatch_channel_id_fault(const char *id)
{
    if (id[0] == '\0') {
        return "channel_id is required";
    }
    return strlen(id) > COMMAND_ID_BYTES_MAX
               ? "channel_id is too long: at most 256 bytes are allowed"
               : NULL;
}

bool work_check_targets(struct work *work, const char *channel_id, size_t target_count)
{
    const char *fault = dispatch_channel_id_fault(channel_id);
    if (fault == NULL && (target_count == 0 || target_count > PAGE_LIMIT_MAX)) {
        fault = "target_sequences: 1 to 1000";
    }
    return fault == NULL || work_refuse_field(work, "INVALID_FIELD", fault);
}

/* Ends the call with the rule that the text breaks: required, size, or encoding. */
static bool refuse_text(struct work *work, const char *name, struct bytes text, unsigned size_max)
{
    char reason[96];
    if (text.size == 0) {
        snprintf(reason, sizeof(reason), "%s is required", name);
    } else if (text.size > size_max) {
        snprintf(reason, sizeof(reason), "%s is too long: %zu bytes, at most %u are allowed", name,
                 text.size, size_max);
    } else {
        snprintf(reason, sizeof(reason), "%s must be UTF-8 without NUL", name);
    }
    return work_refuse_field(work, "INVALID_FIELD", reason);
}

bool work_refuse_command(struct work *work, const struct command *command)
{
    switch (command_check(command, work->dispatch->options.max_payload_bytes)) {
    case COMMAND_FINE:
        break;
    case COMMAND_FAULT_CHANNEL_ID:
        return refuse_text(work, "channel_id", command->channel_id, COMMAND_ID_BYTES_MAX);
    case COMMAND_FAULT_NAME:
        return refuse_text(work, "name", command->name, COMMAND_NAME_BYTES_MAX);
    case COMMAND_FAULT_AUTHOR_ID:
        return refuse_text(work, "author_id", command->author_id, COMMAND_ID_BYTES_MAX);
    case COMMAND_FAULT_CLIENT_MESSAGE_ID:
        return refuse_text(work, "client_message_id", command->client_message_id,
                           COMMAND_ID_BYTES_MAX);
    case COMMAND_FAULT_PAYLOAD_TOO_LARGE: {
        char text[128];
        snprintf(text, sizeof(text),
                 "the payload%s is larger than %u bytes (limits.max_payload_bytes)",
                 command->extras.size > 0 ? " with its buttons" : "",
                 work->dispatch->options.max_payload_bytes);
        return work_refuse_field(work, "PAYLOAD_TOO_LARGE", text);
    }
    case COMMAND_FAULT_KEY:
        return work_refuse_field(work, "INVALID_FIELD", "key must be UTF-8 of 1 to 256 bytes");
    case COMMAND_FAULT_VALUE_TOO_LARGE:
        return work_refuse_field(work, "PAYLOAD_TOO_LARGE", "the value is too large");
    case COMMAND_FAULT_CHANNEL_IDS:
    case COMMAND_FAULT_RECORD_KEYS:
        return work_refuse_field(work, "INVALID_FIELD", "a channel id is not valid");
    case COMMAND_FAULT_MESSAGE_KIND:
        return work_refuse_field(work, "INVALID_FIELD",
                                 "kind must be MESSAGE, EDIT, DELETE or REACTION");
    case COMMAND_FAULT_REACTION:
        return work_refuse_field(work, "INVALID_FIELD",
                                 "the payload of a reaction must be 1 to 64 bytes of UTF-8");
    case COMMAND_FAULT_TOPIC:
        return work_refuse_field(work, "INVALID_FIELD", "topic must be at most 1024 bytes");
    case COMMAND_FAULT_MEMBERS:
        return work_refuse_field(work, "INVALID_FIELD", "user_id must be 1 to 256 bytes");
    case COMMAND_FAULT_PREFERENCE:
        return refuse_text(work, "value", command->value, PREFERENCE_VALUE_BYTES_MAX);
    case COMMAND_FAULT_FILES:
        return work_refuse_field(work, "INVALID_FIELD", "only a MESSAGE can have file_ids");
    case COMMAND_FAULT_THREAD:
        return work_refuse_field(work, "INVALID_FIELD",
                                 "in_thread needs a MESSAGE with a target_sequence");
    case COMMAND_FAULT_EXTRAS:
        return work_refuse_field(work, "INVALID_FIELD", extras_find_error(command));
    case COMMAND_FAULT_REPLACED:
        return work_refuse_field(work, "INVALID_FIELD",
                                 command->erases_earlier ? "erases_earlier needs an EDIT"
                                                         : "replaced_sequence needs an EDIT");
    case COMMAND_FAULT_METADATA:
        return work_refuse_field(work, "INVALID_FIELD",
                                 "only a MESSAGE or an EDIT can have metadata");
    case COMMAND_FAULT_LINK_PREVIEWS:
        return work_refuse_field(work, "INVALID_FIELD",
                                 "only a MESSAGE or an EDIT can have link_previews, and only an "
                                 "EDIT can keep one with has_image");
    case COMMAND_FAULT_READER_ID:
        return refuse_text(work, "reader_id", command->author_id, COMMAND_ID_BYTES_MAX);
    }
    return true;
}

bool work_take_channel(struct work *work)
{
    if (!allowance_take_channel(work)) {
        dispatch_finish_work(work, NULL);
        return false;
    }
    return true;
}

bool work_prepare_command(struct work *work, const struct command *command)
{
    struct command claiming = *command;
    struct access_view view = {0};
    sender_claims_write(work, &view, &claiming);
    access_close_view(&view);
    command_encode(&claiming, &work->command);
    return work_prepare_encoded(work);
}

bool work_prepare_encoded(struct work *work)
{
    if (buf_failed(&work->command) || work->arena.has_failed) {
        dispatch_status_of_error(ERR_NOMEM, &work->call->status);
        dispatch_finish_work(work, NULL);
        return false;
    }
    work->request.kind = NODE_REQUEST_COMMAND;
    work->request.command = work->command.data;
    work->request.command_size = (uint32_t)work->command.size;
    return true;
}

void work_finish_with_outcome(struct work *work)
{
    dispatch_status_of_outcome(work->dispatch, &work->request, &work->call->status);
    dispatch_finish_work(work, NULL);
}

void work_finish_with_error(struct work *work, int error)
{
    dispatch_status_of_error(error, &work->call->status);
    dispatch_finish_work(work, NULL);
}

static void refuse_member(struct work *work)
{
    struct dispatch_call *call = work->call;
    struct bytes id;
    (void)refused_message(work, &id);
    dispatch_status_of_refusal(work->request.result.outcome, &call->status);
    const char *rule = call->method->row->forbidden;
    if (work->request.result.outcome == COMMAND_FORBIDDEN && rule != NULL) {
        dispatch_status_set(&call->status, call->status.code, call->status.reason, "%s", rule);
    }
    trail_note_refusal(work->dispatch, &call->caller, NULL, call->method->name, id,
                       call->status.reason);
    work->is_denied = true;
    dispatch_finish_work(work, NULL);
}

/* Where apply has found no channel for the sender, its roles have the last word (channel_access.h).
 */
static void refuse_missing(struct work *work)
{
    struct dispatch_call *call = work->call;
    struct bytes id;
    const ProtobufCMessage *message = refused_message(work, &id);
    work->is_denied = access_is_deferred(call->method, id) &&
                      !access_allow_public(work->dispatch, &call->caller, call->method, message, id,
                                           &call->status);
    if (work->is_denied) {
        dispatch_finish_work(work, NULL);
    } else {
        work_finish_with_error(work, ERR_NOT_FOUND);
    }
}

bool work_refuse_result(struct work *work)
{
    if (work->request.outcome == NODE_FORBIDDEN && work->is_stranger &&
        work->request.chain == NULL) {
        refuse_missing(work); /* as apply would have */
        return true;
    }
    if (work->request.outcome != NODE_OK) {
        work_finish_with_outcome(work);
        return true;
    }
    if (work->request.result.outcome == COMMAND_ON_HOLD &&
        !access_is_granted(work->dispatch, &work->call->caller, AUTH_USERS, (struct bytes){0})) {
        work->request.result.outcome = COMMAND_FORBIDDEN; /* only admins learn of holds */
    }
    switch (work->request.result.outcome) {
    case COMMAND_OK:
        return false;
    case COMMAND_FORBIDDEN:
    case COMMAND_AUTHOR_MISMATCH:
    case COMMAND_OTHERS_HAVE_WRITTEN:
    case COMMAND_CHANNEL_RESTRICTED:
        refuse_member(work);
        return true;
    case COMMAND_CHANNEL_NOT_FOUND:
        refuse_missing(work);
        return true;
    default:
        return !work_refuse(work, work->request.result.outcome);
    }
}

size_t work_clamp_limit(uint32_t limit)
{
    if (limit == 0) {
        return PAGE_LIMIT_DEFAULT;
    }
    return limit > PAGE_LIMIT_MAX ? PAGE_LIMIT_MAX : limit;
}
