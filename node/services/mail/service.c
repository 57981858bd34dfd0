/* The methods and the life of the service `mail`. */
#include "chat/record_codec.h"
#include "dispatch/command_rows.h"
#include "services/mail/outbox.h"
#include "services/mail/reports.h"

extern const struct command_rule mail_rules[];
extern const struct refusal_row mail_refusals[];
extern const struct method_row mail_reset_methods[];
extern const struct method_row mail_status_methods[];

static const struct metric metric_rows[] = {
    METRIC_ROW_AS(METRIC_COUNTER, mail_figures, sent, "mail_sent_total", NULL,
                  "Mails that the relay has accepted."),
    METRIC_ROW_AS(METRIC_COUNTER, mail_figures, failed, "mail_failed_total", NULL,
                  "Attempts to send a mail that have failed."),
    METRIC_ROW_AS(METRIC_COUNTER, mail_figures, dropped, "mail_dropped_total", NULL,
                  "Requested resets and notices that were never attempted."),
    METRIC_ROW_AS(METRIC_GAUGE, mail_figures, queued, "mail_queued", NULL,
                  "Mails that wait for the relay."),
};

static void read_figures(void *context, void *figures)
{
    struct mail_state *state = context;
    const size_t queued = mailer_count(state->mailer);
    pthread_mutex_lock(&state->lock);
    state->figures.queued = queued;
    memcpy(figures, &state->figures, sizeof(state->figures));
    pthread_mutex_unlock(&state->lock);
}

static int start(struct dispatch *dispatch, void *context)
{
    struct mail_state *state = context;
    const int rc = mailer_create(mail_report_attempt, state, &state->mailer);
    if (rc != 0) {
        return rc;
    }
    state->dispatch = dispatch;
    pthread_mutex_init(&state->lock, NULL);
    list_init(&state->resets);
    list_init(&state->held);
    pthread_cond_init(&state->outbox_changed, NULL);
    list_init(&state->awaited);
    pthread_cond_init(&state->awaited_changed, NULL);
    reset_queue_init(&state->requested);
    state->metrics = (struct metric_source){.rows = metric_rows,
                                            .row_count = RECORD_COUNT(metric_rows),
                                            .size = sizeof(struct mail_figures),
                                            .read = read_figures,
                                            .context = state};
    dispatch_add_metrics(dispatch, &state->metrics);
    return 0;
}

/* A call may be waiting for the relay. */
static void stop(void *context)
{
    struct mail_state *state = context;
    reset_queue_stop(&state->requested);
    mail_outbox_stop(state);
    mailer_stop(state->mailer);
}

static void finish(void *context)
{
    struct mail_state *state = context;
    dispatch_remove_metrics(state->dispatch, &state->metrics);
    reset_queue_finish(&state->requested);
    mailer_destroy(state->mailer);
    pthread_cond_destroy(&state->awaited_changed);
    pthread_cond_destroy(&state->outbox_changed);
    pthread_mutex_destroy(&state->lock);
}

const struct service mail_service = {
    .methods = {mail_reset_methods, mail_status_methods},
    .rules = mail_rules,
    .refusals = mail_refusals,
    .state_size = sizeof(struct mail_state),
    .start = start,
    .end_streams = stop,
    .stop = stop,
    .finish = finish,
};
