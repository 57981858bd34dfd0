/* What our own code reads of a web page: a Content-Type up to the first 0 byte, and then a text. */
#include "base/ascii.h"
#include "base/check.h"
#include "previews/charset.h"
#include "previews/preview_internal.h"

#include <threads.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void clean(struct bytes text)
{
    char once[CARD_SITE_NAME_BYTES_MAX + 1];
    char twice[sizeof(once)];
    card_set_text(once, sizeof(once), text);
    card_set_text(twice, sizeof(twice), bytes_of_text(once));
    CHECK(bytes_is_utf8(bytes_of_text(once)));
    CHECK(strcmp(once, twice) == 0);
    (void)title_is_obstacle(once);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static once_flag loaded = ONCE_FLAG_INIT;
    call_once(&loaded, charset_load);
    const size_t type_size = size > 0 ? strnlen((const char *)data, size) : 0;
    const struct bytes text = ascii_skip((struct bytes){data, size}, type_size + 1);
    SCOPED(buf) utf8 = {};
    if (type_size < size && charset_convert(text, charset_of_type((const char *)data), &utf8)) {
        clean(buf_bytes(&utf8));
    }
    clean(text);
    return 0;
}
