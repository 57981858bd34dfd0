/* Turns a link into a URL that can be requested. */
#include "fetch/link.h"

#include <curl/curl.h>
#include <idn2.h>
#include <stdio.h>

static void append_encoded(struct buf *out, const char *text)
{
    for (const unsigned char *at = (const unsigned char *)text; *at != '\0' && *at != '#'; at++) {
        if (*at == ' ' || *at > '~') {
            buf_printf(out, "%%%02X", *at);
        } else {
            buf_append_byte(out, *at);
        }
    }
}

/* libcurl's own conversion depends on the locale. */
static bool encode_host(CURLU *parsed)
{
    char *host = NULL;
    char *ascii = NULL;
    bool is_encoded = curl_url_get(parsed, CURLUPART_HOST, &host, 0) == CURLUE_OK;
    bool is_ascii = true;
    for (size_t i = 0; is_encoded && host[i] != '\0'; i++) {
        is_ascii &= (unsigned char)host[i] <= '~';
    }
    if (!is_ascii) {
        is_encoded = idn2_to_ascii_8z(host, &ascii, IDN2_NONTRANSITIONAL) == IDN2_OK &&
                     curl_url_set(parsed, CURLUPART_HOST, ascii, 0) == CURLUE_OK;
    }
    idn2_free(ascii);
    curl_free(host);
    return is_encoded;
}

const char *link_parse(const char *text, const struct link *base, struct link *out)
{
    if (strlen(text) > FETCH_URL_BYTES_MAX) {
        return "has more than 2048 bytes";
    }
    SCOPED(buf) encoded = {};
    append_encoded(&encoded, text);
    CURLU *parsed = curl_url();
    char *url = NULL;
    const bool is_valid =
        parsed != NULL && encoded.size > 0 &&
        (base == NULL || curl_url_set(parsed, CURLUPART_URL, base->url, 0) == CURLUE_OK) &&
        curl_url_set(parsed, CURLUPART_URL, buf_text(&encoded), 0) == CURLUE_OK &&
        encode_host(parsed) && curl_url_get(parsed, CURLUPART_URL, &url, 0) == CURLUE_OK;
    struct fetch_origin origin;
    const char *problem =
        is_valid ? fetch_find_origin(url, &origin) : "is not a valid https:// or http:// URL";
    if (problem == NULL) {
        (void)snprintf(out->url, sizeof(out->url), "%s", url);
        out->origin = origin;
    }
    curl_free(url);
    curl_url_cleanup(parsed);
    return problem;
}
