/* An upload as its owner sees it: checks the request, and cuts the bytes into chunks. */
#include "services/files/upload.h"

#include "base/cluster_time.h"
#include "base/errors.h"
#include "base/random.h"
#include "dispatch/access/sender_claims.h"
#include "services/files/upload_resume.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

static_assert((UPLOAD_QUEUE_CHUNKS + 1) * FILE_CHUNK_BYTES <= DISPATCH_UPLOAD_BYTES_MAX,
              "files.h says what an upload holds");

static void set_too_large(const struct dispatch *dispatch, struct dispatch_status *status)
{
    dispatch_status_set(status, DISPATCH_INVALID_ARGUMENT, "FILE_TOO_LARGE",
                        "the file is larger than %" PRIu64 " bytes (files.max_bytes)",
                        dispatch->options.file_bytes_max);
}

static const char *find_invalid_field(const struct dispatch_upload_head *head)
{
    const struct command command = {.kind = COMMAND_DELETE_CHANNEL, .channel_id = head->channel_id};
    if (head->unbound_id == NULL && command_check(&command, 0) != COMMAND_FINE) {
        return "the channel is required: 1 to 256 bytes of UTF-8";
    }
    if (!file_is_name(head->name)) {
        return "name is required: 1 to 255 bytes of UTF-8, without control characters";
    }
    if (head->content_type.size > 0 && !file_is_content_type(head->content_type)) {
        return "the content type must be at most 255 printable ASCII characters";
    }
    return NULL;
}

bool upload_may_be_unbound(struct dispatch *dispatch, struct principal *caller)
{
    return dispatch_offers(dispatch, caller, dispatch_method(DISPATCH_UPLOAD_FILE)) ||
           !sender_has_no_channel(dispatch, caller, (struct claims){.is_not_public = true});
}

