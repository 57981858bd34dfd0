/* Finds the configuration keys that must be the same on all nodes, and are not. cluster.h has the
 * functions for the daemon and for other services. */
#ifndef RAFTOGRAM_SERVICES_CLUSTER_AGREEMENT_H
#define RAFTOGRAM_SERVICES_CLUSTER_AGREEMENT_H

#include "raftogram/v1/cluster.pb-c.h"

struct dispatch;

/* Errors: ERR_NOMEM. */
int agreement_start(struct dispatch *dispatch);
void agreement_finish(struct dispatch *dispatch);

/* Sets config_differences. Returns their memory, for free() once the response is encoded.
 * Errors: ERR_NOMEM. */
int agreement_fill_report(struct dispatch *dispatch, Raftogram__V1__StatusResponse *response,
                          void **memory);

#endif
