/* The text of a message, of any bytes: its visible text is UTF-8 without control characters. */
#include "base/check.h"
#include "base/text.h"
#include "markup/plain.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static bool append_mention(void *context, struct bytes id, struct buf *out)
{
    (void)context;
    buf_append(out, id.data, id.size);
    return true;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct plain_options options = {PLAIN_SOURCE_BYTES_MAX, append_mention, NULL, NULL};
    struct buf plain = {0};
    plain_append((struct bytes){data, size}, &options, &plain);
    const size_t size_max = size % 2 == 0 ? SIZE_MAX : 8 + size / 2;
    (void)plain_shorten(&plain, size_max, PLAIN_STRUCK_MARK);
    CHECK(plain.size <= size_max);
    CHECK(!buf_failed(&plain));
    for (size_t at = 0, step; at < plain.size; at += step) {
        step = bytes_utf8_character((struct bytes){plain.data + at, plain.size - at});
        CHECK(step > 0);
        const uint32_t point = text_code_point((struct bytes){plain.data + at, step});
        CHECK(point == '\n' || point == '\t' || !text_is_control(point));
    }
    buf_finish(&plain);
    return 0;
}
