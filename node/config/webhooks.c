/* Validates and parses webhooks.allowed_hosts, and link_previews.allowed_hosts, which is alike. */
#include "config/tables.h"
#include "config/value.h"

#include <stdio.h>
#include <string.h>

bool config_parse_host(const char *text, struct address *out)
{
    char with_port[ADDRESS_BYTES_MAX + sizeof(":80")];
    bool has_port = text[strlen(text) - 1] != ']' && strchr(text, ':') != NULL;
    snprintf(with_port, sizeof(with_port), "%s%s", text, has_port ? "" : ":80");
    if (address_split(with_port, out, NULL) != 0 || address_is_any(out) ||
        (!out->is_ipv6 && !config_is_host_name(out->host))) {
        return false;
    }
    out->port = has_port ? out->port : 0;
    return true;
}

int config_check_hosts(struct config_reader *reader, const char *section,
                       char hosts[][ADDRESS_BYTES_MAX + 1], size_t count, struct address *out)
{
    for (size_t i = 0; i < count; i++) {
        const char *text = hosts[i];
        if (config_parse_host(text, &out[i])) {
            continue;
        }
        char key[64];
        snprintf(key, sizeof(key), "%s.allowed_hosts[%zu]", section, i);
        /* A pasted URL may hold a secret. */
        return config_reader_fail(reader, config_reader_line(reader, text), key,
                                  "\"%s\" is not HOST or HOST:PORT; write it without scheme, path "
                                  "or wildcard, such as hooks.example.com or 10.0.0.5:8080",
                                  strpbrk(text, "/@") != NULL ? "..." : text);
    }
    return 0;
}
