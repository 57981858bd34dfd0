/* Connects the ACME client to the configuration, the client ports, the status and the metrics. */
#include "daemon/daemon_internal.h"

#include <stdio.h>

static_assert(CONFIG_ACME_NAMES_MAX <= ACME_NAMES_MAX, "the client takes all names");
static_assert(ACME_ERROR_BYTES <= sizeof((struct dispatch_acme_status){0}.error), "it is not cut");

struct acme_counts {
    uint64_t acme_certificate_expiry;
    uint64_t acme_orders;
    uint64_t acme_failures;
};

static const struct metric rows[] = {
    METRIC_ROW(METRIC_GAUGE, acme_counts, acme_certificate_expiry,
               "acme_certificate_expiry_timestamp_seconds",
               "When the certificate from the ACME CA expires, since 1970; 0: there is none."),
    METRIC_ROW(METRIC_COUNTER, acme_counts, acme_orders, "acme_orders_total",
               "Attempts to order a certificate."),
    METRIC_ROW(METRIC_GAUGE, acme_counts, acme_failures, "acme_failures",
               "Attempts to order a certificate that failed since the last success."),
};

static void read_counts(void *context, void *out)
{
    const struct daemon *daemon = context;
    struct acme_status status = {0};
    if (daemon->acme != NULL) {
        acme_get_status(daemon->acme, &status);
    }
    *(struct acme_counts *)out = (struct acme_counts){
        .acme_certificate_expiry = (uint64_t)status.expires_ms / 1000,
        .acme_orders = status.orders,
        .acme_failures = status.failures,
    };
}

void daemon_get_acme_status(void *context, struct dispatch_acme_status *out)
{
    const struct daemon *daemon = context;
    struct acme_status status;
    acme_get_status(daemon->acme, &status);
    *out = (struct dispatch_acme_status){
        .names = daemon->acme_names,
        .name_count = daemon->config->tls.acme.name_count,
        .expires_ms = status.expires_ms,
        .next_order_ms = status.next_order_ms,
        .failures = status.failures,
    };
    snprintf(out->error, sizeof(out->error), "%s", status.error);
}

int daemon_create_acme(const struct config *config, const char *names[CONFIG_ACME_NAMES_MAX],
                       struct acme **out, char *error, size_t error_size)
{
    const struct config_acme *acme = &config->tls.acme;
    if (acme->name_count == 0) {
        *out = NULL;
        return 0;
    }
    for (size_t i = 0; i < acme->name_count; i++) {
        names[i] = acme->names[i];
    }
    const struct acme_options options = {
        .names = names,
        .name_count = acme->name_count,
        .account_key_file = acme->account_key_file,
        .contact = acme->contact,
        .directory = acme->directory,
        .ca_file = acme->ca_file,
        .eab_key_id = acme->eab_key_id,
        .eab_key_file = acme->eab_key_file,
        .data_dir = config->cluster.data_dir,
    };
    return acme_create(&options, out, error, error_size);
}

static int install(void *context, struct bytes pem)
{
    return tls_set_named(context, pem);
}

void daemon_load_acme(struct daemon *daemon)
{
    if (daemon->acme != NULL) {
        acme_load(daemon->acme, install, daemon->tls);
    }
    daemon->acme_metrics = (struct metric_source){
        .rows = rows,
        .row_count = sizeof(rows) / sizeof(rows[0]),
        .size = sizeof(struct acme_counts),
        .read = read_counts,
        .context = daemon,
    };
    dispatch_add_metrics(daemon->dispatch, &daemon->acme_metrics);
}

bool daemon_stop_acme(struct daemon *daemon)
{
    if (daemon->acme_metrics.rows != NULL) {
        dispatch_remove_metrics(daemon->dispatch, &daemon->acme_metrics);
    }
    return acme_stop(daemon->acme);
}
