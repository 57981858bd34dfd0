/* The state that the files of this module share. */
#ifndef RAFTOGRAM_PROVIDER_INTERNAL_H
#define RAFTOGRAM_PROVIDER_INTERNAL_H

#include "base/list.h"
#include "base/log_limit.h"
#include "provider/cache.h"
#include "provider/config.h"
#include "provider/discovery.h"
#include "provider/schedule.h"

#include <pthread.h>

enum source_phase { SOURCE_IDLE, SOURCE_FETCHING, SOURCE_SAVING };

struct source {
    struct provider *provider;
    enum auth_key_source kind;
    /* Under the provider's lock. */
    pthread_t thread;
    bool has_thread;
    enum source_phase phase;
    struct schedule schedule;
    struct list waiters;
    size_t waiter_count;
    struct discovery discovery; /* of the current origin; zeroed: not known */
    int64_t fetched_ms;         /* wall time of the last success; 0: none */
    /* The thread's. */
    struct origin origin;       /* of `documents` */
    struct documents documents; /* the last good ones */
    bool is_saved;
    uint64_t retry_after_s; /* the longest that the current fetch was given */
};

struct provider {
    struct auth *auth;
    struct fetch *fetch;
    const char *data_dir;
    struct metric_source metrics;
    pthread_mutex_t lock; /* guards the rest */
    pthread_cond_t changed;
    struct provider_config *config;
    bool is_stopping;
    struct source sources[AUTH_KEY_SOURCE_COUNT];
    struct list logins;
    struct log_limit login_log;
    struct log_limit roles_log;
    struct provider_counts {
        uint64_t fetches;
        uint64_t fetches_failed;
        uint64_t fetched_s;
        uint64_t logins;
        uint64_t logins_failed;
    } counts;
};

/* ---- source.c ---- */

/* Hands the saved keys of the configured origin to auth. Before the source's thread starts. */
void source_restore(struct source *source, const struct provider_config *config);
/* Adapts a source to provider->config, which replaces `before` (may be NULL), and has its keys
 * fetched. Called with the lock held. Errors: ERR_NOMEM (no thread). */
[[nodiscard]] int source_configure(struct source *source, const struct provider_config *before);

#endif
