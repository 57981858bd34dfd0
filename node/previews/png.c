/* Reads and writes PNG with libpng. Of an APNG it reads the default image. */
#include "previews/preview_internal.h"

#include <png.h>

#define COMPRESSION_LEVEL 3
#define CHUNK_FRAME_BYTES 12

struct reader {
    png_structp png;
    struct bytes rest;
    uint8_t *row;
    size_t row_bytes;
    bool is_interlaced; /* then all rows are in memory, from `row` on */
};

static void on_error(png_structp png, png_const_charp message)
{
    sandbox_give_up();
}

static void on_warning(png_structp png, png_const_charp message)
{
}

static void on_read(png_structp png, png_bytep out, size_t size)
{
    struct bytes *rest = png_get_io_ptr(png);
    require(size <= rest->size);
    memcpy(out, rest->data, size);
    *rest = (struct bytes){(const uint8_t *)rest->data + size, rest->size - size};
}

/* Also finds one that follows the pixels, or that libpng does not know. */
static struct bytes find_chunk(struct bytes file, const char *name)
{
    const uint8_t *data = file.data;
    for (size_t at = 8; at + CHUNK_FRAME_BYTES <= file.size;) {
        size_t size = load_u32_be(data + at);
        if (memcmp(data + at + 4, name, 4) == 0 && at + CHUNK_FRAME_BYTES + size <= file.size) {
            return (struct bytes){data + at + 8, size};
        }
        at += CHUNK_FRAME_BYTES + size;
    }
    return (struct bytes){0};
}

/* The codes are those of ITU-T H.273. */
static struct color_transform *read_cicp(struct bytes chunk)
{
    enum { BT_2020 = 9, DISPLAY_P3 = 12 };
    static const double bt_2020[] = {0.3127, 0.329, 0.708, 0.292, 0.17, 0.797, 0.131, 0.046};
    static const double display_p3[] = {0.3127, 0.329, 0.68, 0.32, 0.265, 0.69, 0.15, 0.06};
    switch (chunk.size > 0 ? *(const uint8_t *)chunk.data : 0) {
    case BT_2020:
        return color_from_primaries(bt_2020);
    case DISPLAY_P3:
        return color_from_primaries(display_p3);
    default:
        return NULL;
    }
}

static struct color_transform *read_chrm(struct bytes chunk)
{
    double xy[8];
    if (chunk.size != 8 * sizeof(uint32_t)) {
        return NULL;
    }
    for (size_t i = 0; i < 8; i++) {
        xy[i] = load_u32_be((const uint8_t *)chunk.data + i * 4) / (double)PNG_FP_1;
    }
    return color_from_primaries(xy);
}

/* Returns the transform that the pixels need if there is no profile. */
static struct color_transform *read_color_space(struct picture *picture, struct bytes file,
                                                png_structp png, png_infop info)
{
    png_charp name;
    png_bytep profile;
    png_uint_32 size;
    png_fixed_point gamma;
    int compression;
    picture->is_gray = (png_get_color_type(png, info) & PNG_COLOR_MASK_COLOR) == 0;
    if (png_get_iCCP(png, info, &name, &compression, &profile, &size) != 0) {
        picture->profile = (struct bytes){profile, size};
        return NULL;
    }
    struct color_transform *transform = read_cicp(find_chunk(file, "cICP"));
    if (transform != NULL || find_chunk(file, "sRGB").size > 0) {
        return transform;
    }
    if (png_get_gAMA_fixed(png, info, &gamma) != 0) {
        png_set_gamma_fixed(png, PNG_DEFAULT_sRGB, gamma);
    }
    return read_chrm(find_chunk(file, "cHRM"));
}

static const uint8_t *next_row(void *context)
{
    struct reader *reader = context;
    uint8_t *row = reader->row;
    if (reader->is_interlaced) {
        reader->row += reader->row_bytes;
    } else {
        png_read_row(reader->png, row, NULL);
    }
    return row;
}

