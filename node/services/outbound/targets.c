/* Compares a URL with a list of allowed hosts. */
#include "services/outbound/outbound.h"

#include "auth/pem_file.h"
#include "base/errors.h"
#include "fetch/fetch.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static_assert(FETCH_ORIGIN_BYTES_MAX <= OUTBOUND_ORIGIN_BYTES_MAX, "an origin is copied whole");

struct outbound_targets {
    atomic_uint references;
    struct buf ca;
    size_t host_count;
    struct address hosts[] __attribute__((counted_by(host_count)));
};

int outbound_targets_create(const struct address *hosts, size_t host_count, const char *ca_file,
                            struct outbound_targets **out, char *error, size_t error_size)
{
    struct outbound_targets *targets = calloc(1, sizeof(*targets) + host_count * sizeof(*hosts));
    if (targets == NULL) {
        snprintf(error, error_size, "out of memory");
        return ERR_NOMEM;
    }
    atomic_init(&targets->references, 1);
    targets->host_count = host_count;
    memcpy(targets->hosts, hosts, host_count * sizeof(*hosts));
    int rc = ca_file[0] != '\0'
                 ? pem_file_read_certificates(ca_file, &targets->ca, error, error_size)
                 : 0;
    if (rc != 0) {
        outbound_targets_release(targets);
        return rc;
    }
    *out = targets;
    return 0;
}

struct outbound_targets *outbound_targets_hold(struct outbound_targets *targets)
{
    if (targets != NULL) {
        atomic_fetch_add(&targets->references, 1);
    }
    return targets;
}

void outbound_targets_release(struct outbound_targets *targets)
{
    if (targets != NULL && atomic_fetch_sub(&targets->references, 1) == 1) {
        buf_finish(&targets->ca);
        free(targets);
    }
}

static bool matches(const char *pattern, const char *host)
{
    if (pattern[0] != '*') {
        return strcmp(pattern, host) == 0;
    }
    const size_t suffix_size = strlen(pattern + 1);
    const size_t size = strlen(host);
    return size > suffix_size && strcmp(host + size - suffix_size, pattern + 1) == 0;
}

bool outbound_targets_have(const struct outbound_targets *targets, const struct address *address)
{
    bool is_usual_port = address->port == 80 || address->port == 443;
    for (size_t i = 0; targets != NULL && i < targets->host_count; i++) {
        const struct address *listed = &targets->hosts[i];
        if ((listed->port == 0 ? is_usual_port : listed->port == address->port) &&
            matches(listed->host, address->host)) {
            return true;
        }
    }
    return false;
}

struct bytes outbound_targets_ca(const struct outbound_targets *targets)
{
    return buf_bytes(&targets->ca);
}

bool outbound_targets_allow(const struct outbound_targets *targets, const char *url,
                            char origin[OUTBOUND_ORIGIN_BYTES_MAX], struct dispatch_status *status)
{
    struct fetch_origin found;
    const char *problem = fetch_find_origin(url, &found);
    if (problem != NULL) {
        dispatch_status_set(status, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD", "url %s", problem);
        return false;
    }
    bool is_allowed = outbound_targets_have(targets, &found.address);
    snprintf(origin, OUTBOUND_ORIGIN_BYTES_MAX, "%s", found.text);
    if (!is_allowed) {
        dispatch_status_set(status, DISPATCH_PERMISSION_DENIED, "HOST_NOT_ALLOWED",
                            "the host and port of %s are not in webhooks.allowed_hosts", origin);
    }
    return is_allowed;
}
