/* The service `provisioning`: people and groups as the identity provider manages them. */
#ifndef RAFTOGRAM_SERVICES_PROVISIONING_H
#define RAFTOGRAM_SERVICES_PROVISIONING_H

#include "base/buf.h"

#define PROVISIONING_REQUEST_BYTES 64 /* with the NUL */

struct dispatch;

extern const struct service provisioning_service;

/* ---- for the SCIM frontend. Any thread ---- */

struct provisioning_outcome {
    const char *request; /* the method and the path, without a query */
    int http_status;
    const char *detail; /* of an error, or of what a success has skipped; may be NULL */
    /* The caller has the permission. Errors of others have places of their own. */
    bool is_authorized;
};
/* Counts a request, and keeps its error for GetProvisioningStatus. */
void provisioning_report(struct dispatch *dispatch, const struct provisioning_outcome *outcome);

/* ---- for the daemon ---- */

/* Sends this node's errors where they are due. Called a few times a second. */
void provisioning_exchange(struct dispatch *dispatch, uint64_t now_ns);
/* Returns false for a note that is about something else. Does not block. */
bool provisioning_take_note(struct dispatch *dispatch, int from, struct bytes note);

#endif
