/* The provider's lifetime and metrics. */
#include "base/errors.h"
#include "base/log.h"
#include "base/memory.h"
#include "provider/provider_internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#define STOP_GRACE_S 1

static const struct metric rows[] = {
    METRIC_ROW_AS(METRIC_COUNTER, provider_counts, fetches, "provider_fetches_total", NULL,
                  "Attempts to fetch the keys of an identity provider."),
    METRIC_ROW_AS(METRIC_COUNTER, provider_counts, fetches_failed, "provider_fetches_failed_total",
                  NULL, "Those in which the keys or the discovery document could not be fetched."),
    METRIC_ROW_AS(METRIC_GAUGE, provider_counts, fetched_s, "provider_fetched_timestamp_seconds",
                  NULL, "When the oldest key set was last fetched, since 1970; 0: not yet."),
    METRIC_ROW_AS(METRIC_COUNTER, provider_counts, logins, "oidc_callbacks_total", NULL,
                  "OpenID Connect callbacks that this node has handled."),
    METRIC_ROW_AS(METRIC_COUNTER, provider_counts, logins_failed, "oidc_callbacks_failed_total",
                  NULL, "Those that did not yield a valid ID token."),
};

static void read_metrics(void *context, void *out)
{
    struct provider *provider = context;
    struct provider_counts *counts = out;
    int64_t oldest_ms = INT64_MAX;
    pthread_mutex_lock(&provider->lock);
    *counts = provider->counts;
    for (size_t i = 0; i < AUTH_KEY_SOURCE_COUNT; i++) {
        int64_t fetched_ms = provider->sources[i].fetched_ms;
        if (provider->config->origins[i].url[0] != '\0' && fetched_ms < oldest_ms) {
            oldest_ms = fetched_ms;
        }
    }
    pthread_mutex_unlock(&provider->lock);
    counts->fetched_s = oldest_ms == INT64_MAX ? 0 : (uint64_t)oldest_ms / 1000;
}

struct metric_source *provider_metrics(struct provider *provider)
{
    return &provider->metrics;
}

bool provider_get_label(struct provider *provider, char *out, size_t out_size)
{
    pthread_mutex_lock(&provider->lock);
    bool is_on = provider->config->oidc.issuer[0] != '\0';
    snprintf(out, out_size, "%s", provider->config->oidc.label);
    pthread_mutex_unlock(&provider->lock);
    return is_on;
}

bool provider_is_discovered(struct provider *provider)
{
    pthread_mutex_lock(&provider->lock);
    bool is_known = provider->sources[AUTH_KEYS_OIDC].discovery.token_endpoint[0] != '\0';
    pthread_mutex_unlock(&provider->lock);
    return is_known;
}

struct provider *provider_create(struct auth *auth, struct fetch *fetch, const char *data_dir,
                                 struct provider_config *config)
{
    struct provider *provider = NEW(struct provider);
    provider->auth = auth;
    provider->fetch = fetch;
    provider->data_dir = data_dir;
    provider->config = config;
    provider->metrics = (struct metric_source){.rows = rows,
                                               .row_count = sizeof(rows) / sizeof(rows[0]),
                                               .size = sizeof(struct provider_counts),
                                               .read = read_metrics,
                                               .context = provider};
    pthread_mutex_init(&provider->lock, NULL);
    pthread_cond_init(&provider->changed, NULL);
    list_init(&provider->logins);
    for (int kind = 0; kind < AUTH_KEY_SOURCE_COUNT; kind++) {
        struct source *source = &provider->sources[kind];
        source->provider = provider;
        source->kind = kind;
        list_init(&source->waiters);
        source_restore(source, config);
    }
    return provider;
}

/* Called with the lock held. */
static int configure_sources(struct provider *provider, const struct provider_config *before)
{
    int rc = 0;
    for (size_t i = 0; i < AUTH_KEY_SOURCE_COUNT; i++) {
        rc = source_configure(&provider->sources[i], before) != 0 ? ERR_NOMEM : rc;
    }
    return rc;
}

int provider_start(struct provider *provider)
{
    pthread_mutex_lock(&provider->lock);
    int rc = configure_sources(provider, NULL);
    pthread_mutex_unlock(&provider->lock);
    return rc;
}

void provider_reconfigure(struct provider *provider, struct provider_config *config)
{
    pthread_mutex_lock(&provider->lock);
    struct provider_config *before = provider->config;
    provider->config = config;
    int rc = configure_sources(provider, before);
    pthread_mutex_unlock(&provider->lock);
    provider_config_release(before);
    if (rc != 0) {
        log_error("provider", "cannot start a thread: keys are not fetched until the next reload");
    }
}

bool provider_stop(struct provider *provider)
{
    if (provider == NULL) {
        return true;
    }
    pthread_mutex_lock(&provider->lock);
    provider->is_stopping = true;
    pthread_cond_broadcast(&provider->changed);
    pthread_mutex_unlock(&provider->lock);
    struct timespec until;
    clock_gettime(CLOCK_MONOTONIC, &until);
    until.tv_sec += STOP_GRACE_S;
    bool is_stopped = true;
    for (size_t i = 0; i < AUTH_KEY_SOURCE_COUNT; i++) {
        struct source *source = &provider->sources[i];
        if (source->has_thread &&
            pthread_clockjoin_np(source->thread, NULL, CLOCK_MONOTONIC, &until) != 0) {
            is_stopped = false;
        }
    }
    return is_stopped;
}

void provider_destroy(struct provider *provider)
{
    if (provider == NULL) {
        return;
    }
    for (size_t i = 0; i < AUTH_KEY_SOURCE_COUNT; i++) {
        documents_finish(&provider->sources[i].documents);
    }
    provider_config_release(provider->config);
    pthread_cond_destroy(&provider->changed);
    pthread_mutex_destroy(&provider->lock);
    free(provider);
}
