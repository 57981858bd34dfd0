/* The thread that takes uploads through the log. */
#include "base/check.h"
#include "base/errors.h"
#include "base/hex.h"
#include "base/log.h"
#include "base/thread.h"
#include "services/files/upload_resume.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <xxhash.h>

/* ---- under the lock ---- */

static void tell_owner(const struct dispatch_upload *upload)
{
    if (!upload->is_closed) {
        upload->events.changed(upload->events.context);
    }
}

void uploads_wake(struct uploads *uploads)
{
    pthread_cond_signal(&uploads->changed);
    pthread_cond_signal(&uploads->spool_changed);
}

void upload_fail(struct dispatch_upload *upload, const struct dispatch_status *status)
{
    if (upload->state != DISPATCH_UPLOAD_FAILED && upload->state != DISPATCH_UPLOAD_STORED) {
        upload->state = DISPATCH_UPLOAD_FAILED;
        upload->status = *status;
        tell_owner(upload);
        uploads_wake(upload->uploads);
    }
}

struct dispatch_upload *upload_evict_for(const struct dispatch_upload *asking,
                                         enum upload_resource resource, uint64_t wanted)
{
    struct dispatch_upload *victim = upload_choose_victim(asking, resource, wanted);
    if (victim != NULL) {
        struct dispatch_status status;
        dispatch_status_set(&status, DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED",
                            "this node is at its limit for uploads, and yours hold the most, so "
                            "this one was evicted: send it again later, with fewer at once");
        if (resource != UPLOAD_POOL_SLOTS) { /* a parked upload takes none of those */
            upload_give_up_spool(victim);
        }
        upload_fail(victim, &status);
        uploads_wake(victim->uploads);
    }
    return victim;
}

void upload_destroy(struct dispatch_upload *upload)
{
    access_drop_caller(&upload->caller);
    free(upload->hashing);
    buf_finish(&upload->sums);
    free(upload);
}

static void end_step(struct upload_step *step)
{
    step->upload->running--;
    if (step->size > 0) {
        upload_pace_end(&step->upload->uploads->pace);
    }
    buf_finish(&step->change);
    free(step);
}

static bool has_reason(const struct dispatch_status *status, const char *reason)
{
    return status->reason != NULL && strcmp(status->reason, reason) == 0;
}

static bool may_pass(const struct dispatch_status *status)
{
    static const char *const reasons[] = {"NOT_LEADER", "NO_QUORUM", "COMMIT_UNKNOWN", "OVERLOADED",
                                          "ACCOUNT_CHANGED"};
    for (size_t i = 0; i < sizeof(reasons) / sizeof(reasons[0]); i++) {
        if (has_reason(status, reasons[i])) {
            return true;
        }
    }
    return status->code == DISPATCH_DEADLINE_EXCEEDED;
}

static void set_state(struct dispatch_upload *upload, enum dispatch_upload_state state)
{
    upload->state = state;
    tell_owner(upload);
}

/* Ends this node's earlier requests for the same upload. Those on other nodes fail at their next
 * command. */
static void end_earlier(const struct dispatch_upload *upload)
{
    struct dispatch_status status;
    const bool is_deleted = upload->action == DISPATCH_UPLOAD_DELETE;
    if (is_deleted) {
        upload_refuse_unknown(&status);
    } else {
        dispatch_status_of_refusal(COMMAND_UPLOAD_TAKEN_OVER, &status);
    }
    LIST_FOR_EACH (link, &upload->uploads->all) {
        struct dispatch_upload *other = LIST_ENTRY(link, struct dispatch_upload, link);
        if (upload_has_same_id(upload, other) && other->resumption != 0 &&
            (is_deleted || other->resumption < upload->resumption)) {
            other->keeps_spool &= !is_deleted;
            upload_fail(other, &status);
        }
    }
}

/* A HEAD writes too if it finds all bytes in the spool, and no object. */
static bool is_continuing(const struct dispatch_upload *upload)
{
    return upload->action == DISPATCH_UPLOAD_APPEND || upload->action == DISPATCH_UPLOAD_INSPECT;
}

