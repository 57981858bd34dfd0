/* The section `calls`, in the form that dispatch takes. */
#include "auth/secret_file.h"
#include "base/errors.h"
#include "base/log.h"
#include "base/text_file.h"
#include "daemon/daemon_internal.h"

#include <stdio.h>
#include <string.h>

#ifdef RAFTOGRAM_FRONTEND_RELAY
static constexpr bool is_relay_built = true;
#else
static constexpr bool is_relay_built = false;
#endif

static int read_secret(const char *path, struct daemon_calls *out, char *error, size_t error_size)
{
    SCOPED_SECRET text = {};
    char cause[CONFIG_ERROR_BYTES_MAX];
    const int rc = secret_file_read(path, sizeof(out->secret), &text, cause, sizeof(cause));
    if (rc != 0) {
        (void)snprintf(error, error_size, "calls.turn.secret_file: %s", cause);
        return rc;
    }
    const struct bytes secret = text_trim(buf_bytes(&text));
    if (secret.size == 0 || secret.size > sizeof(out->secret) ||
        memchr(secret.data, '\n', secret.size) != NULL) {
        (void)snprintf(error, error_size,
                       "calls.turn.secret_file: %s: must be one line of 1 to %zu bytes; write only "
                       "the TURN server's shared secret into it",
                       path, sizeof(out->secret));
        return ERR_INVALID;
    }
    memcpy(out->secret, secret.data, secret.size);
    out->options.turn_secret = (struct bytes){out->secret, secret.size};
    return 0;
}

int daemon_read_calls(const struct config *config, struct daemon_calls *out, char *error,
                      size_t error_size)
{
    const struct config_calls *calls = &config->calls;
    const bool wants_relay = calls->is_enabled && calls->turn.url_count == 0;
    out->options = (struct dispatch_calls_options){
        .is_enabled = calls->is_enabled,
        .has_relay = wants_relay && is_relay_built,
        .relay_advertise_addr = calls->relay_advertise_addr,
        .turn_urls = out->turn_urls,
    };
    if (!is_relay_built && calls->relay_advertise_addr[0] != '\0') {
        log_warn("daemon",
                 "the relay's addresses in calls are ignored: this program was built without it",
                 LOG_STR("event", "frontend_not_built"));
    }
    if (!calls->is_enabled || wants_relay) {
        return 0;
    }
    for (size_t i = 0; i < calls->turn.url_count; i++) {
        out->turn_urls[out->options.turn_url_count++] = calls->turn.urls[i];
    }
    return read_secret(calls->turn.secret_file, out, error, error_size);
}
