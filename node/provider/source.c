/* The thread of one key source: discovery, keys, the cache file, and those who wait for a fetch. */
#include "base/errors.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/text_file.h"
#include "base/thread.h"
#include "provider/provider_internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define REASON_BYTES_MAX 768
#define QUOTED_BYTES_MAX 512 /* of an error's body */

static const struct {
    const char *name; /* in log lines */
    const char *file;
} kinds[AUTH_KEY_SOURCE_COUNT] = {
    [AUTH_KEYS_JWT] = {"jwt", "jwt-keys"},
    [AUTH_KEYS_OIDC] = {"oidc", "oidc-keys"},
};

struct waiter {
    struct list link;
    void (*done)(void *context);
    void *context;
};

static bool is_same_origin(const struct origin *a, const struct origin *b)
{
    return a->is_issuer == b->is_issuer && strcmp(a->url, b->url) == 0;
}

/* ---- one request, awaited ---- */

struct download {
    struct provider *provider;
    const char *url;
    struct buf body;
    char reason[REASON_BYTES_MAX];
    uint64_t retry_after_s;
    int rc;
    bool is_done; /* under the provider's lock */
};

static void on_response(void *context, const struct fetch_response *response)
{
    struct download *download = context;
    struct provider *provider = download->provider;
    download->rc = response->rc;
    if (response->rc != 0) {
        snprintf(download->reason, sizeof(download->reason), "%s%s", response->error,
                 response->rc == ERR_ACCESS ? "; for a private CA, set auth.ca_file" : "");
    } else if (response->status != 200) {
        /* A page of HTML has nothing but its head in so few bytes. */
        const struct bytes body = text_trim(response->body);
        const bool is_quoted = body.size > 0 && !bytes_has_prefix(body, bytes_of_text("<"));
        const int size = body.size < QUOTED_BYTES_MAX ? (int)body.size : QUOTED_BYTES_MAX;
        snprintf(download->reason, sizeof(download->reason), "HTTP status %d%s%s%.*s",
                 response->status,
                 response->status / 100 == 3 ? "; redirects are not followed" : "",
                 is_quoted ? ": " : "", size, is_quoted ? (const char *)body.data : "");
        download->retry_after_s = response->retry_after_s;
        download->rc = ERR_IO;
    } else {
        buf_append(&download->body, response->body.data, response->body.size);
        download->rc = buf_failed(&download->body) ? ERR_NOMEM : 0;
    }
    pthread_mutex_lock(&provider->lock);
    download->is_done = true;
    pthread_cond_broadcast(&provider->changed);
    pthread_mutex_unlock(&provider->lock);
}

static int get(struct download *download, const struct provider_config *config, size_t bytes_max)
{
    struct provider *provider = download->provider;
    const struct fetch_request request = {
        .url = download->url,
        .headers = {"Accept: application/json, application/jwk-set+json"},
        .ca = buf_bytes(&config->ca),
        .response_bytes_max = bytes_max,
        .timeout_ms = PROVIDER_TIMEOUT_MS,
    };
    int rc = fetch_start(provider->fetch, &request, on_response, download);
    pthread_mutex_lock(&provider->lock);
    while (rc == 0 && !download->is_done) {
        pthread_cond_wait(&provider->changed, &provider->lock);
    }
    pthread_mutex_unlock(&provider->lock);
    return rc != 0 ? rc : download->rc;
}

/* Replaces `kept` with the body of a good download, or reports a bad one. */
static bool conclude(struct source *source, struct download *download, int rc, struct buf *kept)
{
    if (rc == 0) {
        source->is_saved &= bytes_equal(buf_bytes(kept), buf_bytes(&download->body));
        buf_finish(kept);
        *kept = download->body;
        return true;
    }
    buf_finish(&download->body);
    if (download->retry_after_s > source->retry_after_s) {
        source->retry_after_s = download->retry_after_s;
    }
    /* ERR_NOT_FOUND: a reload has changed the origin meanwhile, and another fetch follows. */
    if (rc != ERR_CLOSED && rc != ERR_NOT_FOUND) {
        log_warn(
            "provider",
            source->documents.jwks.size > 0
                ? "cannot fetch from the identity provider: its last good keys stay in use"
                : "cannot fetch from the identity provider: its tokens are refused until then",
            LOG_STR("event", "provider_fetch_failed"), LOG_STR("source", kinds[source->kind].name),
            LOG_STR("url", download->url),
            LOG_STR("reason", download->reason[0] != '\0' ? download->reason : error_text(rc)));
    }
    return false;
}

/* ---- documents ---- */