static void note_found(struct dispatch_upload *upload)
{
    struct dispatch_status status;
    if (!upload_accept_found(upload, &status)) {
        upload_fail(upload, &status);
    } else if (upload->has_looked_up && is_continuing(upload) && upload->resumption == 0) {
        set_state(upload, DISPATCH_UPLOAD_STORED); /* it has nothing to write */
    }
}

static void note_success(const struct upload_step *step)
{
    struct dispatch_upload *upload = step->upload;
    if (upload_is_over(upload)) {
        return;
    }
    if (step->operation == UPLOAD_LOOK_UP) {
        note_found(upload);
        return;
    }
    if (upload->action == DISPATCH_UPLOAD_DELETE) {
        end_earlier(upload);
        upload->state = DISPATCH_UPLOAD_STORED;
    } else if (file_operation_begins(step->operation)) {
        upload->state = upload->resumption != 0 ? DISPATCH_UPLOAD_STORED : DISPATCH_UPLOAD_OPEN;
        upload->keeps_spool = upload->resumption != 0 && upload->holds_spool;
    } else if (is_continuing(upload) && !upload->has_taken_over) {
        upload->has_taken_over = true;
        end_earlier(upload);
        return;
    } else if (upload->resumption != 0 && step->size > 0) {
        const uint64_t end = step->number + step->size;
        upload->kept_bytes = end > upload->kept_bytes ? end : upload->kept_bytes;
        return;
    } else if (step->operation == FILE_FINISH || step->operation == FILE_FINISH_OBJECT) {
        upload->state = DISPATCH_UPLOAD_STORED;
        upload->keeps_spool = false;
        upload->may_be_in_log &= upload->resumption == 0; /* its client may ask again */
    } else if (step->operation == FILE_NAME_OBJECT) {
        upload->phase = UPLOAD_NAMED;
    } else if (upload->phase != UPLOAD_PUTTING) { /* a PUT may take long, and has its own limit */
        return;
    }
    tell_owner(upload);
}

/* Files are refused long before messages are, so the usual text would contradict `df`. */
static void explain_disk_full(struct dispatch_status *status)
{
    if (status->code == DISPATCH_RESOURCE_EXHAUSTED && has_reason(status, "DISK_FULL")) {
        dispatch_status_set(status, DISPATCH_RESOURCE_EXHAUSTED, "DISK_FULL",
                            "no space for this file: the disk must also keep space for a copy of "
                            "the store; purge or delete data, or add space");
    }
}

/* A spool must not keep bytes that the quota has refused. */
static void give_up_refused_spool(const struct dispatch_upload *refused)
{
    LIST_FOR_EACH (link, &refused->uploads->all) {
        struct dispatch_upload *upload = LIST_ENTRY(link, struct dispatch_upload, link);
        if (upload == refused ||
            (upload_is_parked(upload) && upload_has_same_id(refused, upload))) {
            upload_give_up_spool(upload);
        }
    }
}

/* The leader removes a silent upload after a few seconds, but an open one only after a day. */
static bool is_needed(const struct upload_step *step)
{
    const struct dispatch_upload *upload = step->upload;
    return !upload_is_over(upload) || (step->operation == FILE_ABORT && upload->resumption != 0 &&
                                       !upload->uploads->is_stopping);
}

