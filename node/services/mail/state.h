/* The state of the service `mail`, for its files. */
#ifndef RAFTOGRAM_SERVICES_MAIL_STATE_H
#define RAFTOGRAM_SERVICES_MAIL_STATE_H

#include "base/log_limit.h"
#include "base/metric.h"
#include "dispatch/handler.h"
#include "services/mail/mail.h"
#include "services/mail/reset_queue.h"

struct mail_figures {
    uint64_t sent;
    uint64_t failed;
    uint64_t dropped;
    uint64_t queued;
};

struct mail_state {
    struct dispatch *dispatch;
    struct mailer *mailer;
    struct metric_source metrics;
    struct reset_queue requested;
    pthread_t outbox_thread;
    bool has_outbox_thread;
    atomic_bool is_stopping;
    pthread_mutex_t lock; /* guards the rest */
    struct mail_options options;
    struct mail_figures figures;
    /* reports.c */
    struct log_limit failures[MAIL_LANES];
    struct log_limit drops;
    struct log_limit given_up;
    int64_t last_sent_ms;
    uint64_t next_success_ns; /* an earlier success is not worth a log entry */
    /* awaited.c */
    struct list awaited;
    pthread_cond_t awaited_changed;
    bool is_watching;
    /* handlers_reset.c */
    struct list resets;
    /* outbox.c */
    struct list held;
    pthread_cond_t outbox_changed;
};

static inline struct mail_state *mail_state_of(const struct dispatch *dispatch)
{
    return dispatch_state_of(dispatch, &mail_service);
}

#endif
