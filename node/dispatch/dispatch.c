/* The life of dispatch. */
#include "base/check.h"
#include "base/errors.h"
#include "base/memory.h"
#include "dispatch/dispatch_internal.h"
#include "dispatch/login/active_people.h"
#include "dispatch/login/attempts.h"
#include "dispatch/login/passwords.h"
#include "dispatch/shares.h"
#include "dispatch/waits.h"

#include <stdlib.h>

/* Needs dispatch_destroy() in every case. */
static int create_parts(struct dispatch *dispatch)
{
    struct dispatch_core *core = dispatch->core;
    core->allowances = allowances_create();
    dispatch->passwords = passwords_create();
    dispatch->attempts = attempts_create();
    core->catch_ups = catch_ups_create(dispatch);
    core->waits = waits_create(dispatch);
    core->shares = shares_create(dispatch);
    dispatch->clients = clients_create(&dispatch->options.per_client);
    const int rc = unread_create(dispatch->chat, UNREAD_BYTES_MAX, &core->unread);
    return rc == 0 ? active_people_create(dispatch, &core->active_people) : rc;
}

static int start_services(struct dispatch *dispatch)
{
    struct dispatch_core *core = dispatch->core;
    for (size_t i = 0; services[i] != NULL; i++) {
        CHECK(i < SERVICES_MAX);
        size_t size = services[i]->state_size;
        if (size > 0 && (core->states[i] = calloc(1, size)) == NULL) {
            return ERR_NOMEM;
        }
        int rc = services[i]->start != NULL ? services[i]->start(dispatch, core->states[i]) : 0;
        if (rc != 0) {
            return rc;
        }
        core->started_count++;
    }
    return 0;
}

void *dispatch_state_of(const struct dispatch *dispatch, const struct service *service)
{
    size_t i = 0;
    for (; services[i] != service; i++) {
        CHECK(services[i] != NULL);
    }
    return dispatch->core->states[i];
}

int dispatch_create(const struct dispatch_options *options, struct dispatch **out)
{
    struct dispatch_core *core = calloc(1, sizeof(*core));
    if (core == NULL) {
        return ERR_NOMEM;
    }
    struct dispatch *dispatch = NEW(struct dispatch);
    CHECK(options->reader_count > 0);
    CHECK(options->reader_count + 3 <= READERS_MAX);
    dispatch->options = *options;
    dispatch->chat = options->chat;
    dispatch->core = core;
    core->started_ns = clock_monotonic_ns(clock_system());
    list_init(&core->watchers);
    list_init(&core->metric_sources);
    pthread_mutex_init(&core->watch_lock, NULL);
    pthread_mutex_init(&core->slow.lock, NULL);
    dispatch_streams_init(dispatch);
    int rc = create_parts(dispatch);
    if (rc == 0) {
        rc = start_services(dispatch);
    }
    if (rc == 0) {
        rc = readers_start(dispatch, options->reader_count);
    }
    if (rc != 0) {
        dispatch_destroy(dispatch);
        return rc;
    }
    *out = dispatch;
    return 0;
}

void dispatch_attach(struct dispatch *dispatch, struct node *node)
{
    pthread_mutex_lock(&dispatch->core->watch_lock);
    dispatch->node = node;
    pthread_mutex_unlock(&dispatch->core->watch_lock);
    dispatch_on_change(dispatch);
}

void dispatch_end_streams(struct dispatch *dispatch)
{
    struct dispatch_core *core = dispatch->core;
    atomic_store(&dispatch->is_ending, true);
    for (size_t i = 0; i < core->thread_count; i++) {
        mailbox_wake(&core->readers[i].mailbox);
    }
    for (size_t i = 0; i < core->started_count; i++) {
        if (services[i]->end_streams != NULL) {
            services[i]->end_streams(core->states[i]);
        }
    }
}

void dispatch_destroy(struct dispatch *dispatch)
{
    if (dispatch == NULL) {
        return;
    }
    struct dispatch_core *core = dispatch->core;
    for (size_t i = core->started_count; i-- > 0;) {
        if (services[i]->stop != NULL) {
            services[i]->stop(core->states[i]);
        }
    }
    dispatch_streams_finish(dispatch);
    shares_destroy(core->shares);
    if (core->thread_count > 0) {
        readers_stop(dispatch);
    }
    passwords_destroy(dispatch->passwords);
    for (size_t i = core->started_count; i-- > 0;) {
        if (services[i]->finish != NULL) {
            services[i]->finish(core->states[i]);
        }
    }
    for (size_t i = 0; i < SERVICES_MAX; i++) {
        free(core->states[i]);
    }
    waits_destroy(core->waits);
    attempts_destroy(dispatch->attempts);
    active_people_destroy(core->active_people);
    catch_ups_destroy(core->catch_ups);
    clients_destroy(dispatch->clients);
    allowances_destroy(core->allowances);
    unread_destroy(core->unread);
    CHECK(list_is_empty(&core->watchers));
    CHECK(list_is_empty(&core->metric_sources));
    pthread_mutex_destroy(&core->slow.lock);
    pthread_mutex_destroy(&core->watch_lock);
    free(core);
    free(dispatch);
}