/* Returns true if the step is to be repeated. */
static bool note_failure(struct upload_step *step, bool is_draining, uint64_t now_ns)
{
    struct dispatch_upload *upload = step->upload;
    struct dispatch_status *status = &step->call.status;
    if (step->is_replacing && !may_pass(status)) {
        return false; /* the earlier upload is gone, or FILE_BEGIN will be refused too */
    }
    if (upload->action == DISPATCH_UPLOAD_DELETE && has_reason(status, "UPLOAD_LOST")) {
        note_success(step); /* a repetition */
        return false;
    }
    if (has_reason(status, "FILE_QUOTA")) {
        give_up_refused_spool(upload);
    }
    /* An earlier chunk has failed, and is sent again. */
    const bool is_early = step->size > 0 && has_reason(status, "WRONG_OFFSET");
    if (is_continuing(upload) && has_reason(status, "UPLOAD_LOST")) {
        upload_refuse_unknown(status);
    } else if (!may_pass(status) && !is_early) {
        upload->may_be_in_log &= !file_operation_begins(step->operation);
        explain_disk_full(status);
    } else if (is_draining) {
        const struct node_request request = {.outcome = NODE_DRAINING};
        dispatch_status_of_outcome(upload->uploads->dispatch, &request, status);
    } else if (now_ns < step->begin_ns + UPLOAD_PATIENCE_NS && is_needed(step)) {
        return true;
    } else if (status->code != DISPATCH_UNAVAILABLE &&
               status->code != DISPATCH_RESOURCE_EXHAUSTED) {
        dispatch_status_of_refusal(COMMAND_UPLOAD_LOST, status);
        if (upload->action != DISPATCH_UPLOAD_WHOLE) {
            dispatch_status_set(status, DISPATCH_UNAVAILABLE, NULL,
                                "the cluster did not respond in time: try again");
        }
    }
    upload_fail(upload, status);
    return false;
}

/* ---- the calls; any thread ---- */

static void call_done(struct dispatch_call *call)
{
    struct upload_step *step = CONTAINER_OF(call, struct upload_step, call);
    struct uploads *uploads = step->upload->uploads;
    uint64_t now_ns = clock_monotonic_ns(clock_system());
    struct node_status node = {0};
    if (call->status.code != DISPATCH_OK) {
        node_get_status(uploads->dispatch->node, &node);
    }
    pthread_mutex_lock(&uploads->lock);
    if (call->status.code == DISPATCH_OK) {
        if (step->size > 0) {
            upload_pace_measure(&uploads->pace, step->begin_ns, now_ns);
        }
        note_success(step);
        end_step(step);
    } else if (note_failure(step, node.is_draining, now_ns)) {
        step->retry_ns = now_ns + UPLOAD_RETRY_NS;
        upload_pace_yield(&uploads->pace, now_ns);
        list_push_back(&uploads->retries, &step->link);
        step->upload->retry_count++;
    } else {
        end_step(step);
    }
    uploads_wake(uploads);
    pthread_cond_signal(&uploads->step_ended);
    pthread_mutex_unlock(&uploads->lock);
}

static void call_ready(struct dispatch_call *call)
{
    struct upload_step *step = CONTAINER_OF(call, struct upload_step, call);
    struct uploads *uploads = step->upload->uploads;
    pthread_mutex_lock(&uploads->lock);
    list_push_back(&uploads->completed, &step->link);
    pthread_cond_signal(&uploads->changed);
    pthread_mutex_unlock(&uploads->lock);
}

/* Without logins, the files of one address count together. No subject starts with a NUL. */
static void name_uploader(const struct kept_caller *kept, uint8_t out[ACCOUNT_KEY_BYTES])
{
    char text[1 + sizeof(kept->address)] = "";
    size_t size = strlen(kept->address);
    memcpy(text + 1, kept->address, size + 1);
    account_subject_key(kept->caller.principal != NULL
                            ? bytes_of_text(kept->caller.principal->subject)
                            : (struct bytes){text, 1 + size},
                        out);
}

/* A collision with another's key removes no stored file: apply checks the owner. */
void upload_set_key(struct dispatch_upload *upload, struct bytes key)
{
    uint8_t uploader[ACCOUNT_KEY_BYTES];
    name_uploader(&upload->caller, uploader);
    upload->key = XXH3_64bits_withSeed(key.data, key.size, load_u64(uploader));
}

