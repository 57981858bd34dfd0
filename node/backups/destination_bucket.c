/* A destination in an S3 bucket: waits for the calls of the asynchronous client. */
#include "backups/destination.h"

#include "base/errors.h"
#include "base/memory.h"
#include "base/sha256.h"
#include "base/write.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

#define LOOK_MS 100
#define PAGES_MAX 1000000
#define STALLED_PAGES_MAX 100 /* in a row, with only repeated keys or those of other programs */

struct bucket {
    struct destination base;
    struct config_s3 config;
    struct s3 *s3;
};

/* Calls that run together. */
struct calls {
    struct errand *errand;
    int wake_fd;
    struct s3_events events;
    size_t count;
    struct call {
        struct s3_call *s3;
        int fd;      /* of a put; else -1 */
        uint8_t *at; /* these two: of a get */
        size_t left;
    } items[BATCH_OBJECTS_MAX];
};

static void wake(void *context)
{
    (void)eventfd_write(((struct calls *)context)->wake_fd, 1);
}

static int calls_init(struct calls *calls, struct errand *errand)
{
    *calls = (struct calls){.errand = errand,
                            .wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK),
                            .events = {.changed = wake, .context = calls}};
    return calls->wake_fd >= 0 ? 0 : ERR_FILES;
}

static void calls_finish(struct calls *calls)
{
    for (size_t i = 0; i < calls->count; i++) {
        s3_close(calls->items[i].s3);
        if (calls->items[i].fd >= 0) {
            close(calls->items[i].fd);
        }
    }
    if (calls->wake_fd >= 0) {
        close(calls->wake_fd);
    }
}

static struct call *calls_add(struct calls *calls)
{
    calls->items[calls->count] = (struct call){.fd = -1};
    return &calls->items[calls->count++];
}

/* Returns once all have ended, or the watch's error. */
static int calls_wait(struct calls *calls)
{
    for (;;) {
        bool is_running = false;
        for (size_t i = 0; i < calls->count; i++) {
            struct call *call = &calls->items[i];
            if (call->left > 0) {
                const size_t size = s3_read(call->s3, call->at, call->left);
                call->at += size;
                call->left -= size;
            }
            is_running |= s3_poll(call->s3) == S3_RUNNING;
        }
        if (!is_running) {
            return 0;
        }
        struct pollfd wanted = {.fd = calls->wake_fd, .events = POLLIN};
        eventfd_t ignored;
        if (poll(&wanted, 1, LOOK_MS) > 0) {
            (void)eventfd_read(calls->wake_fd, &ignored);
            continue;
        }
        const int rc = errand_look(calls->errand);
        if (rc != 0) {
            return rc;
        }
    }
}

/* The client's remedies name the keys of files.s3. */
static int fail(struct errand *errand, struct s3_call *call)
{
    const char *text = s3_error(call);
    const char *key = strstr(text, "files.s3.");
    return key == NULL ? errand_fail(errand, s3_poll(call), "%s", text)
                       : errand_fail(errand, s3_poll(call), "%.*sbackups%s", (int)(key - text),
                                     text, key + strlen("files"));
}

static int start_put(struct s3 *s3, struct calls *calls, struct transfer *item)
{
    struct call *call = calls_add(calls);
    uint8_t hash[S3_SHA256_BYTES];
    sha256(buf_bytes(&item->data), hash);
    call->fd = memfd_create("backup", MFD_CLOEXEC);
    if (call->fd < 0 || write_all(call->fd, item->data.data, item->data.size) != 0) {
        return call->fd < 0 ? ERR_FILES : ERR_NOMEM;
    }
    s3_put(s3, item->key, call->fd, item->data.size, hash, &calls->events, &call->s3);
    return 0;
}

static int start_range(struct s3 *s3, struct calls *calls, const char *key, uint64_t offset,
                       uint64_t size, struct buf *out)
{
    struct call *call = calls_add(calls);
    buf_reset(out);
    call->at = buf_extend(out, size);
    call->left = size;
    if (call->at == NULL) {
        return ERR_NOMEM;
    }
    s3_get(s3, key, offset, size, &calls->events, &call->s3);
    return 0;
}

