/* raftogram.v1.Import: ImportChannel. */
#include "base/cluster_time.h"
#include "base/errors.h"
#include "base/hex.h"
#include "base/random.h"
#include "base/unconst.h"
#include "chat/channels/claims.h"
#include "chat/files/file_queries.h"
#include "chat/import/import_queries.h"
#include "dispatch/handler.h"
#include "raftogram/v1/import.pb-c.h"
#include "services/accounts/accounts.h"
#include "services/import/node_space.h"
#include "services/metadata/metadata.h"

#include <stdlib.h>
#include <string.h>

typedef Raftogram__V1__ImportChannelRequest Request;

static const char *find_fault(const Request *request)
{
    const unsigned kind = (unsigned)request->kind;
    if (request->source_key[0] == '\0' || strlen(request->source_key) > IMPORT_KEY_BYTES_MAX) {
        return "source_key must be 1 to 1024 bytes";
    }
    if (kind > IMPORT_DIRECT) {
        return "kind must be PUBLIC, PRIVATE or DIRECT";
    }
    if (request->removes_members && (kind != IMPORT_PRIVATE || request->dry_run)) {
        return "removes_members needs the kind PRIVATE, and has no dry run";
    }
    if (kind == IMPORT_PUBLIC && conversation_may_be_private(bytes_of_text(request->channel_id))) {
        return "channel_id has the form of a private channel's: choose another";
    }
    if (!import_is_text(bytes_of_text(request->topic), CONVERSATION_TOPIC_BYTES_MAX)) {
        return "topic must be at most 1024 bytes";
    }
    if (kind != IMPORT_PRIVATE && (request->n_metadata > 0 || request->shares_reads)) {
        return "metadata and shares_reads need the kind PRIVATE";
    }
    if (request->oldest_unix_ms < 0) {
        return "oldest_unix_ms must not be negative";
    }
    if (request->n_member_ids > IMPORT_MEMBERS_MAX ||
        (request->n_member_ids == 0 && kind != IMPORT_PUBLIC)) {
        return "member_ids has at most 250 ids, and a private or direct channel needs one";
    }
    for (size_t i = 0; i < request->n_member_ids; i++) {
        if (!account_is_id(bytes_of_text(request->member_ids[i]))) {
            return "member_ids must be the ids of accounts";
        }
    }
    return NULL;
}

