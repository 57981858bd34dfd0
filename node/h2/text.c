/* Texts in gRPC's HTTP headers. */
#include "h2/h2_internal.h"

#include "base/clock.h"
#include "base/decimal.h"
#include "base/percent.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define TIMEOUT_DIGITS_MAX 8 /* gRPC over HTTP/2, "Timeout" */

char *h2_percent_encode(const char *text)
{
    const size_t size = strlen(text);
    struct buf out = {0};
    for (size_t i = 0; i < size; i++) {
        const uint8_t c = (uint8_t)text[i];
        /* RFC 9113, 8.2.1: clients drop a value that begins or ends with a space. */
        const bool is_outer_space = c == ' ' && (i == 0 || i + 1 == size);
        if (c >= 0x20 && c <= 0x7E && c != '%' && !is_outer_space) {
            buf_append_byte(&out, c);
        } else {
            percent_append_escape(&out, c);
        }
    }
    buf_append_byte(&out, '\0');
    if (buf_failed(&out)) {
        buf_finish(&out);
    }
    return (char *)out.data;
}

bool h2_parse_timeout(struct bytes text, uint64_t *out_ns)
{
    const char *at = text.data;
    if (text.size < 2 || text.size > TIMEOUT_DIGITS_MAX + 1) {
        return false;
    }
    uint64_t value;
    if (!decimal_parse((struct bytes){at, text.size - 1}, UINT64_MAX, &value)) {
        return false;
    }
    switch (at[text.size - 1]) {
    case 'H':
        *out_ns = value * 3600 * NS_PER_S; /* at most 3.6e20: see below */
        *out_ns = value > UINT64_MAX / (3600 * NS_PER_S) ? UINT64_MAX : *out_ns;
        return true;
    case 'M':
        *out_ns = value * 60 * NS_PER_S;
        return true;
    case 'S':
        *out_ns = value * NS_PER_S;
        return true;
    case 'm':
        *out_ns = value * NS_PER_MS;
        return true;
    case 'u':
        *out_ns = value * 1000;
        return true;
    case 'n':
        *out_ns = value;
        return true;
    default:
        return false;
    }
}

bool h2_is_grpc_type(struct bytes type)
{
    static const char wanted[] = "application/grpc";
    const char *text = type.data;
    size_t size = sizeof(wanted) - 1;
    if (type.size < size || strncasecmp(text, wanted, size) != 0) {
        return false;
    }
    return type.size == size || text[size] == '+' || text[size] == ';';
}

const char *h2_response_type(struct bytes request_type)
{
    static const char *const types[] = {"application/grpc+json", "application/grpc+proto"};
    const char *text = request_type.data;
    for (size_t i = 0; i < sizeof(types) / sizeof(types[0]); i++) {
        size_t size = strlen(types[i]);
        if (request_type.size >= size && strncasecmp(text, types[i], size) == 0 &&
            (request_type.size == size || text[size] == ';' || text[size] == ' ')) {
            return types[i];
        }
    }
    return "application/grpc";
}

enum h2_encoding h2_parse_encoding(struct bytes name)
{
    if (bytes_equal(name, bytes_of_text("identity"))) {
        return H2_PLAIN;
    }
    if (bytes_equal(name, bytes_of_text("gzip")) || bytes_equal(name, bytes_of_text("deflate"))) {
        return H2_DEFLATED;
    }
    return H2_ENCODING_UNKNOWN;
}