void picture_read_png(struct picture *picture, struct bytes file, uint32_t side)
{
    png_structp png = png_create_read_struct(PNG_LIBPNG_VER_STRING, NULL, on_error, on_warning);
    png_infop info = png_create_info_struct(png);
    require(info != NULL);
    struct reader reader = {.png = png, .rest = file};
    png_set_read_fn(png, &reader.rest, on_read);
    png_set_user_limits(png, PIXELS_MAX, PIXELS_MAX);
    png_set_chunk_malloc_max(png, 0); /* libpng would also apply it to chunks that it skips */
    /* Texts are never inflated. */
    png_set_keep_unknown_chunks(png, PNG_HANDLE_CHUNK_NEVER, NULL, -1);
    png_set_keep_unknown_chunks(png, PNG_HANDLE_CHUNK_AS_DEFAULT, (png_const_bytep) "iCCP\0gAMA",
                                2);
    png_read_info(png, info);
    const uint32_t width = png_get_image_width(png, info);
    const uint32_t height = png_get_image_height(png, info);
    picture_init(picture, width, height, side);
    picture->is_lossless = true;
    picture->orientation = exif_orientation(find_chunk(file, "eXIf"));
    struct color_transform *transform = read_color_space(picture, file, png, info);
    png_set_expand(png);
    png_set_scale_16(png);
    png_set_gray_to_rgb(png);
    png_set_add_alpha(png, 0xffff, PNG_FILLER_AFTER);
    const int passes = png_set_interlace_handling(png);
    png_read_update_info(png, info);
    reader.row_bytes = (size_t)width * 4;
    require(png_get_rowbytes(png, info) == reader.row_bytes);
    reader.is_interlaced = passes > 1;
    reader.row = sandbox_allocate(reader.is_interlaced ? height : 1, reader.row_bytes);
    for (int pass = 0; reader.is_interlaced && pass < passes; pass++) {
        for (size_t y = 0; y < height; y++) {
            png_read_row(png, reader.row + y * reader.row_bytes, NULL);
        }
    }
    picture_fill(picture, &(struct row_source){width, height, true, next_row, &reader});
    color_convert(transform, picture->pixels, picture->width * picture->height);
}

static void on_write(png_structp png, png_bytep data, size_t size)
{
    buf_append(png_get_io_ptr(png), data, size);
}

static void on_flush(png_structp png)
{
}

struct bytes picture_write_png(const struct picture *picture)
{
    struct buf out = {.max_bytes = PREVIEW_BYTES_MAX};
    png_structp png = png_create_write_struct(PNG_LIBPNG_VER_STRING, NULL, on_error, on_warning);
    png_infop info = png_create_info_struct(png);
    require(info != NULL);
    png_set_write_fn(png, &out, on_write, on_flush);
    png_set_compression_level(png, COMPRESSION_LEVEL);
    png_set_filter(png, 0, PNG_FILTER_UP);
    png_set_IHDR(png, info, picture->width, picture->height, 8,
                 picture->is_gray ? PNG_COLOR_TYPE_GRAY_ALPHA : PNG_COLOR_TYPE_RGB_ALPHA,
                 PNG_INTERLACE_NONE, PNG_COMPRESSION_TYPE_DEFAULT, PNG_FILTER_TYPE_DEFAULT);
    png_write_info(png, info);
    for (size_t y = 0; y < picture->height; y++) {
        const uint8_t *row = picture->pixels + y * picture->width * 4;
        uint8_t gray[PREVIEW_SIDE_MAX * 2];
        for (size_t x = 0; picture->is_gray && x < picture->width; x++) {
            memcpy(gray + x * 2, row + x * 4 + 2, 2);
        }
        png_write_row(png, picture->is_gray ? gray : row);
    }
    png_write_end(png, NULL);
    require(!buf_failed(&out));
    return buf_bytes(&out);
}
