/* Writes and reads the certificate, the backoff and the open order. */
#include "acme/files.h"

#include "acme/keys.h"
#include "auth/secret_file.h"
#include "base/errors.h"
#include "base/log.h"
#include "storage/whole_file.h"

#include <jansson.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FILE_BYTES_MAX (128u << 10)
#define BACKOFF_VERSION 1
#define ORDER_VERSION 1

static int read_file(const char *dir, const char *name, struct buf *out)
{
    char path[PATH_MAX];
    snprintf(path, sizeof(path), "%s/%s", dir, name);
    return whole_file_read(fs_posix(), path, 1, FILE_BYTES_MAX, out);
}

static int remove_file(const char *dir, const char *name)
{
    char path[PATH_MAX];
    snprintf(path, sizeof(path), "%s/%s", dir, name);
    return fs_posix()->ops->remove(fs_posix(), path);
}

/* Takes `record`, which is NULL if there was no memory for it. */
static int write_record(const char *dir, const char *name, json_t *record)
{
    char *text = json_dumps(record, 0);
    int rc = ERR_NOMEM;
    if (text != NULL) {
        rc = whole_file_replace(fs_posix(), dir, name, bytes_of_text(text));
        explicit_bzero(text, strlen(text));
    }
    free(text);
    json_decref(record);
    return rc;
}

void acme_warn_of_file(const char *name, int rc)
{
    if (rc != 0 && rc != ERR_NOT_FOUND && rc != ERR_FOREIGN) {
        log_warn("acme", "a file in data_dir is unusable, and the next order replaces it",
                 LOG_STR("event", "acme_file_unusable"), LOG_STR("file", name),
                 LOG_STR("reason", error_text(rc)));
    }
}

/* ---- the certificate ---- */

static void append_heading(const struct acme_options *options, struct buf *out)
{
    buf_printf(out, "Issued by %s\n", options->directory);
}

int acme_save_certificate(const struct acme_options *options, struct bytes pem)
{
    SCOPED_SECRET text = {};
    append_heading(options, &text);
    buf_append(&text, pem.data, pem.size);
    return buf_failed(&text) ? ERR_NOMEM
                             : whole_file_replace(fs_posix(), options->data_dir,
                                                  ACME_CERTIFICATE_FILE, buf_bytes(&text));
}

int acme_load_certificate(const struct acme_options *options, struct buf *pem,
                          bool *is_from_directory)
{
    SCOPED(buf) heading = {};
    append_heading(options, &heading);
    int rc = read_file(options->data_dir, ACME_CERTIFICATE_FILE, pem);
    if (rc == 0) {
        *is_from_directory = bytes_has_prefix(buf_bytes(pem), buf_bytes(&heading));
    }
    return rc;
}

/* ---- the backoff ---- */

/* A CA counts failures by name, so corrected settings need not wait. */
static const char *describe_order(const struct acme_options *options, struct buf *out)
{
    buf_append_text(out, options->directory);
    for (size_t i = 0; i < options->name_count; i++) {
        buf_printf(out, " %s", options->names[i]);
    }
    return buf_text(out);
}

int acme_save_backoff(const struct acme_options *options, const struct acme_saved_backoff *saved)
{
    if (saved->backoff.failures == 0) {
        return remove_file(options->data_dir, ACME_BACKOFF_FILE);
    }
    SCOPED(buf) order = {};
    json_t *record =
        json_pack("{s:i, s:s, s:I, s:I, s:I, s:s}", "version", BACKOFF_VERSION, "order",
                  describe_order(options, &order), "failures", (json_int_t)saved->backoff.failures,
                  "savedUnixMs", (json_int_t)saved->wall_ms, "waitMs",
                  (json_int_t)saved->backoff.wait_ms, "error", saved->error);
    return write_record(options->data_dir, ACME_BACKOFF_FILE, record);
}

