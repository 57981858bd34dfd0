/* The section `calls`. */
#include "config/tables.h"

#include <stdio.h>
#include <string.h>

static const struct config_key url_item = {
    .kind = CONFIG_STRING,
    .text_size = CONFIG_TURN_URL_BYTES_MAX + 1,
    .min = 1,
};
static const struct config_key turn_keys[] = {
    {
        .name = "urls",
        .kind = CONFIG_LIST,
        .offset = offsetof(struct config_turn, urls),
        .item = &url_item,
        .item_size = CONFIG_TURN_URL_BYTES_MAX + 1,
        .count_offset = offsetof(struct config_turn, url_count),
        .count_max = CONFIG_TURN_URLS_MAX,
        .reload = CONFIG_RESTART,
        .scope = CONFIG_ALL,
    },
    PATH_AT("secret_file", struct config_turn, secret_file, false, CONFIG_RESTART, CONFIG_ALL),
};
static const struct config_section turn_section = SECTION_OF(turn_keys);

static const struct config_key keys[] = {
    {.name = "enabled",
     .kind = CONFIG_BOOL,
     .offset = offsetof(struct config_calls, is_enabled),
     .reload = CONFIG_RESTART,
     .scope = CONFIG_ALL},
    LISTENER("relay_bind_addr", struct config_calls, relay_bind_addr, false),
    {.name = "relay_advertise_addr",
     .kind = CONFIG_ADDRESS,
     .offset = offsetof(struct config_calls, relay_advertise_addr),
     .text_size = SIZE_OF(struct config_calls, relay_advertise_addr),
     .reload = CONFIG_RESTART,
     .scope = CONFIG_OWN},
    {.name = "turn",
     .kind = CONFIG_SECTION,
     .offset = offsetof(struct config_calls, turn),
     .section = &turn_section},
};
const struct config_section config_calls_section = SECTION_OF(keys);

/* Returns what is wrong with a URL of RFC 7065, or NULL. One invalid URL makes a browser refuse the
 * whole list. */
static const char *check_turn_url(const char *url)
{
    const bool has_tls = strncmp(url, "turns:", strlen("turns:")) == 0;
    if (!has_tls && strncmp(url, "turn:", strlen("turn:")) != 0) {
        return "must begin with turn: or turns:";
    }
    const char *authority = strchr(url, ':') + 1;
    const size_t size = strcspn(authority, "?");
    if (memchr(authority, '/', size) != NULL) {
        return "must not contain a slash";
    }
    const char *query = authority + size;
    const bool is_udp = strcmp(query, "?transport=udp") == 0;
    if (*query != '\0' && !is_udp && strcmp(query, "?transport=tcp") != 0) {
        return "may end only with ?transport=udp or ?transport=tcp";
    }
    if (has_tls && is_udp) {
        return "needs ?transport=tcp, because browsers have no TURN over DTLS";
    }
    return config_check_authority(authority, size);
}

static int check_turn(struct config_reader *reader, const struct config_turn *turn)
{
    for (size_t i = 0; i < turn->url_count; i++) {
        const char *url = turn->urls[i];
        const char *problem = check_turn_url(url);
        if (problem != NULL) {
            char key[64];
            (void)snprintf(key, sizeof(key), "calls.turn.urls[%zu]", i);
            return config_reader_fail(reader, config_reader_line(reader, url), key,
                                      "\"%s\" %s; write it like turn:turn.example.com:3478",
                                      strchr(url, '@') != NULL ? "..." : url, problem);
        }
    }
    const bool has_secret = turn->secret_file[0] != '\0';
    if (turn->url_count > 0 && !has_secret) {
        return config_reader_fail(reader, config_reader_line(reader, &turn->url_count),
                                  "calls.turn.secret_file",
                                  "is missing; name a file with the TURN server's shared secret, "
                                  "which coturn calls static-auth-secret");
    }
    if (turn->url_count == 0 && has_secret) {
        return config_reader_fail(reader, config_reader_line(reader, turn->secret_file),
                                  "calls.turn.urls",
                                  "is missing; name the TURN server, or remove secret_file");
    }
    return 0;
}

static bool is_wildcard(const char *text)
{
    struct address address;
    return address_split(text, &address, NULL) == 0 && address_is_any(&address);
}

static int check_relay(struct config_reader *reader, struct config_calls *calls)
{
    char *advertised = calls->relay_advertise_addr;
    const bool is_advertised = advertised[0] != '\0';
    if (!is_advertised && is_wildcard(calls->relay_bind_addr)) {
        return config_reader_fail(reader, config_reader_line(reader, calls->relay_bind_addr),
                                  "calls.relay_advertise_addr",
                                  "is missing, and browsers cannot connect to %s; write the host "
                                  "and port at which they reach this node's relay",
                                  calls->relay_bind_addr);
    }
    if (!is_advertised) {
        memcpy(advertised, calls->relay_bind_addr, sizeof(calls->relay_advertise_addr));
        return 0;
    }
    const char *problem = config_check_authority(advertised, strlen(advertised));
    return problem == NULL ? 0
                           : config_reader_fail(reader, config_reader_line(reader, advertised),
                                                "calls.relay_advertise_addr",
                                                "\"%s\" %s; write the host and port at which "
                                                "browsers reach this node's relay",
                                                advertised, problem);
}

int config_check_calls(struct config_reader *reader, struct config_calls *calls)
{
    const int rc = check_turn(reader, &calls->turn);
    if (rc != 0) {
        return rc;
    }
    if (calls->is_enabled && calls->turn.url_count == 0) {
        return check_relay(reader, calls);
    }
    /* Not an error, because a container or a chart may set these keys for every installation. */
    calls->relay_bind_addr[0] = '\0';
    calls->relay_advertise_addr[0] = '\0';
    return 0;
}
