/* Reads Cookie headers, and writes Set-Cookie headers (RFC 6265). */
#include "login_cookies.h"

#include "base/ascii.h"
#include "http1/http_head.h"

#include <string.h>

#define COOKIE_SECONDS 600
#define SUFFIX_CHARS 8
#define SUFFIX_ALPHABET "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_"

struct cookie {
    char suffix[1 + SUFFIX_CHARS + 1]; /* with its "_" */
    struct bytes value;
};

struct cursor {
    struct bytes name;
    struct bytes fields;
    struct bytes header; /* what is left of one */
};

static bool is_https(const char *public_url)
{
    return strncmp(public_url, "https://", 8) == 0;
}

/* The prefix keeps another subdomain, or a page without TLS, from planting a login of its own. It
 * needs the path "/". */
static const char *name_of(const char *public_url)
{
    return is_https(public_url) ? "__Host-raftogram_login" : "raftogram_login";
}

static void set(const char *public_url, const char *suffix, const char *value, struct buf *out)
{
    buf_printf(out, "set-cookie: %s%s=%s; Path=/; Max-Age=%d; HttpOnly; SameSite=Lax%s\r\n",
               name_of(public_url), suffix, value, value[0] != '\0' ? COOKIE_SECONDS : 0,
               is_https(public_url) ? "; Secure" : "");
}

/* ---- reading ---- */

static struct cursor cursor_of(const char *public_url, struct bytes request)
{
    return (struct cursor){.name = bytes_of_text(name_of(public_url)), .fields = request};
}

static bool read_cookie(struct bytes name, struct bytes pair, struct cookie *out)
{
    while (bytes_has_prefix(pair, bytes_of_text(" "))) {
        pair = ascii_skip(pair, 1);
    }
    if (!bytes_has_prefix(pair, name)) {
        return false;
    }
    pair = ascii_skip(pair, name.size);
    const size_t size = sizeof(out->suffix) - 1;
    if (pair.size <= size || !bytes_has_prefix(pair, bytes_of_text("_"))) {
        return false;
    }
    *out = (struct cookie){0};
    memcpy(out->suffix, pair.data, size);
    if (strspn(out->suffix, SUFFIX_ALPHABET) != size ||
        !bytes_has_prefix(ascii_skip(pair, size), bytes_of_text("="))) {
        return false;
    }
    out->value = ascii_skip(pair, size + 1);
    return true;
}

static bool next(struct cursor *cursor, struct cookie *out)
{
    while (cursor->header.size > 0 ||
           http_head_next_value(&cursor->fields, "cookie", &cursor->header)) {
        struct bytes pair = cursor->header;
        const char *end = pair.size > 0 ? memchr(pair.data, ';', pair.size) : NULL;
        pair.size = end != NULL ? (size_t)(end - (const char *)pair.data) : pair.size;
        cursor->header = ascii_skip(cursor->header, pair.size + (end != NULL));
        if (read_cookie(cursor->name, pair, out)) {
            return true;
        }
    }
    return false;
}

static bool has_state(const struct cookie *cookie, struct bytes state)
{
    return state.size > 0 && bytes_has_prefix(cookie->value, state) &&
           bytes_has_prefix(ascii_skip(cookie->value, state.size), bytes_of_text("."));
}

struct bytes login_cookies_find(const char *public_url, struct bytes request, struct bytes state)
{
    struct cursor cursor = cursor_of(public_url, request);
    struct cookie cookie;
    struct bytes any = {0};
    while (next(&cursor, &cookie)) {
        if (has_state(&cookie, state)) {
            return cookie.value;
        }
        any = cookie.value;
    }
    return any;
}

/* ---- writing ---- */

void login_cookies_remove(const char *public_url, struct bytes request, struct bytes state,
                          struct buf *out)
{
    struct cursor cursor = cursor_of(public_url, request);
    struct cookie cookie;
    while (next(&cursor, &cookie)) {
        if (has_state(&cookie, state)) {
            set(public_url, cookie.suffix, "", out);
            return;
        }
    }
}

/* Browsers send the oldest first (RFC 6265, 5.4). */
void login_cookies_make_room(const char *public_url, struct bytes request, struct buf *out)
{
    struct cursor cursor = cursor_of(public_url, request);
    struct cookie cookie;
    size_t count = 0;
    while (next(&cursor, &cookie)) {
        count++;
    }
    count = count < 2 * (size_t)LOGIN_COOKIES_MAX ? count : 2 * (size_t)LOGIN_COOKIES_MAX;
    cursor = cursor_of(public_url, request);
    while (count >= LOGIN_COOKIES_MAX && next(&cursor, &cookie)) {
        set(public_url, cookie.suffix, "", out);
        count--;
    }
}

void login_cookies_add(const char *public_url, const char *secrets, struct buf *out)
{
    char suffix[1 + SUFFIX_CHARS + 1] = "_";
    memcpy(suffix + 1, secrets, SUFFIX_CHARS);
    set(public_url, suffix, secrets, out);
}
