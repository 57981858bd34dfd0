/* Validates http.public_url. It is copied into links and headers, so only plain URLs pass. */
#include "base/address.h"
#include "config/tables.h"
#include "config/value.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

const char *config_check_authority(const char *text, size_t size)
{
    char with_port[CONFIG_PUBLIC_URL_BYTES_MAX + sizeof(":80")];
    struct address address;
    if (size == 0 || text[0] == ':') {
        return "has no host";
    }
    if (memchr(text, '@', size) != NULL) {
        return "must not contain a user name or password";
    }
    bool has_port = text[size - 1] != ']' && memchr(text, ':', size) != NULL;
    snprintf(with_port, sizeof(with_port), "%.*s%s", (int)size, text, has_port ? "" : ":80");
    if (address_split(with_port, &address, NULL) != 0 ||
        (!address.is_ipv6 && !config_is_host_name(address.host))) {
        return "has an invalid host or port (international names must be in Punycode)";
    }
    return address_is_any(&address) ? "names a wildcard address, which clients cannot connect to"
                                    : NULL;
}

/* Returns what is wrong with the path, or NULL. Clients and proxies would rewrite empty and dot
 * segments, so such a path would never match. */
static const char *check_path(const char *path)
{
    for (const char *at = path; *at != '\0'; at++) {
        bool is_escape =
            at[0] == '%' && isxdigit((unsigned char)at[1]) && isxdigit((unsigned char)at[2]);
        if (!is_escape && !isalnum((unsigned char)*at) && strchr("/-._~", *at) == NULL) {
            return "has a character in its path that must be percent-encoded";
        }
    }
    for (const char *slash = path; *slash == '/' && slash[1] != '\0';) {
        size_t size = strcspn(slash + 1, "/");
        if (size <= 2 && strspn(slash + 1, ".") == size) {
            return "has an empty, \".\" or \"..\" segment in its path";
        }
        slash += 1 + size;
    }
    return NULL;
}

static const char *check_url(const char *url)
{
    if (strncmp(url, "https://", 8) != 0 && strncmp(url, "http://", 7) != 0) {
        return "must begin with https:// or http://";
    }
    if (strpbrk(url, "?#") != NULL) {
        return "must not have a query or fragment";
    }
    const char *authority = strstr(url, "://") + 3;
    size_t size = strcspn(authority, "/");
    const char *problem = config_check_authority(authority, size);
    return problem != NULL ? problem : check_path(authority + size);
}

int config_check_public_url(struct config_reader *reader, struct config *config)
{
    char *url = config->http_public_url;
    size_t size = strlen(url);
    if (size == 0) {
        return 0;
    }
    /* Schemes are case-insensitive (RFC 3986, 3.1), and the users of this URL expect lower case. */
    for (char *at = url; isalpha((unsigned char)*at) && strncasecmp(url, "http", 4) == 0; at++) {
        *at = (char)tolower((unsigned char)*at);
    }
    const char *problem = check_url(url);
    if (problem != NULL) {
        return config_reader_fail(reader, config_reader_line(reader, url), "http.public_url",
                                  "\"%s\" %s; write the URL at which users open the web UI, such "
                                  "as https://example.com/chat/",
                                  url, problem);
    }
    if (url[size - 1] != '/') {
        memcpy(url + size, "/", sizeof("/"));
    }
    return 0;
}
