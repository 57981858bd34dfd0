/* What an operator has to attend to on this node, for Cluster.Status. */
#ifndef RAFTOGRAM_DISPATCH_WARNINGS_H
#define RAFTOGRAM_DISPATCH_WARNINGS_H

#include "base/buf.h"

#define DISPATCH_WARNINGS_MAX 16

struct dispatch;

/* The caller finishes `text`, which `lines` point into. */
struct dispatch_warnings {
    struct buf text;
    char *lines[DISPATCH_WARNINGS_MAX];
    size_t count;
};

/* Those of the driver, and of each metric_source.warn. Errors: ERR_NOMEM. */
[[nodiscard]] int dispatch_list_warnings(struct dispatch *dispatch, struct dispatch_warnings *out);

#endif