static int decode_backoff(json_t *record, const char *wanted, struct acme_saved_backoff *out)
{
    json_int_t failures;
    json_int_t wall_ms;
    json_int_t wait_ms;
    const char *order;
    const char *error;
    if (json_integer_value(json_object_get(record, "version")) > BACKOFF_VERSION) {
        return ERR_VERSION;
    }
    if (json_unpack(record, "{s:s, s:I, s:I, s:I, s:s}", "order", &order, "failures", &failures,
                    "savedUnixMs", &wall_ms, "waitMs", &wait_ms, "error", &error) != 0 ||
        failures < 0 || failures > UINT32_MAX || wall_ms < 0 || wait_ms < 0) {
        return ERR_CORRUPT;
    }
    if (strcmp(order, wanted) != 0) {
        return ERR_FOREIGN;
    }
    out->backoff = (struct acme_backoff){(uint32_t)failures, wait_ms};
    out->wall_ms = wall_ms;
    snprintf(out->error, sizeof(out->error), "%s", error);
    return 0;
}

int acme_load_backoff(const struct acme_options *options, struct acme_saved_backoff *out)
{
    SCOPED(buf) text = {}, order = {};
    int rc = read_file(options->data_dir, ACME_BACKOFF_FILE, &text);
    if (rc != 0) {
        return rc;
    }
    json_auto_t *record = json_loads(buf_text(&text), 0, NULL);
    return decode_backoff(record, describe_order(options, &order), out);
}

/* ---- the order ---- */

int acme_save_order(const struct acme_options *options, struct acme_saved_order *order)
{
    SCOPED(buf) description = {};
    json_t *record =
        json_pack("{s:i, s:s, s:s, s:s, s:s, s:s, s:i, s:i}", "version", ORDER_VERSION, "order",
                  describe_order(options, &description), "account", order->account, "url",
                  order->url, "key", buf_text(&order->key), "csr", buf_text(&order->csr),
                  "failures", (int)order->failures, "refusals", (int)order->refusals);
    return write_record(options->data_dir, ACME_ORDER_FILE, record);
}

static int decode_order(json_t *record, const char *wanted, struct acme_saved_order *out)
{
    const char *description;
    const char *account;
    const char *url;
    const char *key;
    const char *csr;
    int failures;
    int refusals;
    if (json_integer_value(json_object_get(record, "version")) > ORDER_VERSION) {
        return ERR_VERSION;
    }
    if (json_unpack(record, "{s:s, s:s, s:s, s:s, s:s, s:i, s:i}", "order", &description, "account",
                    &account, "url", &url, "key", &key, "csr", &csr, "failures", &failures,
                    "refusals", &refusals) != 0 ||
        failures < 0 || refusals < 0) {
        return ERR_CORRUPT;
    }
    if (strcmp(description, wanted) != 0) {
        return ERR_FOREIGN;
    }
    snprintf(out->account, sizeof(out->account), "%s", account);
    snprintf(out->url, sizeof(out->url), "%s", url);
    buf_append_text(&out->key, key);
    buf_append_text(&out->csr, csr);
    out->failures = (uint32_t)failures;
    out->refusals = (uint32_t)refusals;
    return buf_failed(&out->key) || buf_failed(&out->csr) ? ERR_NOMEM : 0;
}

int acme_load_order(const struct acme_options *options, struct acme_saved_order *out)
{
    SCOPED_SECRET text = {};
    SCOPED(buf) description = {};
    int rc = read_file(options->data_dir, ACME_ORDER_FILE, &text);
    if (rc != 0) {
        return rc;
    }
    json_auto_t *record = json_loads(buf_text(&text), 0, NULL);
    return decode_order(record, describe_order(options, &description), out);
}

void acme_remove_order(const struct acme_options *options)
{
    (void)remove_file(options->data_dir, ACME_ORDER_FILE);
}

void acme_saved_order_finish(struct acme_saved_order *order)
{
    secret_finish(&order->key);
    buf_finish(&order->csr);
    *order = (struct acme_saved_order){0};
}
