/* An upload waits either for its client or for the cluster, and has a deadline for each. */
#include "common/upload.h"

#include "base/clock.h"
#include "base/errors.h"

/* A client may pause for 60 s. */
#define CLIENT_WAIT_S 61
/* Instead, while memory for uploads or the spool is short. */
#define PRESSED_WAIT_S 8
/* Dispatch reports a lost cluster sooner, unless the node's thread hangs. */
#define CLUSTER_WAIT_S 60
/* While either is short, less than this does not count as progress. */
#define PROGRESS_BYTES_MIN (16u << 10)

static bool awaits_client(const struct upload *upload)
{
    return upload->is_accepted && !upload->is_full && !upload->is_whole;
}

static bool is_pressed(const struct upload *upload)
{
    return net_is_short_for(upload->port, NET_UPLOADS) ||
           dispatch_upload_is_pressed(upload->dispatch);
}

static void renew_deadline(struct upload *upload)
{
    uint64_t wait_s = awaits_client(upload) ? PRESSED_WAIT_S : CLUSTER_WAIT_S;
    upload->recent_bytes = 0;
    upload->progress_ns = net_now_ns(upload->loop);
    net_timer_set(&upload->deadline, upload->progress_ns + wait_s * NS_PER_S);
}

/* Memory may become short during a pause, so the timer expires several times. False: the pause is
 * too long. */
static bool extend_pause(struct upload *upload)
{
    uint64_t now_ns = net_now_ns(upload->loop);
    uint64_t end_ns = upload->progress_ns + CLIENT_WAIT_S * NS_PER_S;
    uint64_t next_ns = now_ns + PRESSED_WAIT_S * NS_PER_S;
    if (now_ns >= end_ns || is_pressed(upload)) {
        return false;
    }
    net_timer_set(&upload->deadline, next_ns < end_ns ? next_ns : end_ns);
    return true;
}

static void on_deadline(struct net_timer *timer)
{
    struct upload *upload = CONTAINER_OF(timer, struct upload, deadline);
    struct dispatch_status status;
    if (awaits_client(upload) && extend_pause(upload)) {
        return;
    }
    if (awaits_client(upload)) {
        dispatch_status_set(&status, DISPATCH_DEADLINE_EXCEEDED, "UPLOAD_STALLED",
                            "the upload made no progress for %d s: try again",
                            (int)((net_now_ns(upload->loop) - upload->progress_ns) / NS_PER_S));
    } else {
        dispatch_status_set(&status, DISPATCH_UNAVAILABLE, NULL,
                            "the cluster did not respond for %d s: send the file to another node",
                            CLUSTER_WAIT_S);
    }
    upload->events->ended(upload, NULL, &status);
}

static void on_news(struct net_task *task)
{
    struct upload *upload = CONTAINER_OF(task, struct upload, news);
    if (upload->dispatch == NULL) {
        upload->events->closed(upload);
        return;
    }
    const struct Raftogram__V1__File *file = NULL;
    struct dispatch_status status = {.code = DISPATCH_OK};
    enum dispatch_upload_state state = dispatch_upload_poll(upload->dispatch, &file, &status);
    if (state == DISPATCH_UPLOAD_STORED || state == DISPATCH_UPLOAD_FAILED) {
        upload->events->ended(upload, state == DISPATCH_UPLOAD_STORED ? file : NULL, &status);
    } else if (state == DISPATCH_UPLOAD_OPEN && (!upload->is_accepted || upload->is_full)) {
        upload->is_accepted = true;
        upload->is_full = false;
        renew_deadline(upload);
        upload->events->writable(upload);
    } else if (state == DISPATCH_UPLOAD_OPEN && upload->is_whole) {
        renew_deadline(upload);
    }
}

/* Any thread. */
static void on_changed(void *context)
{
    struct upload *upload = context;
    net_post(upload->loop, &upload->news);
}

int upload_open(struct upload *upload, struct dispatch *dispatch,
                const struct dispatch_caller *caller, const struct dispatch_upload_head *head,
                struct dispatch_status *status)
{
    struct dispatch_upload_head pooled = *head;
    pooled.pool = upload->port;
    pooled.is_pool_full =
        !net_take_arriving(upload->port, NET_UPLOADS, 0, DISPATCH_UPLOAD_BYTES_MAX);
    const struct dispatch_upload_events events = {.changed = on_changed, .context = upload};
    upload->news.run = on_news;
    int rc = dispatch_upload_open(dispatch, caller, &pooled, &events, &upload->dispatch, status);
    if (rc != 0) {
        if (!pooled.is_pool_full) {
            net_give_arriving(upload->port, NET_UPLOADS, DISPATCH_UPLOAD_BYTES_MAX);
        }
        return rc;
    }
    net_timer_init(&upload->deadline, upload->loop, on_deadline);
    renew_deadline(upload);
    return 0;
}

size_t upload_write(struct upload *upload, struct bytes data)
{
    if (data.size == 0) {
        return 0;
    }
    size_t taken = dispatch_upload_write(upload->dispatch, data);
    upload->is_full = taken < data.size;
    upload->recent_bytes += taken;
    if (upload->is_full || upload->recent_bytes >= PROGRESS_BYTES_MIN || !is_pressed(upload)) {
        renew_deadline(upload);
    }
    return taken;
}

void upload_end(struct upload *upload)
{
    upload->is_whole = true;
    renew_deadline(upload);
    dispatch_upload_end(upload->dispatch);
}

void upload_close(struct upload *upload)
{
    if (upload->dispatch == NULL) {
        return;
    }
    if (dispatch_upload_close(upload->dispatch)) {
        net_give_arriving(upload->port, NET_UPLOADS, DISPATCH_UPLOAD_BYTES_MAX);
    }
    upload->dispatch = NULL;
    net_timer_set(&upload->deadline, NET_NEVER);
    net_post(upload->loop, &upload->news); /* it may be queued already, so it reports the end */
}
