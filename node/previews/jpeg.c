/* Reads and writes JPEG with libjpeg-turbo. */
#include "previews/preview_internal.h"

#include <stdio.h>
#include <stdlib.h>

#include <jpeglib.h>

#include <jerror.h>

#define SCANS_MAX 100 /* a few bytes of each cost a pass over the whole image */
#define QUALITY_MAX 80
#define QUALITY_MIN 40
#define QUALITY_STEP 10
#define SMALL_BYTES (32u << 10)
#define THUMBNAIL_BYTES (4u << 10)

struct reader {
    struct jpeg_decompress_struct jpeg;
    uint8_t *row;
    struct color_transform *from_cmyk;
    bool is_at_end;
};

static void on_error(j_common_ptr jpeg)
{
    sandbox_give_up();
}

/* Cameras write files that cause warnings, or lack the last marker. Only missing pixels count. */
static void on_warning(j_common_ptr jpeg, int level)
{
    struct reader *reader = jpeg->client_data;
    reader->is_at_end |= jpeg->err->msg_code == JWRN_JPEG_EOF;
    require(!reader->is_at_end || jpeg->err->msg_code != JWRN_HIT_MARKER);
}

static void on_progress(j_common_ptr jpeg)
{
    const struct reader *reader = jpeg->client_data;
    require(reader->jpeg.input_scan_number <= SCANS_MAX);
}

static const uint8_t *next_row(void *context)
{
    struct reader *reader = context;
    require(jpeg_read_scanlines(&reader->jpeg, &reader->row, 1) == 1);
    if (reader->from_cmyk != NULL) {
        color_convert(reader->from_cmyk, reader->row, reader->jpeg.output_width);
    } else if (reader->jpeg.out_color_space == JCS_CMYK) {
        /* The inks are stored inverted, as Photoshop does and browsers assume. */
        for (size_t x = 0; x < reader->jpeg.output_width; x++) {
            uint8_t *pixel = reader->row + x * 4;
            for (int i = 0; i < 3; i++) {
                pixel[i] = (uint8_t)(pixel[i] * pixel[3] / 255);
            }
        }
    }
    return reader->row;
}

static void read_metadata(struct picture *picture, struct jpeg_decompress_struct *jpeg)
{
    for (jpeg_saved_marker_ptr marker = jpeg->marker_list; marker != NULL; marker = marker->next) {
        if (marker->marker == JPEG_APP0 + 1 && picture->orientation == 0) {
            picture->orientation =
                exif_orientation((struct bytes){marker->data, marker->data_length});
        }
    }
    JOCTET *profile = NULL;
    unsigned size = 0;
    picture->is_gray = jpeg->num_components == 1;
    if (jpeg_read_icc_profile(jpeg, &profile, &size)) {
        picture->profile = (struct bytes){profile, size};
    }
}

void picture_read_jpeg(struct picture *picture, struct bytes file, uint32_t side)
{
    struct jpeg_error_mgr errors;
    struct jpeg_progress_mgr progress = {.progress_monitor = on_progress};
    struct reader reader = {.jpeg = {.err = jpeg_std_error(&errors), .client_data = &reader}};
    struct jpeg_decompress_struct *jpeg = &reader.jpeg;
    errors.error_exit = on_error;
    errors.emit_message = on_warning;
    jpeg_create_decompress(jpeg);
    jpeg->progress = &progress;
    jpeg->mem->max_memory_to_use = CHILD_MEMORY_BYTES;
    jpeg_mem_src(jpeg, file.data, file.size);
    jpeg_save_markers(jpeg, JPEG_APP0 + 1, 0xffff);
    jpeg_save_markers(jpeg, JPEG_APP0 + 2, 0xffff);
    jpeg_read_header(jpeg, TRUE);
    picture_init(picture, jpeg->image_width, jpeg->image_height, side);
    read_metadata(picture, jpeg);
    jpeg->out_color_space = jpeg->num_components == 4 ? JCS_CMYK : JCS_EXT_RGBA;
    if (jpeg->out_color_space == JCS_CMYK) {
        reader.from_cmyk = color_from_cmyk(picture->profile);
        picture->profile = (struct bytes){0};
    }
    jpeg->scale_num = 1;
    jpeg->scale_denom = 8;
    while (jpeg->image_width < picture->width * jpeg->scale_denom ||
           jpeg->image_height < picture->height * jpeg->scale_denom) {
        jpeg->scale_denom /= 2;
    }
    jpeg_start_decompress(jpeg);
    reader.row = sandbox_allocate(jpeg->output_width, 4);
    picture_fill(picture, &(struct row_source){jpeg->output_width, jpeg->output_height, false,
                                               next_row, &reader});
    jpeg_destroy_decompress(jpeg);
}

static struct bytes encode(const struct picture *picture, int quality)
{
    struct jpeg_error_mgr errors;
    struct jpeg_compress_struct jpeg = {.err = jpeg_std_error(&errors)};
    unsigned char *data = NULL;
    unsigned long size = 0;
    errors.error_exit = on_error;
    jpeg_create_compress(&jpeg);
    jpeg_mem_dest(&jpeg, &data, &size);
    jpeg.image_width = picture->width;
    jpeg.image_height = picture->height;
    jpeg.input_components = 4;
    jpeg.in_color_space = JCS_EXT_RGBA;
    jpeg_set_defaults(&jpeg);
    jpeg_set_colorspace(&jpeg, picture->is_gray ? JCS_GRAYSCALE : JCS_YCbCr);
    jpeg_set_quality(&jpeg, quality, TRUE);
    if (picture->is_lossless) {
        jpeg.comp_info[0].h_samp_factor = 1;
        jpeg.comp_info[0].v_samp_factor = 1;
    }
    jpeg_start_compress(&jpeg, TRUE);
    if (picture->profile.size > 0) {
        jpeg_write_icc_profile(&jpeg, picture->profile.data, (unsigned)picture->profile.size);
    }
    for (size_t y = 0; y < picture->height; y++) {
        JSAMPROW row = picture->pixels + y * picture->width * 4;
        jpeg_write_scanlines(&jpeg, &row, 1);
    }
    jpeg_finish_compress(&jpeg);
    jpeg_destroy_compress(&jpeg);
    return (struct bytes){data, size};
}

static struct bytes encode_within(const struct picture *picture, size_t goal_bytes)
{
    for (int quality = QUALITY_MAX;; quality -= QUALITY_STEP) {
        const struct bytes image = encode(picture, quality);
        if (image.size <= goal_bytes || quality <= QUALITY_MIN) {
            return image;
        }
    }
}

/* Fine detail hides artifacts, so the quality falls until a pixel takes two bits. */
struct bytes picture_write_jpeg(const struct picture *picture)
{
    const size_t goal = (size_t)picture->width * picture->height / 4;
    return encode_within(picture, goal > SMALL_BYTES ? goal : SMALL_BYTES);
}

struct bytes picture_write_thumbnail(const struct picture *picture)
{
    struct picture lossy = *picture;
    lossy.is_lossless = false;
    return encode_within(&lossy, THUMBNAIL_BYTES);
}
