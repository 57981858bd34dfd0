/* The audit file: its queue, its thread, and reopening. */
#include "auth/audit.h"

#include "auth/secret_file.h"
#include "base/check.h"
#include "base/errors.h"
#include "base/list.h"
#include "base/memory.h"
#include "base/thread.h"
#include "base/utc.h"
#include "base/write.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <jansson.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

struct audit_line {
    struct list link;
    size_t size;
    char text[];
};

struct audit {
    atomic_uint_fast64_t dropped;
    pthread_t thread;
    pthread_mutex_t lock; /* all below */
    pthread_cond_t changed;
    struct list lines;
    size_t queued_bytes; /* with what the thread is writing */
    uint64_t untold;     /* lines dropped since the last notice */
    struct {
        int64_t credit_ms; /* time that is not spent on lines yet */
        int64_t at_ms;
    } refusals[AUDIT_KINDS]; /* by kind; unused for AUDIT_DEED */
    int fd;
    int next_fd; /* of audit_switch(); -1: none */
    bool is_stopping;
    char node_id[];
};

/* ---- the file ---- */

int audit_open_file(const char *path, int *fd, char *error, size_t error_size)
{
    int opened =
        open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC | O_NOCTTY | O_NONBLOCK, 0600);
    if (opened < 0) {
        int number = errno;
        snprintf(error, error_size, "%s: cannot be written: %s", path, strerror(number));
        return number == ENOENT || number == ENOTDIR ? ERR_NOT_FOUND
               : number == EACCES || number == EPERM ? ERR_ACCESS
                                                     : ERR_IO;
    }
    struct stat status;
    int rc = 0;
    if (fstat(opened, &status) != 0) {
        snprintf(error, error_size, "%s: %s", path, strerror(errno));
        rc = ERR_IO;
    } else if (S_ISREG(status.st_mode) && (status.st_mode & S_IWOTH) != 0) {
        snprintf(error, error_size, "%s: others can write to it; run: chmod o-rw %s", path, path);
        rc = ERR_ACCESS;
    } else if (!S_ISREG(status.st_mode) && !S_ISCHR(status.st_mode)) {
        snprintf(error, error_size, "%s: is not a regular file", path);
        rc = ERR_INVALID;
    }
    if (rc != 0) {
        close(opened);
        return rc;
    }
    *fd = opened;
    return 0;
}

/* ---- lines ---- */

/* A JSON string of any bytes; NULL becomes null. */
static json_t *text_value(struct bytes bytes)
{
    char clean[3 * AUDIT_TEXT_BYTES_MAX + 1];
    size_t size = 0;
    if (bytes.data == NULL) {
        return json_null();
    }
    const char *data = bytes.data;
    for (size_t i = 0; i < bytes.size && i < AUDIT_TEXT_BYTES_MAX;) {
        struct bytes rest = {data + i, bytes.size - i};
        size_t count = bytes_utf8_character(rest);
        memcpy(clean + size, count > 0 ? data + i : "\xef\xbf\xbd", count > 0 ? count : 3);
        size += count > 0 ? count : 3;
        i += count > 0 ? count : 1;
    }
    return json_stringn(clean, size);
}

static struct bytes bytes_of(const char *text)
{
    return text == NULL ? (struct bytes){NULL, 0} : bytes_of_text(text);
}

/* NULL without memory. */
static struct audit_line *make_line(const struct audit *audit, const struct audit_event *event)
{
    const struct utc_text time = utc_format(event->time_ms, UTC_MILLISECONDS);
    json_auto_t *json = json_pack(
        "{ss ss so so so so so}", "time", time.text, "node", audit->node_id, "subject",
        text_value(bytes_of(event->subject)), "address", text_value(bytes_of(event->address)),
        "method", text_value(bytes_of(event->method)), "target", text_value(event->target),
        "result", text_value(bytes_of(event->result)));
    if (json == NULL) {
        return NULL;
    }
    size_t size = json_dumpb(json, NULL, 0, JSON_COMPACT | JSON_ENSURE_ASCII);
    struct audit_line *line = size == 0 ? NULL : malloc(sizeof(*line) + size + 1);
    if (line != NULL) {
        line->size = json_dumpb(json, line->text, size, JSON_COMPACT | JSON_ENSURE_ASCII) + 1;
        line->text[line->size - 1] = '\n';
    }
    return line;
}

/* With the lock held. Takes the line; false: it was dropped. */
static bool enqueue(struct audit *audit, struct audit_line *line)
{
    if (line == NULL || audit->queued_bytes + line->size > AUDIT_QUEUE_BYTES ||
        audit->is_stopping) {
        free(line);
        return false;
    }
    audit->queued_bytes += line->size;
    list_push_back(&audit->lines, &line->link);
    pthread_cond_broadcast(&audit->changed);
    return true;
}

static void drop(struct audit *audit, uint64_t lines)
{
    atomic_fetch_add(&audit->dropped, lines);
    audit->untold += lines;
}