static int start_get(struct s3 *s3, struct calls *calls, struct transfer *item)
{
    return start_range(s3, calls, item->key, item->offset, item->size, &item->data);
}

static int start_removal(struct s3 *s3, struct calls *calls, struct transfer *item)
{
    s3_delete(s3, item->key, &calls->events, &calls_add(calls)->s3);
    return 0;
}

static int run(struct destination *destination, struct batch *batch,
               int (*start)(struct s3 *s3, struct calls *calls, struct transfer *item))
{
    SCOPED(calls) calls = {.wake_fd = -1};
    int rc = calls_init(&calls, destination->errand);
    for (size_t i = 0; i < batch->count && rc == 0; i++) {
        rc = start(((struct bucket *)destination)->s3, &calls, &batch->items[i]);
    }
    rc = rc == 0 ? calls_wait(&calls) : rc;
    for (size_t i = 0; i < calls.count && rc == 0; i++) {
        const int result = s3_poll(calls.items[i].s3);
        if (start == start_get && (result == ERR_NOT_FOUND || result == ERR_CORRUPT)) {
            batch->items[i].rc = result;
        } else if (result != 0) {
            rc = fail(destination->errand, calls.items[i].s3);
        }
    }
    return rc;
}

static int put(struct destination *destination, struct batch *batch)
{
    return run(destination, batch, start_put);
}

static int get(struct destination *destination, struct batch *batch)
{
    return run(destination, batch, start_get);
}

static int remove_objects(struct destination *destination, struct batch *batch)
{
    return run(destination, batch, start_removal);
}

int destination_read_object(struct s3 *s3, struct errand *errand, const char *key, uint64_t offset,
                            uint64_t size, struct buf *out)
{
    SCOPED(calls) calls = {.wake_fd = -1};
    int rc = calls_init(&calls, errand);
    rc = rc == 0 ? start_range(s3, &calls, key, offset, size, out) : rc;
    rc = rc == 0 ? calls_wait(&calls) : rc;
    if (rc == 0 && s3_poll(calls.items[0].s3) != 0) {
        rc = errand_fail(errand, s3_poll(calls.items[0].s3), "%s", s3_error(calls.items[0].s3));
    }
    return rc;
}

/* ---- listings ---- */

struct listing {
    const char *folder;
    char after[KEY_BYTES];
    struct buf token; /* empty: the next page begins behind `after` */
    bool is_skipping; /* the last key is in a folder at the top, whose other keys are not needed */
    int pages;
    int stalled_pages;
    listed_fn each;
    void *context;
};

static void pass_key(struct listing *listing, const char *key)
{
    /* A key that was cut ends with 'z', and a start behind that could skip others. */
    if (strcmp(key, listing->after) > 0 && key[strlen(key) - 1] != 'z') {
        memcpy(listing->after, key, sizeof(listing->after));
    }
}

static int take_object(struct listing *listing, struct s3_object *object)
{
    const size_t shared = strlen(listing->folder);
    if (strncmp(object->key, listing->folder, shared) != 0) {
        return 0;
    }
    if (shared > 0) {
        pass_key(listing, object->key);
        return listing->each(listing->context, object->key + shared, object->size_bytes);
    }
    if (strcmp(object->key, listing->after) <= 0) {
        return 0;
    }
    char *slash = strchr(object->key, '/');
    listing->is_skipping = slash != NULL && slash - object->key == CLUSTER_ID_HEX_BYTES;
    if (!listing->is_skipping) {
        pass_key(listing, object->key);
        return 0;
    }
    *slash = '\0';
    (void)snprintf(listing->after, sizeof(listing->after), "%.*s/z", CLUSTER_ID_HEX_BYTES,
                   object->key);
    return listing->each(listing->context, object->key, 0);
}

