/* Scales and turns pixels. Each pixel of the preview is the average of the area that it covers,
 * weighted by alpha, so the source is needed only one row at a time. */
#include "previews/preview_internal.h"

#include <stdlib.h>

typedef float channels __attribute__((vector_size(16)));
typedef int32_t whole_channels __attribute__((vector_size(16)));

static uint32_t shrink(uint64_t length, uint32_t longer, uint32_t side)
{
    uint64_t scaled = longer <= side ? length : (length * side + longer / 2) / longer;
    return scaled > 0 ? (uint32_t)scaled : 1;
}

void picture_init(struct picture *picture, uint32_t width, uint32_t height, uint32_t side)
{
    require(width > 0 && height > 0 && (uint64_t)width * height <= PIXELS_MAX);
    uint32_t longer = width > height ? width : height;
    picture->width = shrink(width, longer, side);
    picture->height = shrink(height, longer, side);
    picture->pixels = sandbox_allocate((size_t)picture->width * picture->height, 4);
}

static void add_row(channels *sums, const uint8_t *row, const struct row_source *source,
                    float weight)
{
    /* Masks and factors unpack a pixel without shuffles, which SSE2 lacks. */
    const whole_channels masks = {0xff, 0xff00, 0xff0000, 0};
    const channels factors = (channels){1, 0x1p-8F, 0x1p-16F, 0} * weight;
    const channels coverage = {0, 0, 0, weight};
    const size_t width = source->width;
    const bool has_alpha = source->has_alpha;
    for (size_t x = 0; x < width; x++, row += 4) {
        channels pixel =
            __builtin_convertvector(masks & (int32_t)load_u32(row), channels) * factors + coverage;
        sums[x] += pixel * (has_alpha ? (float)row[3] : 255.0F);
    }
}

/* A source pixel is `width` units long, and one of the preview `source_width`. */
static void shrink_row(const channels *sums, uint32_t source_width, uint8_t *out, uint32_t width)
{
    const float per_unit = 1 / (float)source_width;
    uint32_t left = width;
    for (uint32_t x = 0; x < width; x++, out += 4) {
        channels sum = {0};
        uint32_t wanted = source_width;
        for (; wanted > left; left = width) {
            sum += *sums++ * (float)left;
            wanted -= left;
        }
        sum += *sums * (float)wanted;
        left -= wanted;
        const float per_alpha = sum[3] > 0 ? 1 / sum[3] : 0;
        whole_channels pixel = __builtin_convertvector(
            sum * (channels){per_alpha, per_alpha, per_alpha, per_unit} + 0.5F, whole_channels);
        pixel = (pixel | (pixel > 255)) & 255;
        store_u32(out,
                  (uint32_t)(pixel[0] | pixel[1] << 8 | pixel[2] << 16) | (uint32_t)pixel[3] << 24);
    }
}

void picture_fill(struct picture *picture, const struct row_source *source)
{
    channels *sums = sandbox_allocate(source->width, sizeof(*sums));
    const uint8_t *row = NULL;
    uint32_t left = 0; /* of that row, in units as in shrink_row() */
    for (size_t y = 0; y < picture->height; y++) {
        for (uint32_t wanted = source->height; wanted > 0;) {
            if (left == 0) {
                row = source->next(source->context);
                left = picture->height;
            }
            uint32_t taken = wanted < left ? wanted : left;
            add_row(sums, row, source, (float)taken / (float)source->height);
            wanted -= taken;
            left -= taken;
        }
        shrink_row(sums, source->width, picture->pixels + y * picture->width * 4, picture->width);
        memset(sums, 0, source->width * sizeof(*sums));
    }
    free(sums);
}

void picture_turn_upright(struct picture *picture)
{
    static const struct {
        bool mirrors_x, mirrors_y, transposes;
    } steps[] = {[2] = {1, 0, 0}, {1, 1, 0}, {0, 1, 0}, {0, 0, 1}, {0, 1, 1}, {1, 1, 1}, {1, 0, 1}};
    const unsigned number = picture->orientation;
    if (number < 2 || number > 8) {
        return;
    }
    const size_t width = picture->width;
    const size_t height = picture->height;
    uint8_t *turned = sandbox_allocate(width * height, 4);
    for (size_t y = 0; y < height; y++) {
        size_t row = steps[number].mirrors_y ? height - 1 - y : y;
        for (size_t x = 0; x < width; x++) {
            size_t column = steps[number].mirrors_x ? width - 1 - x : x;
            size_t to = steps[number].transposes ? column * height + row : row * width + column;
            memcpy(turned + to * 4, picture->pixels + (y * width + x) * 4, 4);
        }
    }
    free(picture->pixels);
    picture->pixels = turned;
    if (steps[number].transposes) {
        picture->width = (uint32_t)height;
        picture->height = (uint32_t)width;
    }
}

bool picture_is_opaque(const struct picture *picture)
{
    for (size_t i = 0; i < (size_t)picture->width * picture->height; i++) {
        if (picture->pixels[i * 4 + 3] != 255) {
            return false;
        }
    }
    return true;
}

void picture_put_on_white(struct picture *picture)
{
    for (size_t i = 0; i < (size_t)picture->width * picture->height; i++) {
        uint8_t *pixel = picture->pixels + i * 4;
        for (int channel = 0; channel < 3; channel++) {
            pixel[channel] = (uint8_t)(255 - (255 - pixel[channel]) * pixel[3] / 255);
        }
        pixel[3] = 255;
    }
}
