/* Warns of certificate files that expire. */
#include "daemon/expiry.h"

#include "base/checksum.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/utc.h"
#include "daemon/daemon_internal.h"

#include <string.h>

#define DAY_S 86400
#define NOTICE_MS (INT64_C(14000) * DAY_S) /* as in the alert RaftogramCertificateExpires */

static void describe(const char *key, int64_t expires_ms, struct buf *lines)
{
    const int64_t left_ms = expires_ms - clock_wall_ms(clock_system());
    if (expires_ms == 0 || left_ms > NOTICE_MS) {
        return;
    }
    buf_printf(lines, "CERTIFICATE %s %s: renew %s, or its CA's certificate\n",
               left_ms > 0 ? "EXPIRES" : "EXPIRED", utc_format(expires_ms, UTC_MINUTES).text, key);
}

void daemon_describe_expiry(const struct daemon *daemon, struct buf *lines)
{
    if (daemon->tls != NULL) {
        describe("tls.cert_file", tls_expires_ms(daemon->tls), lines);
    }
    if (daemon->peer_tls != NULL) {
        describe("peer_tls.cert_file", tls_nodes_expires_ms(daemon->peer_tls), lines);
    }
}

void daemon_log_expiry(const struct daemon *daemon, struct expiry_log *log)
{
    SCOPED(buf) lines = {};
    daemon_describe_expiry(daemon, &lines);
    const uint64_t now_ns = clock_monotonic_ns(clock_system());
    const uint64_t checksum = checksum64_seed(0, buf_text(&lines), lines.size);
    if (lines.size > 0 && !buf_failed(&lines) &&
        (checksum != log->checksum || now_ns >= log->repeat_ns)) {
        *log = (struct expiry_log){checksum, now_ns + DAY_S * NS_PER_S};
        char *rest = (char *)lines.data;
        for (const char *line; (line = strtok_r(rest, "\n", &rest)) != NULL;) {
            log_warn("tls", "a certificate needs renewal", LOG_STR("event", "certificate_expiry"),
                     LOG_STR("reason", line));
        }
    }
}