static int take_discovery(struct source *source, struct bytes text, char *reason, size_t size)
{
    struct provider *provider = source->provider;
    struct discovery discovery;
    int rc = discovery_parse(text, source->origin.url, source->kind == AUTH_KEYS_OIDC, &discovery,
                             reason, size);
    pthread_mutex_lock(&provider->lock);
    if (rc == 0 && is_same_origin(&source->origin, &provider->config->origins[source->kind])) {
        source->discovery = discovery;
    }
    pthread_mutex_unlock(&provider->lock);
    return rc;
}

static int take_keys(struct source *source, struct bytes text, char *reason, size_t size)
{
    return auth_set_fetched_keys(source->provider->auth, source->kind, source->origin.url, text,
                                 NULL, reason, size);
}

void source_restore(struct source *source, const struct provider_config *config)
{
    struct documents *documents = &source->documents;
    const char *file = kinds[source->kind].file;
    char reason[REASON_BYTES_MAX] = "";
    source->origin = config->origins[source->kind];
    documents_finish(documents);
    int rc = source->origin.url[0] == '\0' ? ERR_NOT_FOUND
                                           : cache_read(fs_posix(), source->provider->data_dir,
                                                        file, &source->origin, documents);
    if (rc == 0 && source->origin.is_issuer) {
        rc = take_discovery(source, buf_bytes(&documents->discovery), reason, sizeof(reason));
    }
    if (rc == 0) {
        rc = take_keys(source, buf_bytes(&documents->jwks), reason, sizeof(reason));
    }
    source->is_saved = rc == 0;
    if (rc != 0) {
        documents_finish(documents);
    }
    if (rc != 0 && rc != ERR_NOT_FOUND && rc != ERR_FOREIGN) {
        log_warn("provider", "the saved keys cannot be used: they are fetched again",
                 LOG_STR("event", "provider_cache_unusable"), LOG_STR("file", file),
                 LOG_STR("reason", reason[0] != '\0' ? reason : error_text(rc)));
    }
}

static bool fetch_discovery(struct source *source, const struct provider_config *config)
{
    char url[FETCH_URL_BYTES_MAX + 1];
    discovery_url(source->origin.url, url);
    struct download download = {.provider = source->provider, .url = url};
    int rc = get(&download, config, DISCOVERY_BYTES_MAX);
    if (rc == 0) {
        rc = take_discovery(source, buf_bytes(&download.body), download.reason,
                            sizeof(download.reason));
    }
    return conclude(source, &download, rc, &source->documents.discovery);
}

static bool fetch_keys(struct source *source, const struct provider_config *config)
{
    char url[FETCH_URL_BYTES_MAX + 1];
    pthread_mutex_lock(&source->provider->lock);
    snprintf(url, sizeof(url), "%s",
             source->origin.is_issuer ? source->discovery.jwks_uri : source->origin.url);
    pthread_mutex_unlock(&source->provider->lock);
    if (url[0] == '\0') {
        return false;
    }
    struct download download = {.provider = source->provider, .url = url};
    int rc = get(&download, config, AUTH_JWKS_BYTES_MAX);
    if (rc == 0) {
        rc = take_keys(source, buf_bytes(&download.body), download.reason, sizeof(download.reason));
    }
    return conclude(source, &download, rc, &source->documents.jwks);
}

static void save(struct source *source)
{
    const char *file = kinds[source->kind].file;
    int rc = cache_write(fs_posix(), source->provider->data_dir, file, &source->origin,
                         &source->documents);
    source->is_saved = rc == 0;
    if (rc != 0) {
        log_warn("provider", "the keys cannot be saved: a restart needs the identity provider",
                 LOG_STR("event", "provider_cache_unwritable"), LOG_STR("file", file),
                 LOG_STR("reason", error_text(rc)));
    }
}

/* ---- the thread ---- */

/* Called with the lock held, which it releases meanwhile. */
static void release_waiters(struct source *source)
{
    struct list waiters;
    list_init(&waiters);
    list_splice_back(&waiters, &source->waiters);
    source->waiter_count = 0;
    pthread_mutex_unlock(&source->provider->lock);
    for (struct list *link; (link = list_pop_front(&waiters)) != NULL;) {
        struct waiter *waiter = LIST_ENTRY(link, struct waiter, link);
        waiter->done(waiter->context);
        free(waiter);
    }
    pthread_mutex_lock(&source->provider->lock);
}

