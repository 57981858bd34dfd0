/* Failures are replicated, so that any node shows them. Their rate is limited, so that neither a
 * dead relay nor anybody's requests can fill a log. */
#include "services/mail/reports.h"

#include "base/log.h"
#include "chat/mail/mail.h"
#include "services/mail/proposals.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CUT_MARK "... (see the log)"
#define SUCCESS_INTERVAL_NS (60 * NS_PER_S)

static_assert(MAIL_ADDRESS_BYTES_MAX <= ACCOUNT_EMAIL_BYTES_MAX, "a recipient fits a note");

static void forget_note(struct node_request *request)
{
    struct mail_proposal *proposal = CONTAINER_OF(request, struct mail_proposal, request);
    mail_proposal_finish(proposal);
    free(proposal);
}

void mail_note(struct mail_state *state, const struct mail_change *change)
{
    struct mail_proposal *proposal = NEW(*proposal);
    mail_encode_command(change, &proposal->command);
    mail_propose(state->dispatch, proposal, NODE_OWNER_JOBS, forget_note);
}

/* `about` tells this failure from others with the same error. `to` enters the log only if the error
 * may quote it anyway. */
static void report_failure(struct mail_state *state, struct log_limit *limit, const char *about,
                           const char *purpose, const char *user_id, const char *to,
                           const char *error)
{
    char text[LOG_LIMIT_TEXT_BYTES];
    uint64_t suppressed = 0;
    (void)snprintf(text, sizeof(text), "%s %s %.200s", purpose, about, error);
    pthread_mutex_lock(&state->lock);
    const bool passes =
        log_limit_passes(limit, clock_monotonic_ns(clock_system()), text, &suppressed);
    state->next_success_ns = passes ? 0 : state->next_success_ns;
    pthread_mutex_unlock(&state->lock);
    if (!passes) {
        return;
    }
    if (limit == &state->given_up) {
        log_warn("mail", "a mail was given up", LOG_STR("event", "mail_given_up"),
                 LOG_STR("purpose", purpose), LOG_STR("user", user_id), LOG_STR("error", error),
                 LOG_U64("suppressed", suppressed));
    } else {
        log_warn("mail", "a mail was not sent", LOG_STR("event", "mail_failed"),
                 LOG_STR("purpose", purpose), LOG_STR("user", user_id), LOG_STR("error", error),
                 LOG_U64("suppressed", suppressed));
    }
    const struct mail_summary summary = mail_summarize(error);
    mail_note(state,
              &(struct mail_change){.operation = MAIL_NOTE_FAILURE,
                                    .user_id = bytes_of_text(user_id),
                                    .email = bytes_of_text(strchr(error, '@') != NULL ? to : ""),
                                    .purpose = bytes_of_text(purpose),
                                    .error = bytes_of_text(summary.text)});
}

struct mail_summary mail_summarize(const char *error)
{
    struct mail_summary summary;
    size_t size = strlen(error);
    const bool is_cut = size > MAIL_FAILURE_BYTES_MAX;
    size = is_cut ? MAIL_FAILURE_BYTES_MAX - strlen(CUT_MARK) : size;
    while (size > 0 && ((uint8_t)error[size] & 0xc0) == 0x80) { /* within a character */
        size--;
    }
    (void)snprintf(summary.text, sizeof(summary.text), "%.*s%s", (int)size, error,
                   is_cut ? CUT_MARK : "");
    return summary;
}

static void report_success(struct mail_state *state)
{
    const uint64_t now_ns = clock_monotonic_ns(clock_system());
    pthread_mutex_lock(&state->lock);
    state->figures.sent++;
    state->last_sent_ms = clock_wall_ms(clock_system());
    const bool is_due = now_ns >= state->next_success_ns;
    state->next_success_ns = is_due ? now_ns + SUCCESS_INTERVAL_NS : state->next_success_ns;
    pthread_mutex_unlock(&state->lock);
    if (is_due) {
        mail_note(state, &(struct mail_change){.operation = MAIL_NOTE_SUCCESS});
    }
}

void mail_report_attempt(void *context, const struct mail *mail)
{
    struct mail_state *state = context;
    if (mail->outcome == MAIL_ACCEPTED) {
        report_success(state);
        return;
    }
    pthread_mutex_lock(&state->lock);
    state->figures.failed++;
    pthread_mutex_unlock(&state->lock);
    /* The next leader sends bulk mail that was canceled. */
    if (mail->lane != MAIL_BULK || mail->outcome != MAIL_CANCELED) {
        const bool is_one_of_many = mail->lane == MAIL_BULK && mail->outcome == MAIL_UNUSABLE;
        report_failure(state, &state->failures[mail->lane], is_one_of_many ? "" : mail->user_id,
                       mail->purpose, mail->user_id, mail->to, mail->error);
    }
}

void mail_report_given_up(struct mail_state *state, const char *purpose, const char *user_id,
                          const char *cause)
{
    char error[MAIL_ERROR_BYTES_MAX + 1];
    (void)snprintf(error, sizeof(error), "given up: %s", cause);
    report_failure(state, &state->given_up, user_id, purpose, user_id, "", error);
}

void mail_report_drop(struct mail_state *state, const char *purpose, const char *user_id,
                      const char *error)
{
    pthread_mutex_lock(&state->lock);
    state->figures.dropped++;
    pthread_mutex_unlock(&state->lock);
    report_failure(state, &state->drops, user_id, purpose, user_id, "", error);
}