/* With the lock held: what was dropped is told before the next line. */
static void enqueue_notice(struct audit *audit, int64_t time_ms)
{
    char result[48];
    snprintf(result, sizeof(result), "DROPPED %" PRIu64, audit->untold);
    const struct audit_event notice = {.time_ms = time_ms, .method = "audit", .result = result};
    if (enqueue(audit, make_line(audit, &notice))) {
        audit->untold = 0;
    }
}

/* With the lock held. The time is that of a wall clock, which may be set back. */
static bool takes_refusal(struct audit *audit, const struct audit_event *event)
{
    static const int64_t line_ms = 1000 / AUDIT_REFUSALS_PER_SECOND;
    if (event->kind == AUDIT_DEED) {
        return true;
    }
    int64_t *credit_ms = &audit->refusals[event->kind].credit_ms;
    int64_t *at_ms = &audit->refusals[event->kind].at_ms;
    int64_t passed_ms = event->time_ms > *at_ms ? event->time_ms - *at_ms : 0;
    *at_ms = event->time_ms;
    *credit_ms = passed_ms >= AUDIT_REFUSALS_BURST * line_ms - *credit_ms
                     ? AUDIT_REFUSALS_BURST * line_ms
                     : *credit_ms + passed_ms;
    if (*credit_ms < line_ms) {
        return false;
    }
    *credit_ms -= line_ms;
    return true;
}

void audit_write(struct audit *audit, const struct audit_event *event)
{
    if (audit == NULL) {
        return;
    }
    pthread_mutex_lock(&audit->lock);
    bool is_taken = takes_refusal(audit, event);
    if (!is_taken) {
        drop(audit, 1);
    }
    pthread_mutex_unlock(&audit->lock);
    if (!is_taken) {
        return;
    }
    struct audit_line *line = make_line(audit, event);
    pthread_mutex_lock(&audit->lock);
    if (audit->untold > 0) {
        enqueue_notice(audit, event->time_ms);
    }
    if (!enqueue(audit, line)) {
        drop(audit, 1);
    }
    pthread_mutex_unlock(&audit->lock);
}

uint64_t audit_dropped_total(const struct audit *audit)
{
    return audit == NULL ? 0 : atomic_load(&audit->dropped);
}

/* ---- the thread ---- */

/* With the lock held, and not while it writes. */
static void take_next_file(struct audit *audit)
{
    if (audit->next_fd >= 0) {
        close(audit->fd);
        audit->fd = audit->next_fd;
        audit->next_fd = -1;
    }
}

static void *run(void *context)
{
    struct audit *audit = context;
    pthread_mutex_lock(&audit->lock);
    for (;;) {
        take_next_file(audit);
        struct list *link = list_pop_front(&audit->lines);
        if (link == NULL && audit->is_stopping) {
            break;
        }
        if (link == NULL) {
            pthread_cond_wait(&audit->changed, &audit->lock);
            continue;
        }
        struct audit_line *line = LIST_ENTRY(link, struct audit_line, link);
        int fd = audit->fd;
        pthread_mutex_unlock(&audit->lock);
        bool is_written = write_all(fd, line->text, line->size) == 0;
        pthread_mutex_lock(&audit->lock);
        audit->queued_bytes -= line->size;
        if (!is_written) {
            drop(audit, 1);
        }
        free(line);
    }
    pthread_mutex_unlock(&audit->lock);
    return NULL;
}

static void release(struct audit *audit)
{
    close(audit->fd);
    pthread_mutex_destroy(&audit->lock);
    pthread_cond_destroy(&audit->changed);
    free(audit);
}

int audit_create(const char *node_id, int fd, struct audit **out)
{
    struct audit *audit = memory_new(sizeof(*audit) + strlen(node_id) + 1);
    memcpy(audit->node_id, node_id, strlen(node_id) + 1);
    audit->fd = fd;
    audit->next_fd = -1;
    list_init(&audit->lines);
    pthread_mutex_init(&audit->lock, NULL);
    pthread_cond_init(&audit->changed, NULL);
    int rc = thread_start_masked(&audit->thread, "audit", run, audit);
    if (rc != 0) {
        release(audit);
        return rc;
    }
    *out = audit;
    return 0;
}

void audit_switch(struct audit *audit, int fd)
{
    pthread_mutex_lock(&audit->lock);
    if (audit->next_fd >= 0) {
        close(audit->next_fd);
    }
    audit->next_fd = fd;
    pthread_cond_broadcast(&audit->changed);
    pthread_mutex_unlock(&audit->lock);
}

void audit_destroy(struct audit *audit)
{
    if (audit == NULL) {
        return;
    }
    pthread_mutex_lock(&audit->lock);
    audit->is_stopping = true;
    pthread_cond_broadcast(&audit->changed);
    pthread_mutex_unlock(&audit->lock);
    (void)pthread_join(audit->thread, NULL);
    CHECK(list_is_empty(&audit->lines));
    if (audit->next_fd >= 0) {
        close(audit->next_fd);
    }
    release(audit);
}