static int compare_ids(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

/* Lists each member once, and returns their number. */
static size_t list_members(const Request *request, struct buf *out)
{
    const char *ids[IMPORT_MEMBERS_MAX];
    size_t count = 0;
    for (size_t i = 0; i < request->n_member_ids; i++) {
        size_t at = 0;
        while (at < count && strcmp(ids[at], request->member_ids[i]) != 0) {
            at++;
        }
        ids[at] = request->member_ids[i];
        count += at == count;
    }
    if ((unsigned)request->kind == IMPORT_DIRECT) {
        qsort((void *)ids, count, sizeof(ids[0]), compare_ids);
    }
    for (size_t i = 0; i < count; i++) {
        account_list_add(out, bytes_of_text(ids[i]));
    }
    return count;
}

static const char *name_of(const Request *request)
{
    if ((unsigned)request->kind == IMPORT_DIRECT) {
        return "";
    }
    if (request->name[0] != '\0') {
        return request->name;
    }
    return (unsigned)request->kind == IMPORT_PUBLIC ? request->channel_id : "imported";
}

static bool prepare_command(struct work *work, struct bytes value)
{
    const Request *request = (const void *)work->call->request;
    const struct dispatch_caller *caller = &work->call->caller;
    SCOPED(buf) metadata = {};
    if (!metadata_prepare(work, &request->base, &metadata)) {
        return false;
    }
    uint8_t random[PRIVATE_ID_RANDOM_BYTES];
    char id[PRIVATE_ID_BYTES + 1] = PRIVATE_ID_PREFIX;
    random_bytes(random, sizeof(random));
    hex_write(random, sizeof(random), id + strlen(PRIVATE_ID_PREFIX));
    const bool is_public = (unsigned)request->kind == IMPORT_PUBLIC;
    const bool is_manager = channel_access_manages_private(work);
    struct command command = {
        .kind = COMMAND_IMPORT_CHANNEL,
        .channel_id = bytes_of_text(is_public ? request->channel_id : id),
        .name = bytes_of_text(name_of(request)),
        .author_id = bytes_of_text(caller->principal != NULL ? caller->principal->subject : ""),
        .value = value,
        .metadata = buf_bytes(&metadata),
        .shares_reads = request->shares_reads != 0,
        .reach = is_manager ? (uint8_t)claims_pack(CLAIMS_OF_MANAGER) : 0,
        .has_retention = true,
        .retention = node_default_retention(work->dispatch->node),
    };
    work_name_sender(work, &command);
    if (!work_refuse_command(work, &command) || !work_prepare_command(work, &command)) {
        return false;
    }
    work->request.kind = request->dry_run ? NODE_REQUEST_READ : NODE_REQUEST_COMMAND;
    work->request.may_repeat = true;
    return true;
}

static bool channel_prepare(struct work *work)
{
    const Request *request = (const void *)work->call->request;
    const char *fault = find_fault(request);
    if (fault != NULL) {
        return work_refuse_field(work, "INVALID_FIELD", fault);
    }
    if (!accounts_check_enabled(work)) {
        return false;
    }
    const unsigned kind = request->removes_members ? IMPORT_REMOVAL : (unsigned)request->kind;
    uint8_t source[ACCOUNT_HASH_BYTES];
    SCOPED(buf) members = {}, value = {};
    import_hash_source(bytes_of_text(request->source_key), source);
    const size_t count = list_members(request, &members);
    import_channel_encode(&(struct import_channel){.source = {source, sizeof(source)},
                                                   .kind = kind,
                                                   .topic = bytes_of_text(request->topic),
                                                   .members = buf_bytes(&members),
                                                   .is_archived = request->is_archived != 0,
                                                   .oldest_ms = (uint64_t)request->oldest_unix_ms,
                                                   .message_count = request->message_count,
                                                   .message_bytes = request->message_bytes},
                          &value);
    work->command.failed = buf_failed(&members) || buf_failed(&value);
    return (unsigned)request->kind == IMPORT_DIRECT && count > CONVERSATION_DIRECT_MAX
               ? work_refuse_field(work, "INVALID_FIELD", "a direct channel has at most 9 people")
               : prepare_command(work, buf_bytes(&value));
}

static void respond(struct work *work, const struct import_channel_preview *channel,
                    const struct file_usage *files)
{
    const struct dispatch_options *options = &work->dispatch->options;
    Raftogram__V1__ImportChannelResponse response = RAFTOGRAM__V1__IMPORT_CHANNEL_RESPONSE__INIT;
    response.channel_id = unconst(channel->id);
    response.kind = (Raftogram__V1__ImportChannelRequest__Kind)channel->result.kind;
    response.created = channel->is_created;
    /* An older importer skips only by is_deleted. */
    response.is_deleted = channel->result.skip != IMPORT_SKIPS_NOTHING;
    response.is_trashed = channel->result.skip == IMPORT_SKIPS_TRASHED;
    response.is_made_private = channel->result.skip == IMPORT_SKIPS_MADE_PRIVATE;
    response.private_channel_id = unconst(channel->private_id);
    response.hides_private_channels = !channel_access_manages_private(work);
    response.refused_member_count = (uint32_t)channel->refused_count;
    response.is_complete = channel->is_complete;
    response.max_payload_bytes = options->max_payload_bytes < IMPORT_PAYLOAD_BYTES_MAX
                                     ? options->max_payload_bytes
                                     : IMPORT_PAYLOAD_BYTES_MAX;
    response.max_file_bytes = options->file_quota_bytes != 0 ? options->file_bytes_max : 0;
    response.file_quota_bytes = options->file_quota_bytes;
    response.stored_file_bytes = files->bytes;
    const Request *request = (const void *)work->call->request;
    if (request->dry_run && request->reports_space) {
        import_fill_space(work, &response);
    }
    SCOPED(buf) url = {};
    accounts_append_web_url(work->dispatch, &url);
    response.web_url = unconst(buf_text(&url));
    work->arena.has_failed |= buf_failed(&url);
    dispatch_finish_work(work, &response.base);
}

static void run_dry(struct reader_job *job, struct reader *reader)
{
    struct work *work = CONTAINER_OF(job, struct work, job);
    const Request *request = (const void *)work->call->request;
    struct import_channel_preview preview = {0};
    struct command command;
    (void)reader;
    int rc = command_decode(buf_bytes(&work->command), &command);
    command.timestamp_ms = cluster_time_ms();
    rc = rc == 0 ? chat_preview_import_channel(work->dispatch->chat, &command, &preview) : rc;
    if (rc == 0 && request->created_index != 0) {
        rc = chat_preview_earlier_life(work->dispatch->chat, &command, request->created_index,
                                       &preview);
    }
    struct file_usage files = {0};
    rc = rc == 0 ? chat_get_file_usage(work->dispatch->chat, &files) : rc;
    if (rc != 0) {
        work_finish_with_error(work, rc);
        return;
    }
    work->request.result.outcome = preview.outcome;
    if (!work_refuse_result(work)) {
        respond(work, &preview, &files);
    }
}

static void channel_applied(struct work *work)
{
    const struct command_result *result = &work->request.result;
    if (work->request.kind == NODE_REQUEST_READ && work->request.outcome == NODE_OK) {
        work_post(work, run_dry);
        return;
    }
    if (work_refuse_result(work)) {
        return;
    }
    struct import_channel_preview channel = {.is_created = result->created,
                                             .refused_count = result->sequence};
    if (result->items.size != sizeof(channel.result)) {
        work_finish_with_error(work, ERR_NOMEM);
        return;
    }
    memcpy(&channel.result, result->items.data, sizeof(channel.result));
    if (result->channel_id.size > 0) {
        memcpy(channel.id, result->channel_id.data, result->channel_id.size);
    }
    respond(work, &channel, &(struct file_usage){0});
}

static bool channel_event(const struct command *command, struct admin_event *out)
{
    return command->kind == COMMAND_IMPORT_CHANNEL && admin_event_defer(out);
}

const struct method_row import_channel_methods[] = {
    METHOD(IMPORT_CHANNEL, "ImportChannel", AUTH_USERS,
           METHOD_WRITES | METHOD_AUDITED | METHOD_OWN_WINDOW, channel_prepare, channel_applied,
           .request_size = DISPATCH_REQUEST_LARGE, .event = channel_event),
    {0},
};