/* Once for each step, in the order of the chunks. */
static void make_command(struct upload_step *step)
{
    struct dispatch_upload *upload = step->upload;
    uint8_t uploader[ACCOUNT_KEY_BYTES];
    struct file_change change = {
        .operation = step->operation,
        .ids = {step->is_replacing ? step->data : upload->id, FILE_ID_BYTES},
        .number = step->number,
        .tag = {upload->tag, FILE_TAG_BYTES},
        .bucket = bytes_of_text(upload->uploads->bucket->name)};
    struct bytes payload = {step->data, step->size};
    if (file_operation_begins(step->operation)) {
        name_uploader(&upload->caller, uploader);
        /* What a killed import has left unattached must not count against its next run. */
        change.uploader =
            (struct bytes){upload->is_import ? upload->id : uploader, sizeof(uploader)};
        change.name = bytes_of_text(upload->row.name);
        change.content_type = bytes_of_text(upload->row.content_type);
    } else if (step->operation == FILE_FINISH || step->operation == FILE_FINISH_OBJECT) {
        if (step->operation == FILE_FINISH) {
            file_hash_end(upload->hashing, upload->sha256);
        }
        payload = buf_bytes(&upload->sums);
        change.sha256 = (struct bytes){upload->sha256, sizeof(upload->sha256)};
        hex_write(change.sha256.data, change.sha256.size, upload->row.sha256);
        upload->row.message.size = step->number;
    } else if (step->size > 0) {
        file_hash_add(upload->hashing, payload);
        if (upload->resumption != 0) {
            const bool is_last = step->number + step->size == upload->announced_bytes;
            is_last ? file_hash_end(upload->hashing, upload->sha256)
                    : file_hash_save(upload->hashing, upload->sha256);
            change.sha256 = (struct bytes){upload->sha256, sizeof(upload->sha256)};
        }
    }
    if (step->operation == UPLOAD_LOOK_UP) {
        return;
    }
    file_change_encode(&change, &step->change);
    step->command = (struct command){.kind = COMMAND_FILE,
                                     .channel_id = bytes_of_text(upload->channel_id),
                                     .value = buf_bytes(&step->change),
                                     .payload = payload,
                                     .is_of_bucket = file_operation_is_of_bucket(step->operation),
                                     .is_import = upload->is_import,
                                     .attempt = upload->attempt,
                                     .resumption = upload->resumption};
    if (file_operation_begins(step->operation)) {
        step->command.duration_ms = upload->row.message.duration_ms;
    }
}

/* The request names the channel, for the check of the permission. An import needs `users` instead.
 */
static ProtobufCMessage *make_request(const struct dispatch_upload *upload)
{
    Raftogram__V1__UploadFileRequest *request = NEW(*request);
    raftogram__v1__upload_file_request__init(request);
    request->channel_id = memory_new(sizeof(upload->channel_id));
    if (!upload->is_import) {
        memcpy(request->channel_id, upload->channel_id, sizeof(upload->channel_id));
    }
    return &request->base;
}

static void submit(struct upload_step *step, uint64_t now_ns)
{
    struct dispatch_upload *upload = step->upload;
    if (step->begin_ns == 0) {
        step->begin_ns = now_ns;
        make_command(step);
    }
    step->call = (struct dispatch_call){
        .method = dispatch_method(DISPATCH_UPLOAD_FILE),
        .request = buf_failed(&step->change) ? NULL : make_request(upload),
        .caller = upload->caller.caller,
        .deadline_ns = UINT64_MAX,
        .may_forward = true,
        .is_continued = step->operation != UPLOAD_LOOK_UP, /* which needs a barrier */
        .command = &step->command,
        .done = call_done,
        .ready = call_ready,
    };
    if (step->call.request == NULL) {
        dispatch_status_of_error(ERR_NOMEM, &step->call.status);
        call_done(&step->call);
    } else {
        dispatch_submit(upload->uploads->dispatch, &step->call);
    }
}

static void sweep_spool(struct upload_step *step)
{
    struct dispatch_upload *upload = step->upload;
    const bool is_open = upload_is_in_store(upload);
    pthread_mutex_lock(&upload->uploads->lock);
    upload->keeps_spool &= is_open;
    end_step(step);
    uploads_wake(upload->uploads);
    pthread_mutex_unlock(&upload->uploads->lock);
}

/* ---- the thread; under the lock ---- */

