/* Files share their origin with the web UI, so a browser must never run one. */
#include "file_headers.h"

#include "base/percent.h"
#include "base/utf8.h"

#include <string.h>
#include <strings.h>

#define OPAQUE_TYPE "application/octet-stream"

static bool is_printable(unsigned char byte)
{
    return byte >= ' ' && byte < 0x7f;
}

const char *file_headers_type(const char *type)
{
    /* The web UI's policy admits scripts and styles of its own origin, and a browser loads those
     * whatever their Content-Disposition says. */
    static const char *const active[] = {"javascript", "ecmascript", "jscript", "livescript",
                                         "text/css"};
    for (size_t i = 0; i < sizeof(active) / sizeof(active[0]); i++) {
        if (strcasestr(type, active[i]) != NULL) {
            return OPAQUE_TYPE;
        }
    }
    for (const char *at = type; *at != '\0'; at++) {
        if (!is_printable((unsigned char)*at)) {
            return OPAQUE_TYPE;
        }
    }
    return type[0] != '\0' ? type : OPAQUE_TYPE;
}

static bool may_be_inline(const char *type)
{
    static const char *const images[] = {"image/png", "image/jpeg", "image/gif", "image/webp"};
    /* Of a list of types, browsers take the last. */
    if (strchr(type, ',') != NULL) {
        return false;
    }
    size_t size = strcspn(type, ";");
    for (size_t i = 0; i < sizeof(images) / sizeof(images[0]); i++) {
        if (size == strlen(images[i]) && strncasecmp(type, images[i], size) == 0) {
            return true;
        }
    }
    return false;
}

/* For clients without RFC 8187. They disagree about escapes, and some would follow a path. */
static void append_plain_name(struct buf *out, const char *name)
{
    for (const unsigned char *at = (const unsigned char *)name; *at != '\0'; at++) {
        if (!utf8_is_continuation(*at)) {
            buf_append_byte(out, is_printable(*at) && strchr("\"\\/%;", *at) == NULL ? *at : '_');
        }
    }
}

void file_headers_append_disposition(struct buf *out, const char *name, const char *type)
{
    buf_printf(out, "%s; filename=\"", may_be_inline(type) ? "inline" : "attachment");
    append_plain_name(out, name);
    buf_append_text(out, "\"; filename*=UTF-8''");
    percent_append(out, bytes_of_text(name));
}
