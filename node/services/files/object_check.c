/* Reads a few objects at a time, and compares them with their files' records. */
#include "services/files/object_check.h"

#include "base/errors.h"
#include "chat/accounts/share_queries.h"
#include "chat/files/file_queries.h"

#include <string.h>

struct probe {
    struct file_object object; /* begins with the file's id */
    uint64_t size_bytes;
    struct s3_call *get; /* NULL: the file is empty, so its object is never read */
};

struct step {
    struct object_check *check;
    struct dispatch_status *status;
    struct chat *chat;
    struct bucket_waiter waiter;
    struct buf record;
    struct buf sums;
    struct buf chunk;
    size_t probe_count;
    struct probe probes[OBJECT_CHECK_GETS_MAX];
};

static bool succeeds(struct step *step, int rc)
{
    if (rc != 0) {
        dispatch_status_of_error(rc, step->status);
    }
    return rc == 0;
}

/* Errors: ERR_NOT_FOUND (the file is not served from the bucket), those of the store. */
static int find_object(struct step *step, const uint8_t *id, struct probe *out)
{
    struct file file;
    const int rc = chat_find_file(step->chat, id, &step->record, &file);
    if (rc != 0 || file.state < FILE_UNATTACHED || file.is_in_bucket == 0) {
        return rc != 0 ? rc : ERR_NOT_FOUND;
    }
    *out = (struct probe){.object = file_object_of(id, file.tag), .size_bytes = file.size_bytes};
    return 0;
}

static uint64_t wanted_bytes(const struct step *step, const struct probe *probe)
{
    return step->check->is_quick ? 1 : probe->size_bytes;
}

static void start_get(struct step *step, struct probe *probe)
{
    const uint64_t size = wanted_bytes(step, probe);
    char key[FILE_OBJECT_KEY_BYTES + 1];
    file_object_write_key(&probe->object, key);
    s3_close(probe->get);
    probe->get = NULL;
    s3_get(step->waiter.bucket->s3, key, probe->size_bytes - size, size, &step->waiter.events,
           &probe->get);
}

/* Adds the size of the get to `bytes`. */
static int start_probe(struct step *step, const uint8_t *id, uint64_t *bytes)
{
    struct probe *probe = &step->probes[step->probe_count];
    int rc = find_object(step, id, probe);
    if (rc == 0 && probe->size_bytes > 0) {
        start_get(step, probe);
        *bytes += wanted_bytes(step, probe);
    }
    step->probe_count += rc == 0;
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

/* Errors: those of the get. */
static int read_object(struct step *step, const struct probe *probe)
{
    uint8_t last;
    if (step->check->is_quick) {
        return bucket_read(&step->waiter, probe->get, &last, 1);
    }
    int rc = 0;
    for (uint64_t i = 0; rc == 0 && i < file_count_chunks(probe->size_bytes); i++) {
        rc = bucket_read_chunk(&step->waiter, probe->get, probe->size_bytes, buf_bytes(&step->sums),
                               i, &step->chunk);
    }
    return rc;
}

static bool finish_probe(struct step *step, struct probe *probe)
{
    struct object_check *check = step->check;
    const uint8_t *id = probe->object.bytes;
    buf_reset(&step->sums);
    int rc = probe->get != NULL ? chat_read_file_sums(step->chat, id, &step->sums) : 0;
    if (rc != 0) {
        return rc == ERR_NOT_FOUND || succeeds(step, rc);
    }
    rc = probe->get != NULL ? read_object(step, probe) : 0;
    for (int reads = 1; reads < S3_READS_MAX && s3_is_damage(rc); reads++) {
        start_get(step, probe);
        rc = read_object(step, probe);
    }
    if (s3_is_damage(rc)) {
        struct probe now = *probe;
        if (find_object(step, id, &now) == ERR_NOT_FOUND ||
            memcmp(&now.object, &probe->object, sizeof(now.object)) != 0) {
            return true; /* it has just been removed or moved */
        }
        check->damaged[check->damaged_count++] =
            (struct damaged_object){probe->object, rc == ERR_NOT_FOUND};
        check->missing_count += rc == ERR_NOT_FOUND;
    } else if (rc != 0) {
        bucket_fail(step->waiter.bucket, step->status);
        return false;
    }
    check->file_count++;
    check->object_count += probe->get != NULL;
    check->bytes += probe->size_bytes;
    memcpy(check->last_id, id, FILE_ID_BYTES);
    check->has_more = true;
    return true;
}

/* Small objects are requested together, and a large one ends the batch. */
static bool check_batch(struct step *step)
{
    struct object_check *check = step->check;
    struct id_page page = {.count = check->has_more ? 1 : 0};
    memcpy(page.ids[0], check->last_id, FILE_ID_BYTES);
    bool is_good = succeeds(step, chat_turn_id_page(step->chat, RECORD_PREFIX(file_record), &page));
    size_t taken = 0;
    uint64_t bytes = 0;
    step->probe_count = 0;
    while (is_good && taken < page.count && step->probe_count < OBJECT_CHECK_GETS_MAX &&
           bytes < S3_BUFFER_BYTES) {
        is_good = succeeds(step, start_probe(step, page.ids[taken++], &bytes));
    }
    for (size_t i = 0; i < step->probe_count; i++) {
        is_good = is_good && finish_probe(step, &step->probes[i]);
        s3_close(step->probes[i].get);
    }
    if (is_good) {
        check->has_more = taken > 0;
        memcpy(check->last_id, page.ids[taken > 0 ? taken - 1 : 0], FILE_ID_BYTES);
    }
    return is_good;
}

bool object_check_step(struct object_check *check, struct bucket *bucket,
                       struct dispatch_status *status)
{
    const uint64_t end_ns = clock_monotonic_ns(clock_system()) + OBJECT_CHECK_STEP_NS;
    struct step step = {.check = check, .status = status, .chat = bucket->dispatch->chat};
    bool is_good;
    check->file_count = check->object_count = check->bytes = 0;
    check->missing_count = check->damaged_count = 0;
    bucket_waiter_init(&step.waiter, bucket);
    do {
        is_good = check_batch(&step);
    } while (is_good && check->has_more && clock_monotonic_ns(clock_system()) < end_ns &&
             check->damaged_count + OBJECT_CHECK_GETS_MAX <= OBJECT_CHECK_DAMAGED_MAX);
    bucket_waiter_finish(&step.waiter);
    buf_finish(&step.record);
    buf_finish(&step.sums);
    buf_finish(&step.chunk);
    return is_good;
}
