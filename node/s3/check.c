/* Checks access to the bucket with each kind of call. */
#include "base/errors.h"
#include "base/isolation.h"
#include "base/log.h"
#include "base/sha256.h"
#include "s3/s3_internal.h"

#include <errno.h>
#include <semaphore.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define CONTENT "raftogram checks its access to this bucket. This object may be deleted.\n"
#define CONTENT_BYTES (sizeof(CONTENT) - 1)

struct check {
    struct s3 *s3;
    const char *key;
    sem_t changes;
    struct s3_events events;
    char error[S3_ERROR_BYTES];
};

static void on_changed(void *context)
{
    sem_post(context);
}

/* Waits for the call's end, and closes it. A get is read into `content`. */
static int await(struct check *check, struct s3_call *call, char *content)
{
    size_t size = 0;
    int rc;
    for (;;) {
        size += content != NULL ? s3_read(call, content + size, CONTENT_BYTES - size) : 0;
        rc = s3_poll(call);
        if (rc != S3_RUNNING) {
            break;
        }
        sem_wait(&check->changes);
    }
    if (rc != 0 && check->error[0] == '\0') {
        snprintf(check->error, sizeof(check->error), "%s", s3_error(call));
    }
    s3_close(call);
    return rc;
}

static int put(struct check *check)
{
    uint8_t hash[S3_SHA256_BYTES];
    struct s3_call *call;
    int rc = ERR_IO;
    sha256(bytes_of_text(CONTENT), hash);
    const int fd = memfd_create("s3-check", MFD_CLOEXEC);
    if (fd < 0 || write(fd, CONTENT, CONTENT_BYTES) != (ssize_t)CONTENT_BYTES) {
        snprintf(check->error, sizeof(check->error), "cannot prepare an object: %s",
                 strerror(errno));
    } else {
        s3_put(check->s3, check->key, fd, CONTENT_BYTES, hash, &check->events, &call);
        rc = await(check, call, NULL);
    }
    if (fd >= 0) {
        close(fd);
    }
    return rc;
}

static int get(struct check *check)
{
    char content[CONTENT_BYTES];
    struct s3_call *call;
    s3_get(check->s3, check->key, 0, CONTENT_BYTES, &check->events, &call);
    int rc = await(check, call, content);
    if (rc == 0 && memcmp(content, CONTENT, CONTENT_BYTES) != 0) {
        snprintf(check->error, sizeof(check->error),
                 "the store returned other bytes than it was given; check files.s3.endpoint");
        return ERR_CORRUPT;
    }
    return rc;
}

/* After get(), so a denial is not about s3:GetObject. A store that reports missing objects works
 * without listings, and some have none at all. */
static int list(struct check *check)
{
    char content[CONTENT_BYTES];
    struct s3_call *call;
    s3_get(check->s3, S3_ABSENT_KEY, 0, CONTENT_BYTES, &check->events, &call);
    int rc = await(check, call, content);
    if (rc != 0 && rc != ERR_NOT_FOUND) {
        return rc;
    }
    check->error[0] = '\0';
    s3_list(check->s3, S3_ABSENT_KEY, strcspn(S3_ABSENT_KEY, "0"), &check->events, &call);
    rc = await(check, call, NULL);
    if (rc == ERR_ACCESS) {
        log_warn("s3", "without listings, a node may not notice another cluster on its prefix",
                 LOG_STR("event", "s3_listing_denied"), LOG_STR("reason", check->error));
    }
    return rc == ERR_ACCESS || rc == ERR_INVALID || rc == ERR_NOT_FOUND ? 0 : rc;
}

int s3_check(struct s3 *s3, const char *key, char *error, size_t error_size)
{
    if (isolation_is_on()) {
        log_warn("s3", "the bucket is not tried, because " ISOLATION_REASON,
                 LOG_STR("event", "s3_check_skipped"));
        return 0;
    }
    struct check check = {.s3 = s3, .key = key, .events = {on_changed, &check.changes, 0}};
    sem_init(&check.changes, 0, 0);
    int rc = put(&check);
    if (rc == 0) {
        struct s3_call *call;
        rc = ERR_CORRUPT;
        for (int reads = 0; reads < S3_READS_MAX && s3_is_damage(rc); reads++) {
            check.error[0] = '\0';
            rc = get(&check);
        }
        s3_delete(s3, key, &check.events, &call);
        int deleted = await(&check, call, NULL);
        rc = rc != 0 ? rc : deleted;
    }
    rc = rc == 0 ? list(&check) : rc;
    sem_destroy(&check.changes);
    if (rc != 0) {
        snprintf(error, error_size, "%s", check.error[0] != '\0' ? check.error : error_text(rc));
    }
    return rc;
}
