/* The state of the service, for its files. */
#ifndef RAFTOGRAM_SERVICES_LINK_PREVIEWS_INTERNAL_H
#define RAFTOGRAM_SERVICES_LINK_PREVIEWS_INTERNAL_H

#include "base/metric.h"
#include "dispatch/handler.h"
#include "services/link_previews/admission.h"
#include "services/link_previews/link_previews.h"

struct link_previews {
    struct dispatch *dispatch;
    struct preview_admission admission;
    pthread_mutex_t hosts_lock;
    struct outbound_targets *hosts; /* NULL: none */
    struct metric_source metrics;
    _Atomic uint64_t running;
    _Atomic uint64_t made;
    _Atomic uint64_t refused;
    _Atomic uint64_t failed;
};

/* preview_link.c */
extern const struct method_row preview_link_methods[];

#endif
