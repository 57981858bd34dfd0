/* When to order a certificate. Pure: the caller passes the time and the random numbers.
 *
 * All times are in milliseconds since 1970, by the CA's clock as far as it is known. A node whose
 * own clock is wrong thus neither orders over and over, nor lets its certificate expire. */
#ifndef RAFTOGRAM_ACME_SCHEDULE_H
#define RAFTOGRAM_ACME_SCHEDULE_H

#include <stdint.h>

#define ACME_HOUR_MS INT64_C(3600000)
#define ACME_DELAY_MS_MAX 20000 /* keeps nodes from ordering at the same time */
#define ACME_RETRY_AFTER_MS_MAX (24 * ACME_HOUR_MS)
#define ACME_CLOCK_CHECK_MS (6 * ACME_HOUR_MS)
#define ACME_CLOCK_ERROR_MS_MAX 60000
#define ACME_WINDOW_CHECK_MS_MIN 60000
#define ACME_EARLY_RENEWAL_GAP_MS (24 * ACME_HOUR_MS)

struct acme_validity {
    int64_t begin_ms;
    int64_t end_ms;
};

/* What a restart must not forget. */
struct acme_backoff {
    uint32_t failures;
    int64_t wait_ms; /* from the moment of saving */
};

struct acme_schedule {
    int64_t offset_ms; /* the CA's time minus the caller's monotonic time */
    int64_t renew_ms;  /* INT64_MIN: there is no certificate for all names */
    struct acme_validity validity;
    uint64_t random;  /* the certificate's, so that the same window gives the same time */
    int64_t floor_ms; /* before which no window makes a renewal due */
    bool is_early;    /* a window has brought the renewal forward */
    uint32_t failures;
    /* These two are monotonic times, which a correction of the clock leaves alone. */
    int64_t hold_until_ms;
    int64_t check_ms;
};

/* `now_ms` is a monotonic time throughout. `saved` was written `age_ms` ago by the wall clock,
 * which may have been set back since. */
void acme_schedule_init(struct acme_schedule *schedule, int64_t now_ms, int64_t wall_ms,
                        struct acme_backoff saved, int64_t age_ms, uint64_t random);
/* Plans the renewal of a certificate for when a third of its lifetime is left. */
void acme_schedule_set_certificate(struct acme_schedule *schedule, struct acme_validity validity,
                                   uint64_t random);
/* RFC 9773, 4.2: moves the renewal to a random time in the CA's window, but leaves a tenth of the
 * lifetime. Whatever the CA suggests, early renewals are ACME_EARLY_RENEWAL_GAP_MS apart. */
void acme_schedule_set_window(struct acme_schedule *schedule, struct acme_validity window);
/* True if the CA's window should be read now. */
bool acme_schedule_wants_window(const struct acme_schedule *schedule, int64_t now_ms);
/* Plans the next check by the Retry-After of a window, which is 0 if there was none. */
void acme_schedule_plan_check(struct acme_schedule *schedule, int64_t now_ms,
                              int64_t retry_after_ms);
/* Notes that the CA was asked for its time. `ca_ms` is 0 if it gave none. Returns by how much the
 * schedule's clock was corrected. */
int64_t acme_schedule_set_time(struct acme_schedule *schedule, int64_t now_ms, int64_t ca_ms);

/* The monotonic time of the next order, and not before `now_ms`. */
int64_t acme_schedule_order_ms(const struct acme_schedule *schedule, int64_t now_ms);
/* The same of the next order, or check of the clock and the window. */
int64_t acme_schedule_wake_ms(const struct acme_schedule *schedule, int64_t now_ms);
/* True if the certificate is missing or due for renewal, whatever the backoff. */
bool acme_schedule_is_due(const struct acme_schedule *schedule, int64_t now_ms);

/* Returns the backoff after one more failure: at most five orders fall into any hour.
 * `retry_after_ms` is the CA's wish, or 0. */
struct acme_backoff acme_schedule_next_backoff(const struct acme_schedule *schedule, int64_t now_ms,
                                               int64_t retry_after_ms);
/* Ends an order. After a success, `backoff` is zero. */
void acme_schedule_end_order(struct acme_schedule *schedule, int64_t now_ms,
                             struct acme_backoff backoff);

#endif