/* Its data has space for the id of an upload that it replaces. */
static struct upload_step *create_step(struct dispatch_upload *upload, uint64_t operation,
                                       uint64_t number)
{
    struct upload_step *step = memory_new(sizeof(*step) + FILE_ID_BYTES);
    *step = (struct upload_step){.upload = upload, .operation = operation, .number = number};
    return step;
}

/* Tells the cluster that the upload is alive, and how much its spool holds. */
static struct upload_step *report(struct dispatch_upload *upload)
{
    upload->reported_bytes = upload->kept_bytes;
    return create_step(upload, FILE_WRITE, upload->kept_bytes);
}

static struct upload_step *wind_up(struct dispatch_upload *upload, uint64_t now_ns)
{
    struct list *link;
    while ((link = list_pop_front(&upload->chunks)) != NULL) {
        free(LIST_ENTRY(link, struct upload_step, link));
    }
    if (upload->keeps_spool && upload->uploads->is_closing) {
        upload_give_up_spool(upload);
        uploads_wake(upload->uploads);
    }
    if (upload->keeps_spool && upload->reported_bytes < upload->kept_bytes) {
        return report(upload); /* its request has failed */
    }
    if (upload->keeps_spool && now_ns >= upload->alive_ns + UPLOAD_PATIENCE_NS) {
        return create_step(upload, UPLOAD_SWEEP_SPOOL, 0);
    }
    if (upload->running > 0 || !upload->may_be_in_log || upload->is_delivered) {
        return NULL;
    }
    upload->may_be_in_log = false;
    return create_step(upload, FILE_ABORT, 0);
}

static bool enter_window(struct uploads *uploads, uint64_t now_ns)
{
    uploads->chunk_due_ns = upload_pace_next_ns(&uploads->pace, now_ns);
    if (uploads->chunk_due_ns > now_ns) {
        return false;
    }
    upload_pace_start(&uploads->pace, now_ns);
    return true;
}

struct upload_step *upload_take_chunk(struct dispatch_upload *upload)
{
    if (upload->chunk_count-- == UPLOAD_QUEUE_CHUNKS) {
        tell_owner(upload);
    }
    struct list *link = list_pop_front(&upload->chunks);
    return LIST_ENTRY(link, struct upload_step, link);
}

/* NULL if it has no key, or another key has taken the slot. */
static struct keyed_upload *find_keyed(const struct dispatch_upload *upload)
{
    struct keyed_upload *keyed = &upload->uploads->keyed[upload->key % UPLOAD_KEYS_MAX];
    return upload->key != 0 && keyed->key == upload->key ? keyed : NULL;
}

/* The later attempt's abort may precede this one's FILE_BEGIN, so this one also removes itself. */
static void fail_if_replaced(struct dispatch_upload *upload)
{
    const struct keyed_upload *keyed = upload->has_replaced ? find_keyed(upload) : NULL;
    if (keyed != NULL && memcmp(keyed->newest_id, upload->id, FILE_ID_BYTES) != 0) {
        struct dispatch_status status;
        dispatch_status_of_refusal(COMMAND_UPLOAD_LOST, &status);
        upload_fail(upload, &status);
    }
}

/* The earlier upload with the same key is removed first, which frees its quota for this one. */
static struct upload_step *next_opening_step(struct dispatch_upload *upload)
{
    struct keyed_upload *keyed = find_keyed(upload);
    if (upload->key != 0 && !upload->has_replaced) {
        struct upload_step *step = keyed != NULL ? create_step(upload, FILE_ABORT, 0) : NULL;
        keyed = &upload->uploads->keyed[upload->key % UPLOAD_KEYS_MAX];
        keyed->key = upload->key;
        memcpy(keyed->newest_id, upload->id, FILE_ID_BYTES);
        upload->has_replaced = true;
        if (step != NULL) {
            step->is_replacing = true;
            memcpy(step->data, keyed->begun_id, FILE_ID_BYTES);
            return step;
        }
    }
    if (keyed != NULL) {
        memcpy(keyed->begun_id, upload->id, FILE_ID_BYTES);
    }
    upload->may_be_in_log = true;
    return create_step(upload, upload->phase == UPLOAD_IN_LOG ? FILE_BEGIN : FILE_BEGIN_OBJECT,
                       upload->announced_bytes);
}