bool dispatch_upload_check(const struct dispatch *dispatch, const struct dispatch_upload_head *head,
                           struct dispatch_status *status)
{
    const char *invalid = find_invalid_field(head);
    if (dispatch->options.file_quota_bytes == 0) {
        dispatch_status_of_refusal(COMMAND_FILES_DISABLED, status);
    } else if (invalid != NULL) {
        dispatch_status_set(status, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD", "%s", invalid);
    } else if (head->size > dispatch->options.file_bytes_max) {
        set_too_large(dispatch, status);
    } else {
        return true;
    }
    return false;
}

static struct dispatch_upload *create(struct dispatch *dispatch,
                                      const struct dispatch_upload_head *head)
{
    struct dispatch_upload *upload = NEW(*upload);
    upload->uploads = dispatch_state_of(dispatch, &files_service);
    upload->action = head->action;
    upload->is_import = head->is_import;
    upload->hashing = file_hash_create();
    upload->created_ns = clock_monotonic_ns(clock_system());
    upload->is_ended =
        head->action != DISPATCH_UPLOAD_WHOLE && head->action != DISPATCH_UPLOAD_APPEND;
    list_init(&upload->chunks);
    if (head->id != NULL) {
        memcpy(upload->id, head->id, sizeof(upload->id));
        upload->start_offset = upload->size_bytes = head->offset;
        upload->body_bytes = head->size;
        upload->stated_length = head->length;
        return upload;
    }
    upload->announced_bytes = head->size;
    /* An empty file is complete at once, so it is an ordinary upload. */
    upload->resumption = head->action == DISPATCH_UPLOAD_CREATE && head->size > 0;
    upload->has_looked_up = true;
    if (head->unbound_id != NULL) {
        memcpy(upload->id, head->unbound_id, sizeof(upload->id));
        random_bytes(&upload->attempt, sizeof(upload->attempt));
        upload->attempt |= 1;
    } else {
        memcpy(upload->channel_id, head->channel_id.data, head->channel_id.size);
        random_bytes(upload->id, sizeof(upload->id));
    }
    const struct message_file file = {upload->id,
                                      upload->sha256,
                                      0,
                                      head->name,
                                      head->content_type.size > 0
                                          ? head->content_type
                                          : bytes_of_text("application/octet-stream"),
                                      head->duration_ms};
    file_row_fill(&upload->row, &file);
    return upload;
}

int dispatch_upload_open(struct dispatch *dispatch, const struct dispatch_caller *caller,
                         const struct dispatch_upload_head *head,
                         const struct dispatch_upload_events *events, struct dispatch_upload **out,
                         struct dispatch_status *status)
{
    struct client *client = NULL;
    struct client *uploader = NULL;
    if (!access_identify(dispatch, caller, dispatch_method(DISPATCH_UPLOAD_FILE), status) ||
        (head->id == NULL && !dispatch_upload_check(dispatch, head, status)) ||
        !clients_enter(dispatch->clients, caller, CLIENT_CALL, &client, status)) {
        goto refuse;
    }
    if (!clients_enter(dispatch->clients, caller, CLIENT_UPLOAD, &uploader, status)) {
        goto leave;
    }
    struct dispatch_upload *upload = create(dispatch, head);
    upload->client = client;
    upload->uploader = uploader;
    upload->owner = dispatch_owner_of(caller);
    upload->pool = head->pool;
    upload->events = *events;
    access_keep_caller(&upload->caller, caller);
    if (head->key.size > 0) {
        upload_set_key(upload, head->key);
    }
    if (upload->uploads->bucket->s3 != NULL) {
        upload->holds_spool = head->id == NULL;
        upload->phase = upload->holds_spool ? UPLOAD_SPOOLING : UPLOAD_IN_LOG;
        random_bytes(upload->tag, sizeof(upload->tag));
        spool_init(&upload->spool, upload->uploads->spools, caller);
    }
    if (uploads_add(upload->uploads, upload, head->is_pool_full, status)) {
        *out = upload;
        return 0;
    }
    upload_destroy(upload);
leave:
    clients_leave(dispatch->clients, uploader, CLIENT_UPLOAD);
    clients_leave(dispatch->clients, client, CLIENT_CALL);
refuse:
    dispatch_count_call(dispatch, DISPATCH_UPLOAD_FILE, status->code);
    return ERR_CLOSED;
}

enum dispatch_upload_state dispatch_upload_poll(struct dispatch_upload *upload,
                                                const struct Raftogram__V1__File **file,
                                                struct dispatch_status *status)
{
    pthread_mutex_lock(&upload->uploads->lock);
    enum dispatch_upload_state state = upload->state;
    if (state == DISPATCH_UPLOAD_STORED) {
        upload->is_delivered = true;
        *file = &upload->row.message;
    } else if (state == DISPATCH_UPLOAD_FAILED) {
        *status = upload->status;
    }
    pthread_mutex_unlock(&upload->uploads->lock);
    return state;
}

struct dispatch_upload_position dispatch_upload_position(const struct dispatch_upload *upload)
{
    const bool is_complete = upload->kept_bytes == upload->announced_bytes;
    const bool has_written = upload->action == DISPATCH_UPLOAD_CREATE || upload->has_taken_over;
    const uint64_t changed_ms =
        has_written ? (uint64_t)cluster_time_ms() : upload->found.changed_ms;
    return (struct dispatch_upload_position){
        .offset = upload->kept_bytes,
        .length = upload->announced_bytes,
        .expires_ms = changed_ms + (is_complete ? FILE_UNATTACHED_MS : FILE_OPEN_MS),
        .channel_id = upload->channel_id};
}

/* Under the lock. */
static void queue_chunk(struct dispatch_upload *upload)
{
    list_push_back(&upload->chunks, &upload->filling->link);
    upload->chunk_count++;
    upload->filling = NULL;
    pthread_cond_signal(upload->phase == UPLOAD_IN_LOG ? &upload->uploads->changed
                                                       : &upload->uploads->spool_changed);
}

/* Under the lock. */
static void check_size(struct dispatch_upload *upload, uint64_t size_bytes, bool is_whole)
{
    struct dispatch_status status;
    uint64_t announced = upload->announced_bytes;
    if (size_bytes > upload->uploads->dispatch->options.file_bytes_max) {
        set_too_large(upload->uploads->dispatch, &status);
        upload_fail(upload, &status);
    } else if (upload->action == DISPATCH_UPLOAD_APPEND) {
        if (size_bytes > announced) {
            upload_refuse_excess(upload, &status);
            upload_fail(upload, &status);
        }
    } else if (announced != 0 && (is_whole ? size_bytes != announced : size_bytes > announced)) {
        dispatch_status_set(&status, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD",
                            "size says %" PRIu64 " bytes, but %" PRIu64 " were sent", announced,
                            size_bytes);
        upload_fail(upload, &status);
    }
}

/* Returns how many bytes it has taken. */
static size_t fill_chunk(struct dispatch_upload *upload, struct bytes data)
{
    if (upload->filling == NULL) {
        const uint64_t number =
            upload->resumption != 0 ? upload->size_bytes : upload->size_bytes / FILE_CHUNK_BYTES;
        upload->filling = malloc(sizeof(*upload->filling) + FILE_CHUNK_BYTES);
        if (upload->filling == NULL) {
            return 0;
        }
        *upload->filling =
            (struct upload_step){.upload = upload, .operation = FILE_WRITE, .number = number};
    }
    struct upload_step *chunk = upload->filling;
    size_t size = FILE_CHUNK_BYTES - upload->size_bytes % FILE_CHUNK_BYTES;
    size = data.size < size ? data.size : size;
    memcpy(chunk->data + chunk->size, data.data, size);
    chunk->size += size;
    return size;
}

size_t dispatch_upload_write(struct dispatch_upload *upload, struct bytes data)
{
    struct uploads *uploads = upload->uploads;
    size_t taken = 0;
    pthread_mutex_lock(&uploads->lock);
    if (upload->action == DISPATCH_UPLOAD_APPEND && upload->state != DISPATCH_UPLOAD_OPEN) {
        pthread_mutex_unlock(&uploads->lock);
        return 0;
    }
    check_size(upload, upload->size_bytes + data.size, false);
    while (taken < data.size && upload->state != DISPATCH_UPLOAD_FAILED &&
           upload->chunk_count < UPLOAD_QUEUE_CHUNKS) {
        pthread_mutex_unlock(&uploads->lock); /* the node's thread takes it too */
        size_t size = fill_chunk(
            upload, (struct bytes){(const uint8_t *)data.data + taken, data.size - taken});
        pthread_mutex_lock(&uploads->lock);
        taken += size;
        upload->size_bytes += size;
        if (size == 0) {
            struct dispatch_status status;
            dispatch_status_of_error(ERR_NOMEM, &status);
            upload_fail(upload, &status);
        } else if (upload->size_bytes % FILE_CHUNK_BYTES == 0) {
            queue_chunk(upload);
        }
    }
    pthread_mutex_unlock(&uploads->lock);
    return taken;
}

/* Parked uploads give way to any running one, so their bytes press nobody. */
bool dispatch_upload_is_pressed(struct dispatch_upload *upload)
{
    struct uploads *uploads = upload->uploads;
    const uint64_t spooled_bytes = atomic_load(&uploads->spools->bytes);
    if (upload->size_bytes < FILE_CHUNK_BYTES || spooled_bytes <= SPOOL_SHORT_BYTES) {
        return false;
    }
    uint64_t parked_bytes = 0;
    pthread_mutex_lock(&uploads->lock);
    LIST_FOR_EACH (link, &uploads->all) {
        const struct dispatch_upload *other = LIST_ENTRY(link, struct dispatch_upload, link);
        parked_bytes += upload_is_parked(other) ? other->kept_bytes : 0;
    }
    pthread_mutex_unlock(&uploads->lock);
    return spooled_bytes > SPOOL_SHORT_BYTES + parked_bytes;
}

void dispatch_upload_end(struct dispatch_upload *upload)
{
    pthread_mutex_lock(&upload->uploads->lock);
    if (upload->action == DISPATCH_UPLOAD_WHOLE) {
        check_size(upload, upload->size_bytes, true);
    }
    if (upload->filling != NULL) {
        queue_chunk(upload);
    }
    upload->is_ended = true;
    uploads_wake(upload->uploads);
    pthread_mutex_unlock(&upload->uploads->lock);
}

/* Under the lock. The client of a cut request asks for the offset at once, perhaps on another node.
 * So that it does not move after that, an incomplete chunk is stored only if it is all progress. */
static void end_cut_request(struct dispatch_upload *upload)
{
    if (upload->filling != NULL && upload->filling->number == upload->start_offset) {
        queue_chunk(upload);
    } else if (upload->filling != NULL) {
        upload->size_bytes = upload->filling->number;
    }
    upload->is_ended = true;
}

bool dispatch_upload_close(struct dispatch_upload *upload)
{
    struct uploads *uploads = upload->uploads;
    pthread_mutex_lock(&uploads->lock);
    if (upload->action == DISPATCH_UPLOAD_APPEND && upload->state == DISPATCH_UPLOAD_OPEN) {
        end_cut_request(upload);
    }
    free(upload->filling);
    upload->is_closed = true;
    if (upload->is_delivered || upload->state == DISPATCH_UPLOAD_FAILED) {
        dispatch_count_call(uploads->dispatch, DISPATCH_UPLOAD_FILE, upload->status.code);
    }
    clients_leave(uploads->dispatch->clients, upload->uploader, CLIENT_UPLOAD);
    clients_leave(uploads->dispatch->clients, upload->client, CLIENT_CALL);
    const bool has_charge = !upload->has_passed_charge;
    uploads_wake(uploads);
    pthread_mutex_unlock(&uploads->lock);
    return has_charge;
}
