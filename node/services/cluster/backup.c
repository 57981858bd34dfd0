/* Cluster.Backup. */
#include "base/errors.h"
#include "base/log.h"
#include "base/thread.h"
#include "chat/files/file_queries.h"
#include "dispatch/command_rows.h"
#include "dispatch/handler.h"
#include "driver/snapshots/backup_source.h"
#include "services/cluster/cluster_state.h"
#include "services/files/files.h"

#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

static bool begin(struct dispatch *dispatch, struct dispatch_status *status)
{
    if (dispatch->options.backups == NULL) {
        dispatch_status_set(status, DISPATCH_UNIMPLEMENTED, NULL, "this node makes no backups");
        return false;
    }
    if (atomic_exchange(&cluster_state_of(dispatch)->is_backup_running, true)) {
        dispatch_status_set(status, DISPATCH_RESOURCE_EXHAUSTED, "BACKUP_RUNNING",
                            "this node is making a backup already: wait, or ask another node");
        return false;
    }
    return true;
}

static void end(struct dispatch *dispatch)
{
    atomic_store(&cluster_state_of(dispatch)->is_backup_running, false);
}

struct watched {
    struct dispatch_stream *stream;
    uint64_t index; /* that the backup covers */
};

static int look(void *context)
{
    const struct watched *watched = context;
    struct dispatch *dispatch = stream_dispatch(watched->stream);
    if (stream_is_over(watched->stream)) {
        return ERR_CLOSED;
    }
    if (chat_durable_applied(dispatch->chat) >= watched->index) {
        return 0;
    }
    struct node_status status;
    node_get_status(dispatch->node, &status);
    return status.is_store_stuck ? ERR_NO_SPACE : 0;
}

static void set_status(const struct dispatch_stream *stream, int rc, struct dispatch_status *status)
{
    if (rc == ERR_NO_SPACE) {
        dispatch_status_set(status, DISPATCH_RESOURCE_EXHAUSTED, "DISK_FULL",
                            "this node's disk has no space for its last writes or for a copy of "
                            "its store: purge data, add space, or ask another node");
    } else if (rc == ERR_TIMEOUT) {
        dispatch_status_set(status, DISPATCH_UNAVAILABLE, "NO_QUORUM",
                            "this node does not write its store: ask another node");
    } else if (rc == ERR_CLOSED && !stream_is_over(stream)) {
        dispatch_status_set(status, DISPATCH_DEADLINE_EXCEEDED, NULL,
                            "the backup was ended because its client stopped reading");
    } else if (rc == ERR_CLOSED) {
        dispatch_status_set(status, DISPATCH_UNAVAILABLE, "DRAINING",
                            "the backup was ended: ask another node");
    } else {
        dispatch_status_of_error(rc, status);
    }
}

/* As of now, which may be a little later than the backup. Returns NULL if no file is in S3. */
static Raftogram__V1__BucketFiles *describe_bucket(struct chat *chat,
                                                   Raftogram__V1__BucketFiles *out,
                                                   char name[FILE_BUCKET_BYTES_MAX + 1])
{
    SCOPED(buf) memory = {};
    struct file_bucket bucket;
    if (chat_get_file_bucket(chat, &memory, &bucket) == 0 && bucket.file_count > 0) {
        (void)snprintf(name, FILE_BUCKET_BYTES_MAX + 1, "%.*s", (int)bucket.name.size,
                       (const char *)bucket.name.data);
        out->bucket = name;
        out->file_count = bucket.file_count;
        out->bytes = bucket.bytes;
    }
    return out->file_count > 0 ? out : NULL;
}

