/* The section `push`. */
#include "base/clock.h"
#include "config/tables.h"

#include <stdio.h>
#include <string.h>

static const struct config_key host_item = {
    .kind = CONFIG_STRING,
    .text_size = ADDRESS_BYTES_MAX + 1,
    .min = 1,
};
static const struct config_key keys[] = {
    {
        .name = "contact",
        .kind = CONFIG_STRING,
        .offset = offsetof(struct config_push, contact),
        .text_size = SIZE_OF(struct config_push, contact),
        .reload = CONFIG_RELOAD,
        .scope = CONFIG_ALL,
    },
    {
        .name = "allowed_hosts",
        .kind = CONFIG_LIST,
        .offset = offsetof(struct config_push, allowed_hosts),
        .item = &host_item,
        .item_size = ADDRESS_BYTES_MAX + 1,
        .count_offset = offsetof(struct config_push, allowed_host_count),
        .count_max = CONFIG_HOSTS_MAX,
        .reload = CONFIG_RELOAD,
        .scope = CONFIG_ALL,
    },
    PATH_AT("ca_file", struct config_push, ca_file, false, CONFIG_RELOAD, CONFIG_ALL),
    NUMBER("delay", struct config_push, delay_ns, CONFIG_DURATION, 100 * NS_PER_MS, 600 * NS_PER_S,
           CONFIG_RELOAD, CONFIG_VOTERS),
    {.name = "include_text",
     .kind = CONFIG_BOOL,
     .offset = offsetof(struct config_push, includes_text),
     .reload = CONFIG_RELOAD,
     .scope = CONFIG_VOTERS},
};
const struct config_section config_push_section = SECTION_OF(keys);

void config_set_push_defaults(struct config_push *push)
{
    *push = (struct config_push){
        .allowed_hosts = {"fcm.googleapis.com", "jmt17.google.com",
                          "updates.push.services.mozilla.com", "*.push.apple.com",
                          "*.notify.windows.com"},
        .allowed_host_count = 5,
        .delay_ns = 15 * NS_PER_S,
        .includes_text = true,
    };
}

static bool is_contact(const char *text)
{
    for (const unsigned char *at = (const unsigned char *)text; *at != '\0'; at++) {
        if (*at <= ' ' || *at > '~') {
            return false;
        }
    }
    const char *sign = strchr(text, '@');
    const struct bytes all = bytes_of_text(text);
    if (bytes_has_prefix(all, bytes_of_text("mailto:"))) {
        return sign != NULL && sign[-1] != ':' && sign[1] != '\0';
    }
    return bytes_has_prefix(all, bytes_of_text("https://")) && all.size > strlen("https://");
}

static bool parse_pattern(const char *text, struct address *out)
{
    if (strncmp(text, "*.", 2) != 0) {
        return config_parse_host(text, out);
    }
    if (text[2] == '\0' || !config_parse_host(text + 2, out) || out->is_ipv6 ||
        strlen(out->host) + 2 >= sizeof(out->host)) {
        return false;
    }
    const size_t size = strlen(out->host);
    memmove(out->host + 2, out->host, size + 1);
    out->host[0] = '*';
    out->host[1] = '.';
    /* It would match IP addresses. */
    return strspn(out->host + 2, "0123456789.") < size;
}

int config_check_push(struct config_reader *reader, struct config_push *push)
{
    if (push->contact[0] != '\0' && !is_contact(push->contact)) {
        return config_reader_fail(reader, config_reader_line(reader, push->contact), "push.contact",
                                  "must be a mailto: or https: URL, such as "
                                  "mailto:admin@example.com; \"\" switches push off");
    }
    for (size_t i = 0; i < push->allowed_host_count; i++) {
        const char *text = push->allowed_hosts[i];
        if (parse_pattern(text, &push->allowed_addresses[i])) {
            continue;
        }
        char key[64];
        snprintf(key, sizeof(key), "push.allowed_hosts[%zu]", i);
        /* A pasted endpoint is a secret. */
        return config_reader_fail(reader, config_reader_line(reader, text), key,
                                  "\"%s\" is not HOST, *.DOMAIN or HOST:PORT; write it without "
                                  "scheme or path, such as *.push.example.com",
                                  strpbrk(text, "/@") != NULL ? "..." : text);
    }
    return 0;
}
