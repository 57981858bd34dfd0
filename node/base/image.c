/* The headers of PNG (RFC 2083), GIF89a, JPEG (ITU-T T.81, B.2) and WebP (RFC 9649). */
#include "base/image.h"

#include <string.h>

#define WEBP_HEADER_BYTES 30

static bool has_at(struct bytes data, size_t offset, const char *text)
{
    return data.size >= offset + strlen(text) &&
           memcmp((const char *)data.data + offset, text, strlen(text)) == 0;
}

static uint32_t load_big(const uint8_t *at, size_t size)
{
    uint32_t value = 0;
    for (size_t i = 0; i < size; i++) {
        value = value << 8 | at[i];
    }
    return value;
}

/* Decoders skip some chunks before the header. */
static struct image describe_png(struct bytes data)
{
    const uint8_t *bytes = data.data;
    for (uint64_t at = 8; at + 16 <= data.size; at += UINT64_C(12) + load_big(bytes + at, 4)) {
        if (has_at(data, at + 4, "IHDR")) {
            return (struct image){"image/png", load_big(bytes + at + 8, 4),
                                  load_big(bytes + at + 12, 4)};
        }
    }
    return (struct image){.content_type = "image/png"};
}

/* Skips what is no marker, as decoders do. */
static struct image describe_jpeg(struct bytes data)
{
    const uint8_t *bytes = data.data;
    for (size_t at = 2; at + 9 <= data.size;) {
        uint8_t marker = bytes[at + 1];
        if (bytes[at] != 0xff || marker == 0xff || marker <= 1 || (marker & 0xf8) == 0xd0) {
            at++;
        } else if ((marker & 0xf0) == 0xc0 && marker != 0xc4 && marker != 0xc8 && marker != 0xcc) {
            return (struct image){"image/jpeg", load_big(bytes + at + 7, 2),
                                  load_big(bytes + at + 5, 2)};
        } else {
            at += 2 + load_big(bytes + at + 2, 2);
        }
    }
    return (struct image){.content_type = "image/jpeg"};
}

static struct image describe_webp(struct bytes data)
{
    uint8_t bytes[WEBP_HEADER_BYTES] = {0};
    memcpy(bytes, data.data, data.size < sizeof(bytes) ? data.size : sizeof(bytes));
    struct image image = {.content_type = "image/webp"};
    if (has_at(data, 12, "VP8X")) {
        image.width = (load_u32(bytes + 24) & 0xffffff) + 1;
        image.height = (load_u32(bytes + 26) >> 8) + 1;
    } else if (has_at(data, 12, "VP8L") && bytes[20] == 0x2f) {
        image.width = (load_u32(bytes + 21) & 0x3fff) + 1;
        image.height = (load_u32(bytes + 21) >> 14 & 0x3fff) + 1;
    } else if (has_at(data, 12, "VP8 ") && has_at(data, 23, "\x9d\x01\x2a")) {
        image.width = load_u16(bytes + 26) & 0x3fffu;
        image.height = load_u16(bytes + 28) & 0x3fffu;
    }
    return image;
}

static size_t gif_palette_bytes(uint8_t flags)
{
    return (flags & 0x80) != 0 ? (size_t)6 << (flags & 7) : 0;
}

/* Browsers enlarge the canvas for a frame that exceeds it, so every frame counts. */
static struct image describe_gif(struct bytes data)
{
    enum { HEADER_BYTES = 13, FRAME_BYTES = 10, EXTENSION = 0x21, FRAME = 0x2c, TRAILER = 0x3b };
    const uint8_t *bytes = data.data;
    if (data.size < HEADER_BYTES) {
        return (struct image){.content_type = "image/gif"};
    }
    struct image image = {"image/gif", load_u16(bytes + 6), load_u16(bytes + 8)};
    for (size_t at = HEADER_BYTES + gif_palette_bytes(bytes[10]);
         at + FRAME_BYTES <= data.size && bytes[at] != TRAILER; at++) {
        if (bytes[at] == FRAME) {
            const uint32_t right = (uint32_t)load_u16(bytes + at + 1) + load_u16(bytes + at + 5);
            const uint32_t bottom = (uint32_t)load_u16(bytes + at + 3) + load_u16(bytes + at + 7);
            image.width = right > image.width ? right : image.width;
            image.height = bottom > image.height ? bottom : image.height;
            at += FRAME_BYTES + gif_palette_bytes(bytes[at + 9]) + 1;
        } else if (bytes[at] == EXTENSION) {
            at += 2;
        } else {
            continue;
        }
        while (at < data.size && bytes[at] != 0) {
            at += (size_t)1 + bytes[at];
        }
    }
    return image;
}

struct image image_describe(struct bytes data)
{
    if (has_at(data, 0, "\x89PNG\r\n\x1a\n")) {
        return describe_png(data);
    }
    if (has_at(data, 0, "GIF87a") || has_at(data, 0, "GIF89a")) {
        return describe_gif(data);
    }
    if (has_at(data, 0, "\xff\xd8\xff")) {
        return describe_jpeg(data);
    }
    return has_at(data, 0, "RIFF") && has_at(data, 8, "WEBP") ? describe_webp(data)
                                                              : (struct image){0};
}
