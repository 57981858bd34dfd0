/* Takes an invite link apart. */
#include "accounts/invite_link.h"

#include "base/address.h"
#include "base/loopback.h"
#include "base/percent.h"
#include "base/text_file.h"

#include <string.h>
#include <strings.h>

/* Appends the decoded value of `name`, such as "user=", in the fragment. */
static void take_parameter(const char *fragment, const char *name, struct buf *out)
{
    const char *at = fragment;
    while (at != NULL && strncmp(at + 1, name, strlen(name)) != 0) {
        at = strchr(at + 1, '&');
    }
    at = at != NULL ? at + 1 + strlen(name) : "";
    const struct bytes value = {at, strcspn(at, "&")};
    for (size_t i = 0; i < value.size;) {
        const int escaped = percent_escape_at(value, i);
        buf_append_byte(out, escaped >= 0 ? (uint8_t)escaped : (uint8_t)at[i]);
        i += escaped >= 0 ? PERCENT_ESCAPE_BYTES : 1;
    }
}

static const char *parse_link(const char *link, struct invite_link *out)
{
    const char *host = strstr(link, "://") + 3;
    bool is_ipv6 = host[0] == '[';
    buf_append(&out->host, host + is_ipv6, strcspn(host + is_ipv6, is_ipv6 ? "]" : ":/?#"));
    const char *fragment = strchr(link, '#');
    take_parameter(fragment, "invite=", &out->code);
    take_parameter(fragment, "user=", &out->user_id);
    return out->code.size == 0 ? "is a link without #invite=CODE; copy all of it, in quotes" : NULL;
}

const char *invite_link_parse(struct bytes text, struct invite_link *out)
{
    SCOPED(buf) copy = {};
    text = text_trim(text);
    buf_append(&copy, text.data, text.size);
    const char *whole = buf_text(&copy);
    const char *problem = NULL;
    if (strncasecmp(whole, "http://", 7) == 0 || strncasecmp(whole, "https://", 8) == 0) {
        problem = parse_link(whole, out);
    } else {
        buf_append_text(&out->code, whole);
        problem = out->code.size == 0 ? "is empty" : NULL;
    }
    if (problem == NULL &&
        !(bytes_is_utf8(buf_bytes(&out->code)) && bytes_is_utf8(buf_bytes(&out->user_id)))) {
        return "is not UTF-8 text; copy it again";
    }
    return problem;
}

void invite_link_finish(struct invite_link *link)
{
    buf_finish(&link->code);
    buf_finish(&link->user_id);
    buf_finish(&link->host);
}

bool invite_link_is_for(struct invite_link *link, const char *address)
{
    struct address parsed;
    const char *host = buf_text(&link->host);
    return address_split(address, &parsed, NULL) == 0 &&
           (strcasecmp(host, parsed.host) == 0 ||
            (loopback_is_localhost(host) && loopback_is_localhost(parsed.host)));
}
