/* Statuses, and the reasons in headers and bodies. */
#include "services/push/push_response.h"

#include "base/errors.h"
#include "json/json.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#define STATED_BYTES 512
#define WORD_BYTES_MAX 32 /* the token in an endpoint is longer */

/* Copies the words of a text or of an HTML page. An error page may repeat the endpoint, which is a
 * secret, so paths and long words are left out. */
static void copy_words(struct bytes text, char out[STATED_BYTES])
{
    const uint8_t *data = text.data;
    size_t size = 0;
    out[0] = '\0';
    for (size_t at = 0, end; at < text.size && size + 1 < STATED_BYTES; at = end) {
        const uint8_t *tag_end = data[at] == '<' ? memchr(data + at, '>', text.size - at) : NULL;
        end = at;
        while (end < text.size && data[end] > ' ' && data[end] <= '~' && data[end] != '<') {
            end++;
        }
        if (end == at) {
            end = tag_end != NULL ? (size_t)(tag_end - data) + 1 : at + 1;
            continue;
        }
        const bool is_shown = end - at <= WORD_BYTES_MAX && !memchr(data + at, '/', end - at);
        size += (size_t)snprintf(out + size, STATED_BYTES - size, "%s%.*s", size > 0 ? " " : "",
                                 is_shown ? (int)(end - at) : 3,
                                 is_shown ? (const char *)data + at : "...");
    }
}

/* Microsoft states its reason in a header. In JSON, Apple's is `reason`, Mozilla's `message`, and
 * that of Google's APIs `error.message`. Others respond with text or HTML. */
static void find_stated(const struct fetch_response *response, char out[STATED_BYTES])
{
    char header[4 * STATED_BYTES];
    fetch_copy_header(response, "X-WNS-Error-Description", header, sizeof(header));
    struct bytes text = header[0] != '\0' ? bytes_of_text(header) : response->body;
    json_auto_t *root = NULL;
    struct json_error error;
    if (text.size > 0 && json_parse(text, &root, &error) == 0) {
        const json_t *values[] = {json_object_get(json_object_get(root, "error"), "message"),
                                  json_object_get(root, "message"),
                                  json_object_get(root, "reason")};
        for (size_t i = 0; i < sizeof(values) / sizeof(values[0]); i++) {
            text = json_is_string(values[i]) ? bytes_of_text(json_string_value(values[i])) : text;
        }
    }
    copy_words(text, out);
}

/* The words of Apple, Google and Mozilla for a subscription that was made for another key. The
 * cluster's key never changes. */
static bool is_other_key(const char *stated)
{
    return strstr(stated, "VapidPkHashMismatch") != NULL ||
           strstr(stated, "do not correspond to the credentials") != NULL ||
           strstr(stated, "VAPID public key mismatch") != NULL;
}

static enum push_outcome classify(int status, const char *wns_status, const char *stated)
{
    /* Microsoft throttles with 406, and also with 200 and a header. */
    if (status == 406 || status == 408 || status == 429 || status / 100 == 5 ||
        strcasecmp(wns_status, "channelthrottled") == 0 || strcmp(stated, "IdleTimeout") == 0) {
        return PUSH_TRY_LATER;
    }
    if (status / 100 == 2) {
        return strcasecmp(wns_status, "dropped") == 0 ? PUSH_REJECTED : PUSH_ACCEPTED;
    }
    if (status == 404 || status == 410 || is_other_key(stated)) {
        return PUSH_GONE;
    }
    return status == 413 ? PUSH_TOO_LARGE : PUSH_REJECTED;
}

enum push_outcome push_response_read(const struct fetch_response *response,
                                     char reason[PUSH_REASON_BYTES])
{
    if (response->rc != 0) {
        snprintf(reason, PUSH_REASON_BYTES, "%s%s%s",
                 response->rc == ERR_ACCESS
                     ? "the certificate is not trusted (for a private CA, set push.ca_file)"
                     : response->error,
                 response->detail != NULL ? ": " : "",
                 response->detail != NULL ? response->detail : "");
        for (char *at = reason; *at != '\0'; at++) { /* it may quote a certificate's name */
            *at = (char)(*at >= ' ' && *at <= '~' ? *at : '?');
        }
        return PUSH_TRY_LATER;
    }
    const int status = response->status;
    char wns_status[32];
    char stated[STATED_BYTES];
    fetch_copy_header(response, "X-WNS-Status", wns_status, sizeof(wns_status));
    if (wns_status[0] == '\0') {
        fetch_copy_header(response, "X-WNS-NotificationStatus", wns_status, sizeof(wns_status));
    }
    find_stated(response, stated);
    if (stated[0] == '\0') {
        copy_words(bytes_of_text(wns_status), stated);
    }
    const enum push_outcome outcome = classify(status, wns_status, stated);
    const bool is_of_token = outcome == PUSH_REJECTED && (status == 401 || status == 403);
    snprintf(reason, PUSH_REASON_BYTES, "the push service responded with HTTP %d%s%s%s", status,
             stated[0] != '\0' ? ": " : "", stated,
             is_of_token ? " (check that push.contact is at a public domain, and this node's clock)"
                         : "");
    return outcome;
}
