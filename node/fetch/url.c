/* Which URLs may be fetched. They are parsed by libcurl, so the check and the request agree. */
#include "fetch/url.h"

#include "base/loopback.h"
#include "fetch/fetch.h"

#include <curl/curl.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

/* Returns NULL for an invalid URL, and without memory. */
static CURLU *parse(const char *url)
{
    CURLU *parsed = curl_url();
    if (parsed != NULL && curl_url_set(parsed, CURLUPART_URL, url, 0) != CURLUE_OK) {
        curl_url_cleanup(parsed);
        return NULL;
    }
    return parsed;
}

static bool has_part(CURLU *parsed, CURLUPart which)
{
    char *part = NULL;
    bool has = curl_url_get(parsed, which, &part, 0) == CURLUE_OK;
    curl_free(part);
    return has;
}

bool url_is_loopback(const char *url)
{
    CURLU *parsed = parse(url);
    char *host = NULL;
    /* libcurl resolves localhost itself, so DNS cannot send it elsewhere. */
    bool is_loopback = parsed != NULL &&
                       curl_url_get(parsed, CURLUPART_HOST, &host, 0) == CURLUE_OK &&
                       loopback_is_url_host(bytes_of_text(host));
    curl_free(host);
    curl_url_cleanup(parsed);
    return is_loopback;
}

static const char *check_characters(const char *url)
{
    if (strlen(url) > FETCH_URL_BYTES_MAX) {
        return "is too long";
    }
    for (const unsigned char *at = (const unsigned char *)url; *at != '\0'; at++) {
        if (*at <= ' ' || *at > '~' || *at == '\\') {
            return "has a character that must be percent-encoded";
        }
    }
    return NULL;
}

static bool is_plain(const char *url)
{
    return strncmp(url, "http://", 7) == 0;
}

static bool has_scheme(const char *url)
{
    return is_plain(url) || strncmp(url, "https://", 8) == 0;
}

static const char *check_parts(const char *url, CURLU *parsed)
{
    if (parsed == NULL) {
        return "is not a valid URL";
    }
    if (has_part(parsed, CURLUPART_USER) || has_part(parsed, CURLUPART_PASSWORD)) {
        return "must not contain a user name or password";
    }
    return strchr(url, '#') != NULL ? "must not have a fragment" : NULL;
}

const char *fetch_check_url(const char *url)
{
    const char *problem = check_characters(url);
    if (problem != NULL || !has_scheme(url)) {
        return problem != NULL ? problem : "must begin with https://";
    }
    CURLU *parsed = parse(url);
    problem = check_parts(url, parsed);
    curl_url_cleanup(parsed);
    if (problem == NULL && is_plain(url) && !url_is_loopback(url)) {
        return "must begin with https://, unless its host is a loopback address";
    }
    return problem;
}

static bool find_address(CURLU *parsed, struct address *out)
{
    char *host = NULL;
    char *port = NULL;
    char text[ADDRESS_BYTES_MAX + 1];
    bool is_found = !has_part(parsed, CURLUPART_ZONEID) &&
                    curl_url_get(parsed, CURLUPART_HOST, &host, 0) == CURLUE_OK &&
                    curl_url_get(parsed, CURLUPART_PORT, &port, CURLU_DEFAULT_PORT) == CURLUE_OK &&
                    check_characters(host) == NULL && /* libcurl has decoded it */
                    snprintf(text, sizeof(text), "%s:%s", host, port) < (int)sizeof(text) &&
                    address_split(text, out, NULL) == 0;
    curl_free(host);
    curl_free(port);
    return is_found;
}

const char *fetch_find_origin(const char *url, struct fetch_origin *out)
{
    const char *problem = check_characters(url);
    if (problem != NULL || !has_scheme(url)) {
        return problem != NULL ? problem : "must begin with https:// or http://";
    }
    CURLU *parsed = parse(url);
    problem = check_parts(url, parsed);
    if (problem == NULL && !find_address(parsed, &out->address)) {
        problem = "has an invalid host or port";
    }
    curl_url_cleanup(parsed);
    if (problem != NULL) {
        return problem;
    }
    const struct address *address = &out->address;
    char port[sizeof(":65535")] = "";
    out->is_tls = !is_plain(url);
    if (address->port != (out->is_tls ? 443 : 80)) {
        snprintf(port, sizeof(port), ":%u", address->port);
    }
    snprintf(out->text, sizeof(out->text), "%s://%s%s%s%s", out->is_tls ? "https" : "http",
             address->is_ipv6 ? "[" : "", address->host, address->is_ipv6 ? "]" : "", port);
    return NULL;
}