/* Called with the lock held, which it releases meanwhile. */
static void refresh(struct source *source)
{
    struct provider *provider = source->provider;
    struct provider_config *config = provider_config_keep(provider->config);
    source->phase = SOURCE_FETCHING;
    pthread_mutex_unlock(&provider->lock);

    if (!is_same_origin(&source->origin, &config->origins[source->kind])) {
        source_restore(source, config);
    }
    source->retry_after_s = 0;
    /* If discovery fails, the keys may still be where they were. */
    bool is_discovered = !source->origin.is_issuer || fetch_discovery(source, config);
    bool has_keys = fetch_keys(source, config);

    pthread_mutex_lock(&provider->lock);
    provider->counts.fetches++;
    provider->counts.fetches_failed += !is_discovered || !has_keys;
    if (config == provider->config) { /* otherwise the next fetch is due already */
        source->fetched_ms = has_keys ? clock_wall_ms(clock_system()) : source->fetched_ms;
        const uint64_t now_ns = clock_monotonic_ns(clock_system());
        schedule_next(&source->schedule, is_discovered && has_keys, now_ns);
        schedule_defer(&source->schedule, source->retry_after_s, now_ns);
    }
    provider_config_release(config);
    bool must_save = has_keys && !source->is_saved;
    source->phase = must_save ? SOURCE_SAVING : SOURCE_IDLE;
    release_waiters(source);
    pthread_mutex_unlock(&provider->lock);

    if (must_save) {
        save(source);
    }
    pthread_mutex_lock(&provider->lock);
    source->phase = SOURCE_IDLE;
    if (has_keys) {
        log_info("provider", "fetched the keys of the identity provider",
                 LOG_STR("event", "provider_keys_fetched"),
                 LOG_STR("source", kinds[source->kind].name), LOG_STR("from", source->origin.url));
    }
}

static bool is_in_use(const struct source *source)
{
    return source->provider->config->origins[source->kind].url[0] != '\0';
}

static void *run(void *context)
{
    struct source *source = context;
    struct provider *provider = source->provider;
    pthread_mutex_lock(&provider->lock);
    while (!provider->is_stopping) {
        if (is_in_use(source) && clock_monotonic_ns(clock_system()) >= source->schedule.due_ns) {
            refresh(source);
        } else if (is_in_use(source)) {
            (void)thread_wait_until(&provider->changed, &provider->lock, source->schedule.due_ns);
        } else if (source->waiter_count > 0) {
            release_waiters(source);
        } else {
            source->origin = (struct origin){0}; /* auth has dropped its keys */
            pthread_cond_wait(&provider->changed, &provider->lock);
        }
    }
    release_waiters(source);
    pthread_mutex_unlock(&provider->lock);
    return NULL;
}

int source_configure(struct source *source, const struct provider_config *before)
{
    struct provider *provider = source->provider;
    if (before != NULL &&
        !is_same_origin(&before->origins[source->kind], &provider->config->origins[source->kind])) {
        source->discovery = (struct discovery){0};
        source->fetched_ms = 0;
    }
    source->schedule = (struct schedule){0};
    pthread_cond_broadcast(&provider->changed);
    if (source->has_thread || !is_in_use(source) || provider->is_stopping) {
        return 0;
    }
    int rc = thread_start_masked(&source->thread, kinds[source->kind].file, run, source);
    if (rc == 0) {
        source->has_thread = true;
    }
    return rc;
}

/* Called with the lock held. Nobody waits for the disk, which may hang. */
static bool has_fetch_to_await(struct source *source)
{
    if (source->provider->is_stopping || !source->has_thread || !is_in_use(source) ||
        source->waiter_count == PROVIDER_WAITERS_MAX) {
        return false;
    }
    if (source->phase == SOURCE_FETCHING) {
        return true;
    }
    uint64_t now_ns = clock_monotonic_ns(clock_system());
    bool is_due = now_ns >= source->schedule.due_ns || schedule_demand(&source->schedule, now_ns);
    if (is_due) {
        pthread_cond_broadcast(&source->provider->changed);
    }
    return is_due && source->phase != SOURCE_SAVING;
}

bool provider_await_keys(struct provider *provider, enum auth_key_source kind,
                         void (*done)(void *context), void *context)
{
    struct source *source = &provider->sources[kind];
    pthread_mutex_lock(&provider->lock);
    const bool is_waiting = has_fetch_to_await(source);
    if (is_waiting) {
        struct waiter *waiter = NEW(struct waiter);
        *waiter = (struct waiter){.done = done, .context = context};
        list_push_back(&source->waiters, &waiter->link);
        source->waiter_count++;
    }
    pthread_mutex_unlock(&provider->lock);
    return is_waiting;
}