static int turn_page(struct bucket *bucket, struct listing *listing, struct bytes token,
                     bool has_advanced)
{
    listing->stalled_pages = has_advanced ? 0 : listing->stalled_pages + 1;
    if (listing->stalled_pages > (token.size > 0 ? STALLED_PAGES_MAX : 0) ||
        ++listing->pages == PAGES_MAX) {
        return errand_fail(bucket->base.errand, ERR_IO,
                           "%s%s: the listing does not advance; give the backups their own prefix",
                           bucket->base.shown, listing->folder);
    }
    buf_reset(&listing->token);
    if (!listing->is_skipping || !has_advanced) {
        buf_append(&listing->token, token.data, token.size);
    }
    return buf_failed(&listing->token) ? ERR_NOMEM : 0;
}

static int list_page(struct bucket *bucket, struct listing *listing, bool *has_more)
{
    char before[KEY_BYTES];
    memcpy(before, listing->after, sizeof(before));
    struct calls calls;
    int rc = calls_init(&calls, bucket->base.errand);
    struct call *call = calls_add(&calls);
    if (rc == 0) {
        rc = s3_list_page(bucket->s3, before, strlen(listing->folder), buf_bytes(&listing->token),
                          &calls.events, &call->s3);
    }
    rc = rc == 0 ? calls_wait(&calls) : rc;
    rc = rc == 0 && s3_poll(call->s3) != 0 ? fail(calls.errand, call->s3) : rc;
    for (struct s3_object object; rc == 0 && s3_page_next(call->s3, &object);) {
        rc = take_object(listing, &object);
    }
    *has_more = rc == 0 && s3_page_is_truncated(call->s3);
    if (*has_more) {
        rc =
            turn_page(bucket, listing, s3_page_token(call->s3), strcmp(listing->after, before) > 0);
    }
    calls_finish(&calls);
    return rc == 0 ? errand_look(bucket->base.errand) : rc;
}

static int list(struct destination *destination, const char *folder, listed_fn each, void *context)
{
    struct listing listing = {.folder = folder, .each = each, .context = context};
    /* All of our names sort after "0". Some stores mistake a start at a folder for its end. */
    (void)snprintf(listing.after, sizeof(listing.after), "%s0", folder);
    int rc = 0;
    for (bool has_more = true; rc == 0 && has_more;) {
        rc = list_page((struct bucket *)destination, &listing, &has_more);
    }
    buf_finish(&listing.token);
    return rc;
}

static void close_bucket(struct destination *destination)
{
    s3_destroy(((struct bucket *)destination)->s3);
    free(destination);
}

int destination_open_bucket(const struct config_s3 *config, struct errand *errand,
                            struct destination **out)
{
    static const struct destination_ops ops = {
        .put = put, .get = get, .remove = remove_objects, .list = list, .close = close_bucket};
    struct bucket *bucket = NEW(struct bucket);
    *bucket = (struct bucket){.base = {.ops = &ops, .errand = errand}, .config = *config};
    (void)snprintf(bucket->base.shown, sizeof(bucket->base.shown), "%s/%s", config->bucket,
                   config->prefix);
    const struct s3_options options = {
        .endpoint = bucket->config.endpoint,
        .bucket = bucket->config.bucket,
        .region = bucket->config.region,
        .prefix = bucket->config.prefix,
        .niceness = getpriority(PRIO_PROCESS, (id_t)gettid()),
        .is_quiet = true,
        .is_virtual_hosted = config->addressing == CONFIG_S3_VIRTUAL,
    };
    struct s3_secrets *secrets;
    int rc = s3_secrets_read(config->credentials_file, config->ca_file, &secrets, errand->error,
                             sizeof(errand->error));
    rc = rc == 0 ? s3_create(&options, secrets, &bucket->s3) : rc;
    if (rc != 0) {
        free(bucket);
        return rc;
    }
    *out = &bucket->base;
    return 0;
}
