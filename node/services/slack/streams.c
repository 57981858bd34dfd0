/* What passes between the relay and a frontend's thread. */
#include "base/check.h"
#include "base/errors.h"
#include "base/log.h"
#include "services/slack/relay_internal.h"

#include <stdlib.h>

/* ---- the frontend's side ---- */

/* The thread takes all changed streams at once, so only the first one has to wake it. */
static void unlock_changed(struct slack_stream *stream)
{
    struct relay *relay = stream->relay;
    const bool is_first = list_is_empty(&relay->changed);
    if (list_is_empty(&stream->changed_link)) {
        list_push_back(&relay->changed, &stream->changed_link);
    }
    pthread_mutex_unlock(&relay->lock);
    if (is_first) {
        mailbox_wake(&relay->bell);
    }
}

bool slack_is_interaction(const struct slack_event_key *key)
{
    return key->lane == SLACK_LANE_INTERACTIONS;
}

void slack_stream_take(struct slack_stream *stream, struct slack_stream_news *out)
{
    pthread_mutex_lock(&stream->relay->lock);
    *out = stream->news;
    stream->news.batch = NULL;
    pthread_mutex_unlock(&stream->relay->lock);
}

void slack_stream_next(struct slack_stream *stream)
{
    pthread_mutex_lock(&stream->relay->lock);
    stream->is_asked = true;
    unlock_changed(stream);
}

void slack_stream_acknowledge(struct slack_stream *stream, const struct slack_event_key *key)
{
    pthread_mutex_lock(&stream->relay->lock);
    if (stream->acks.size < RELAY_ACKS_MAX * sizeof(*key)) {
        buf_append(&stream->acks, key, sizeof(*key));
    }
    unlock_changed(stream);
}

void slack_stream_return(struct slack_stream *stream, const struct slack_event_key *key)
{
    pthread_mutex_lock(&stream->relay->lock);
    stream->returned = *key;
    unlock_changed(stream);
}

void slack_stream_close(struct slack_stream *stream)
{
    pthread_mutex_lock(&stream->relay->lock);
    stream->is_closed = true;
    unlock_changed(stream);
}

/* ---- the thread's side ---- */

static void unlock_news(struct slack_stream *stream)
{
    if (!stream->is_closed) {
        stream->wake(stream->context);
    }
    pthread_mutex_unlock(&stream->relay->lock);
}

void stream_tell_ready(struct slack_stream *stream)
{
    if (!stream->is_ready && !stream->has_ended) {
        stream->is_ready = true;
        pthread_mutex_lock(&stream->relay->lock);
        stream->news.is_ready = true;
        stream->news.socket_count = stream->bot->stream_count;
        unlock_news(stream);
    }
}

void stream_give(struct slack_stream *stream, struct slack_batch *batch)
{
    list_remove(&stream->hungry_link);
    pthread_mutex_lock(&stream->relay->lock);
    CHECK(stream->news.batch == NULL);
    stream->news.batch = batch;
    unlock_news(stream);
}

void stream_end(struct slack_stream *stream, const struct dispatch_status *status)
{
    list_remove(&stream->hungry_link);
    if (!stream->has_ended) {
        stream->has_ended = true;
        pthread_mutex_lock(&stream->relay->lock);
        stream->news.status = *status;
        unlock_news(stream);
    }
}

void stream_destroy(struct slack_stream *stream)
{
    stream->relay->counts.sockets--;
    slack_batch_destroy(stream->news.batch);
    access_drop_caller(&stream->caller);
    buf_finish(&stream->acks);
    free(stream);
}

void slack_relay_note_error(struct relay *relay, int error)
{
    uint64_t suppressed;
    if (log_limit_passes(&relay->error_log, relay->now_ns, error_text(error), &suppressed)) {
        log_warn("slack", "events cannot be read; trying again",
                 LOG_STR("event", "slack_events_delayed"), LOG_STR("error", error_text(error)),
                 LOG_U64("suppressed", suppressed));
    }
}