/* For a request that names its upload, once that is found. */
static struct upload_step *next_resuming_step(struct dispatch_upload *upload)
{
    if (upload->action == DISPATCH_UPLOAD_DELETE) {
        return create_step(upload, FILE_ABORT, 0);
    }
    if (!upload->has_taken_over) {
        return create_step(upload, FILE_WRITE, upload->start_offset);
    }
    struct dispatch_status status = {.code = DISPATCH_OK};
    if (!upload->found.is_spooled || upload_take_spool(upload, &status)) {
        set_state(upload, DISPATCH_UPLOAD_OPEN);
    } else if (status.code != DISPATCH_OK) {
        upload_fail(upload, &status);
    }
    return NULL;
}

/* True if an APPEND has stored all of its bytes, and they do not go on to the bucket. */
static bool has_appended(const struct dispatch_upload *upload)
{
    return upload->resumption != 0 && upload->is_ended && upload->running == 0 &&
           upload->kept_bytes == upload->size_bytes &&
           (upload->phase == UPLOAD_IN_LOG || !upload_is_whole(upload));
}

static struct upload_step *next_step_of(struct dispatch_upload *upload, uint64_t now_ns)
{
    fail_if_replaced(upload);
    if (upload_is_over(upload)) {
        return wind_up(upload, now_ns);
    }
    if (upload->state == DISPATCH_UPLOAD_OPENING && upload->running == 0) {
        if (!upload->has_looked_up) {
            return upload_awaits_earlier(upload, now_ns) ? NULL
                                                         : create_step(upload, UPLOAD_LOOK_UP, 0);
        }
        if (upload->action <= DISPATCH_UPLOAD_CREATE) {
            return next_opening_step(upload);
        }
        struct upload_step *step = next_resuming_step(upload);
        if (step != NULL) {
            return step;
        }
    }
    if (upload->state != DISPATCH_UPLOAD_OPEN) {
        return NULL;
    }
    if (has_appended(upload)) {
        if (upload->phase != UPLOAD_IN_LOG && upload->reported_bytes < upload->kept_bytes) {
            return report(upload);
        }
        set_state(upload, DISPATCH_UPLOAD_STORED);
        return NULL;
    }
    if (upload->phase == UPLOAD_SPOOLED) {
        upload->phase = UPLOAD_NAMING;
        return create_step(upload, FILE_NAME_OBJECT, upload->size_bytes);
    }
    const bool has_gap = upload->resumption != 0 && upload->retry_count > 0;
    if (upload->phase == UPLOAD_PUT) {
        return upload->running == 0 ? create_step(upload, FILE_FINISH_OBJECT, upload->size_bytes)
                                    : NULL;
    }
    if (upload->phase == UPLOAD_IN_LOG && upload->chunk_count > 0 && !has_gap &&
        enter_window(upload->uploads, now_ns)) {
        return upload_take_chunk(upload);
    }
    if (upload->phase == UPLOAD_IN_LOG && upload->is_ended && upload->chunk_count == 0) {
        return upload->running == 0 ? create_step(upload, FILE_FINISH, upload->size_bytes) : NULL;
    }
    return now_ns >= upload->alive_ns + UPLOAD_ALIVE_NS ? report(upload) : NULL;
}

void uploads_end_turn(struct uploads *uploads, struct dispatch_upload *served)
{
    struct list own;
    list_init(&own);
    list_remove(&served->link);
    for (struct list *link = uploads->all.next; link != &uploads->all;) {
        struct dispatch_upload *upload = LIST_ENTRY(link, struct dispatch_upload, link);
        link = link->next;
        /* NOLINTNEXTLINE(clang-analyzer-core.Undefined*): `link` never reaches the list `own` */
        if (upload->owner == served->owner) {
            list_remove(&upload->link);
            list_push_back(&own, &upload->link);
        }
    }
    list_push_back(&own, &served->link);
    list_splice_back(&uploads->all, &own);
}

