/* All that the node itself reads of an image. */
#include "previews/preview_internal.h"

enum preview_format preview_format_of(struct bytes image)
{
    const uint8_t *data = image.data;
    if (image.size < 12) {
        return PREVIEW_UNKNOWN;
    }
    if (memcmp(data, "\xff\xd8\xff", 3) == 0) {
        return PREVIEW_JPEG;
    }
    if (memcmp(data, "\x89PNG\r\n\x1a\n", 8) == 0) {
        return PREVIEW_PNG;
    }
    bool is_webp = memcmp(data, "RIFF", 4) == 0 && memcmp(data + 8, "WEBP", 4) == 0;
    return is_webp ? PREVIEW_WEBP : PREVIEW_UNKNOWN;
}

static uint32_t load_u16_be(const uint8_t *data)
{
    return __builtin_bswap16(load_u16(data));
}

bool format_is_preview(struct bytes image, uint32_t side)
{
    enum { SOF0 = 0xffc0, DQT = 0xffdb, APP0 = 0xffe0, APP2 = 0xffe2 };
    const uint8_t *data = image.data;
    enum preview_format format = preview_format_of(image);
    if (format == PREVIEW_PNG) {
        return image.size >= 24 && memcmp(data + 12, "IHDR", 4) == 0 &&
               load_u32_be(data + 16) <= side && load_u32_be(data + 20) <= side;
    }
    for (size_t at = 2; format == PREVIEW_JPEG && at + 9 <= image.size;
         at += 2 + load_u16_be(data + at + 2)) {
        uint32_t marker = load_u16_be(data + at);
        if (marker != APP0 && marker != APP2 && marker != DQT) {
            return marker == SOF0 && load_u16_be(data + at + 5) <= side &&
                   load_u16_be(data + at + 7) <= side;
        }
    }
    return false;
}