static bool send_header(struct dispatch_stream *stream, const struct backup_source *source)
{
    const struct backup_info *info = &source->info;
    char cluster_id[CLUSTER_ID_HEX_BYTES + 1];
    char hash[17];
    cluster_id_to_hex(info->cluster_id, cluster_id);
    snprintf(hash, sizeof(hash), "%016" PRIx64, info->state_hash);
    Raftogram__V1__BackupHeader header = RAFTOGRAM__V1__BACKUP_HEADER__INIT;
    header.format = info->format;
    header.cluster_id = cluster_id;
    header.index = info->index;
    header.term = info->term;
    header.taken_unix_ms = (uint64_t)info->taken_ms;
    header.channel_count = info->channel_count;
    header.message_count = info->message_count;
    header.value_count = info->value_count;
    header.state_hash = hash;
    header.size_bytes = source->bytes;
    Raftogram__V1__BucketFiles files = RAFTOGRAM__V1__BUCKET_FILES__INIT;
    char bucket[FILE_BUCKET_BYTES_MAX + 1];
    header.bucket_files = describe_bucket(source->place->chat, &files, bucket);
    files.missing_object_count = files_count_missing(stream_dispatch(stream));
    if (files.missing_object_count > 0) {
        files.objects_case = RAFTOGRAM__V1__BUCKET_FILES__OBJECTS_MISSING_OBJECT_COUNT;
    }
    Raftogram__V1__BackupChunk chunk = RAFTOGRAM__V1__BACKUP_CHUNK__INIT;
    chunk.header = &header;
    return stream_answer(stream, &chunk.base);
}

/* Sends all of the file. Errors: those of the source, ERR_CLOSED. */
static int send_data(struct dispatch_stream *stream, struct backup_source *source)
{
    SCOPED(buf) data = {};
    int rc = backup_source_read(source, &data);
    while (rc == 0 && data.size > 0) {
        Raftogram__V1__BackupChunk chunk = RAFTOGRAM__V1__BACKUP_CHUNK__INIT;
        chunk.data = (ProtobufCBinaryData){.len = data.size, .data = data.data};
        rc = stream_answer(stream, &chunk.base) ? 0 : ERR_CLOSED;
        buf_reset(&data);
        if (rc == 0) {
            rc = backup_source_read(source, &data);
        }
    }
    return rc;
}

static void run(struct dispatch_stream *stream, const ProtobufCMessage *request,
                struct dispatch_status *status)
{
    (void)request;
    struct dispatch *dispatch = stream_dispatch(stream);
    /* Threads that answer clients come first. */
    thread_lower_priority(5);
    if (!stream_await_read(stream, status) || !stream_store_event(stream, status)) {
        return;
    }
    struct backup_source source;
    uint64_t begun_ns = clock_monotonic_ns(clock_system());
    uint64_t index = chat_applied(dispatch->chat);
    struct watched watched = {.stream = stream, .index = index};
    const struct backup_watch watch = {.look = look, .context = &watched};
    atomic_fetch_add(&cluster_state_of(dispatch)->backup_copy_steps, 1);
    int rc = backup_source_open(&source, dispatch->options.backups, index, &watch);
    atomic_fetch_add(&cluster_state_of(dispatch)->backup_copy_steps, 1);
    if (rc == 0) {
        log_info(
            "backup", "a backup is read", LOG_U64("index", source.info.index),
            LOG_U64("bytes", source.bytes),
            LOG_U64("copied_in_ms", (clock_monotonic_ns(clock_system()) - begun_ns) / NS_PER_MS));
        rc = send_header(stream, &source) ? send_data(stream, &source) : ERR_CLOSED;
        backup_source_shrink(&source, &watch);
        backup_source_close(&source);
    }
    if (rc != 0) {
        set_status(stream, rc, status);
        log_warn("backup", "a backup ended early", LOG_STR("reason", status->message));
    }
}

static const struct stream_handler stream_handler = {.begin = begin, .run = run, .end = end};

/* See stream_store_event(). */
static bool backup_event(const struct command *command, struct admin_event *out)
{
    (void)out;
    return command->kind == COMMAND_FINALIZE_12;
}

static enum node_outcome check_event(const struct leader_check *leader,
                                     const struct command *command)
{
    (void)command;
    return leader->method->id == DISPATCH_BACKUP && leader_check_has_rights(leader, AUTH_BACKUP)
               ? NODE_OK
               : NODE_FORBIDDEN;
}

const struct command_rule backup_rules[] = {{COMMAND_FINALIZE_12, .check = check_event}, {0}};

const struct method_row backup_methods[] = {
    METHOD(BACKUP, "Backup", AUTH_BACKUP,
           METHOD_STREAMS | METHOD_AUDITED | METHOD_RECENT_LOGIN | METHOD_TARGET_OPTIONAL, NULL,
           .stream = &stream_handler, .event = backup_event),
    {0},
};