/* Apply takes the chunks of an APPEND only in order, so each waits for the one before it. */
static struct upload_step *next_retry(struct uploads *uploads, uint64_t now_ns)
{
    for (struct list *link = uploads->retries.next; link != &uploads->retries;) {
        struct upload_step *step = LIST_ENTRY(link, struct upload_step, link);
        struct dispatch_upload *upload = step->upload;
        link = link->next;
        if (step->retry_ns > now_ns) {
            break;
        }
        const bool is_early =
            upload->resumption != 0 && step->size > 0 && step->number > upload->kept_bytes;
        if (is_early && !upload_is_over(upload)) {
            step->begin_ns = now_ns; /* the one before has the patience */
            continue;
        }
        list_remove(&step->link);
        upload->retry_count--;
        if (!is_early) {
            return step;
        }
        end_step(step);
    }
    return NULL;
}

/* Also frees the uploads that have nothing left to do. */
static struct upload_step *next_step(struct uploads *uploads, uint64_t now_ns)
{
    struct upload_step *retry = next_retry(uploads, now_ns);
    if (retry != NULL) {
        return retry;
    }
    struct chat_stats stats;
    chat_get_stats(uploads->dispatch->chat, &stats);
    upload_pace_count_messages(&uploads->pace, stats.messages_applied, now_ns);
    uploads->chunk_due_ns = UINT64_MAX;
    for (struct list *link = uploads->all.next; link != &uploads->all;) {
        struct dispatch_upload *upload = LIST_ENTRY(link, struct dispatch_upload, link);
        struct upload_step *step = next_step_of(upload, now_ns);
        link = link->next;
        if (step != NULL) {
            upload->running++;
            upload->alive_ns = now_ns;
            uploads_end_turn(uploads, upload);
            return step;
        }
        if (upload->is_closed && upload_is_over(upload) && upload->running == 0 &&
            !upload->holds_spool) {
            list_remove(&upload->link);
            uploads->count--;
            upload_destroy(upload);
        }
    }
    return NULL;
}

static void await_work(struct uploads *uploads, uint64_t now_ns)
{
    if (uploads->count > 0) {
        uint64_t wait_ns = list_is_empty(&uploads->retries) ? UPLOAD_ALIVE_NS / 8 : UPLOAD_RETRY_NS;
        (void)thread_wait_until(&uploads->changed, &uploads->lock,
                                MIN(uploads->chunk_due_ns, now_ns + wait_ns));
    } else if (!uploads->is_stopping) {
        pthread_cond_wait(&uploads->changed, &uploads->lock);
    }
}

static void *run(void *context)
{
    struct uploads *uploads = context;
    pthread_mutex_lock(&uploads->lock);
    while (!uploads->is_stopping || uploads->count > 0) {
        uint64_t now_ns = clock_monotonic_ns(clock_system());
        struct list *completed = list_pop_front(&uploads->completed);
        struct upload_step *step = completed != NULL
                                       ? LIST_ENTRY(completed, struct upload_step, link)
                                       : next_step(uploads, now_ns);
        if (step == NULL) {
            await_work(uploads, now_ns);
            continue;
        }
        pthread_mutex_unlock(&uploads->lock);
        if (completed != NULL) {
            dispatch_complete(&step->call);
        } else if (step->operation == UPLOAD_SWEEP_SPOOL) {
            sweep_spool(step);
        } else {
            submit(step, now_ns);
        }
        pthread_mutex_lock(&uploads->lock);
    }
    pthread_mutex_unlock(&uploads->lock);
    return NULL;
}

/* ---- life ---- */

/* Under the lock. */
static bool find_slot(const struct dispatch_upload *upload, bool is_pool_full)
{
    const size_t count = upload->uploads->count;
    if (count >= 2 * (size_t)UPLOADS_MAX) {
        return false;
    }
    if (!is_pool_full) {
        return count < UPLOADS_MAX || upload_evict_for(upload, UPLOAD_NODE_SLOTS, 1) != NULL;
    }
    struct dispatch_upload *evicted = upload_evict_for(upload, UPLOAD_POOL_SLOTS, 1);
    if (evicted != NULL) {
        evicted->has_passed_charge = true;
    }
    return evicted != NULL;
}

