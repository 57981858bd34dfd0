/* Warns of certificate files that expire. Open connections outlive a certificate, so a cluster
 * would otherwise look well until its nodes restart. */
#ifndef RAFTOGRAM_DAEMON_EXPIRY_H
#define RAFTOGRAM_DAEMON_EXPIRY_H

#include "base/buf.h"

#include <stdint.h>

struct daemon;

/* Zeroed at first. */
struct expiry_log {
    uint64_t checksum; /* of the last warnings */
    uint64_t repeat_ns;
};

/* Appends warnings as metric_source.warn does. */
void daemon_describe_expiry(const struct daemon *daemon, struct buf *lines);
/* Logs them when they change, and once a day. */
void daemon_log_expiry(const struct daemon *daemon, struct expiry_log *log);

#endif
