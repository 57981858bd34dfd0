/* Finds the messages of a page that dispatch has encoded. */
#include "split.h"

#include "base/check.h"

#include <stdlib.h>
#include <string.h>

#define PAGE_BEGIN "{\"messages\":["
#define MESSAGE_BEGIN "{\"sequence\":\""

struct bytes split_begin(struct bytes page)
{
    CHECK(bytes_has_prefix(page, bytes_of_text(PAGE_BEGIN)));
    return (struct bytes){(const char *)page.data + strlen(PAGE_BEGIN),
                          page.size - strlen(PAGE_BEGIN)};
}

/* Returns the position behind the string that begins at `at`. */
static size_t skip_string(const char *text, size_t size, size_t at)
{
    for (;;) {
        const char *quote = memchr(text + at + 1, '"', size - at - 1);
        CHECK(quote != NULL);
        at = (size_t)(quote - text);
        size_t slashes = 0;
        while (text[at - 1 - slashes] == '\\') {
            slashes++;
        }
        if (slashes % 2 == 0) {
            return at + 1;
        }
    }
}

bool split_next(struct bytes *rest, struct bytes *message, uint64_t *sequence)
{
    const char *text = rest->data;
    CHECK(rest->size > 0);
    if (text[0] == ']') {
        return false;
    }
    CHECK(bytes_has_prefix(*rest, bytes_of_text(MESSAGE_BEGIN)));
    size_t at = 0;
    size_t depth = 0;
    do {
        CHECK(at < rest->size);
        if (text[at] == '"') {
            at = skip_string(text, rest->size, at);
            continue;
        }
        depth += text[at] == '{';
        depth -= text[at] == '}';
        at++;
    } while (depth > 0);
    *message = (struct bytes){text, at};
    *sequence = strtoull(text + strlen(MESSAGE_BEGIN), NULL, 10);
    at += at < rest->size && text[at] == ',';
    *rest = (struct bytes){text + at, rest->size - at};
    return true;
}