bool uploads_add(struct uploads *uploads, struct dispatch_upload *upload, bool is_pool_full,
                 struct dispatch_status *status)
{
    pthread_mutex_lock(&uploads->lock);
    if (!uploads->has_thread &&
        thread_start_masked(&uploads->thread, "uploads", run, uploads) == 0) {
        uploads->has_thread = true;
    }
    bool is_added = uploads->has_thread && find_slot(upload, is_pool_full);
    if (is_added) {
        list_push_back(&uploads->all, &upload->link);
        uploads->count++;
        pthread_cond_signal(&uploads->changed);
    } else {
        dispatch_status_set(status, DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED",
                            "%s: try again later",
                            is_pool_full ? "this node has no memory left for another upload"
                                         : "too many uploads are under way on this node");
    }
    pthread_mutex_unlock(&uploads->lock);
    return is_added;
}

void uploads_start(struct uploads *uploads, struct bucket *bucket, struct spools *spools)
{
    uploads->dispatch = bucket->dispatch;
    uploads->bucket = bucket;
    uploads->spools = spools;
    pthread_mutex_init(&uploads->lock, NULL);
    pthread_cond_init(&uploads->changed, NULL);
    pthread_cond_init(&uploads->spool_changed, NULL);
    pthread_cond_init(&uploads->step_ended, NULL);
    list_init(&uploads->all);
    list_init(&uploads->completed);
    list_init(&uploads->retries);
}

/* Under the lock. */
static bool has_open_to_remove(const struct uploads *uploads)
{
    LIST_FOR_EACH (link, &uploads->all) {
        const struct dispatch_upload *upload = LIST_ENTRY(link, struct dispatch_upload, link);
        if (upload->resumption != 0 && upload->phase != UPLOAD_IN_LOG && upload_is_over(upload) &&
            (upload->keeps_spool || upload->running > 0 ||
             (upload->may_be_in_log && !upload->is_delivered))) {
            return true;
        }
    }
    return false;
}

void dispatch_close_uploads(struct dispatch *dispatch)
{
    struct uploads *uploads = dispatch_state_of(dispatch, &files_service);
    const uint64_t end_ns = clock_monotonic_ns(clock_system()) + UPLOAD_CLOSE_NS;
    struct dispatch_status status;
    dispatch_status_of_outcome(dispatch, &(struct node_request){.outcome = NODE_DRAINING}, &status);
    pthread_mutex_lock(&uploads->lock);
    uploads->is_closing = true;
    LIST_FOR_EACH (link, &uploads->all) {
        struct dispatch_upload *upload = LIST_ENTRY(link, struct dispatch_upload, link);
        if (upload->keeps_spool && !upload_is_whole(upload)) {
            upload_fail(upload, &status);
        }
    }
    uploads_wake(uploads);
    while (has_open_to_remove(uploads) && clock_monotonic_ns(clock_system()) < end_ns) {
        (void)thread_wait_until(&uploads->step_ended, &uploads->lock, end_ns);
    }
    pthread_mutex_unlock(&uploads->lock);
}

void uploads_stop(struct uploads *uploads)
{
    pthread_mutex_lock(&uploads->lock);
    LIST_FOR_EACH (link, &uploads->all) {
        struct dispatch_upload *upload = LIST_ENTRY(link, struct dispatch_upload, link);
        CHECK(upload->is_closed);
        upload->keeps_spool = false;
        upload->state = DISPATCH_UPLOAD_FAILED;
    }
    uploads->is_stopping = true;
    uploads_wake(uploads);
    pthread_mutex_unlock(&uploads->lock);
    if (uploads->has_thread) {
        pthread_join(uploads->thread, NULL);
    }
    if (uploads->has_spool_thread) {
        pthread_join(uploads->spool_thread, NULL);
    }
    pthread_cond_destroy(&uploads->step_ended);
    pthread_cond_destroy(&uploads->spool_changed);
    pthread_cond_destroy(&uploads->changed);
    pthread_mutex_destroy(&uploads->lock);
}
