/* The protocol between the node and the child, and the parts of the child. The child handles one
 * input, so it exits at any error and leaves its memory to the kernel. */
#ifndef RAFTOGRAM_PREVIEW_INTERNAL_H
#define RAFTOGRAM_PREVIEW_INTERNAL_H

#include "previews/preview.h"

#define PIXELS_MAX (UINT64_C(64) << 20)
#define CHILD_MEMORY_BYTES (512u << 20)
#define CHILD_CPU_S 15
/* For a page or a thumbnail, for which somebody is waiting. */
#define LINK_MEMORY_BYTES (384u << 20)
#define LINK_CPU_S 2
#define THUMBNAIL_SIDE 192

/* The child's flag names it. */
enum child_job { CHILD_IMAGE, CHILD_THUMBNAIL, CHILD_PAGE, CHILD_JOBS };

/* First, before it has seen anything of the image, the child sends this. */
struct child_greeting {
    int32_t error; /* an errno; 0: the sandbox is set up */
    char step[28]; /* that has failed */
};
/* The image follows, or a page's Content-Type, a 0 byte and the page. The response is a uint32_t
 * size, and the preview or a struct card. 0: there is none. */
struct child_request {
    uint32_t side;
    uint32_t size;
};

static inline uint32_t load_u32_be(const void *data)
{
    return __builtin_bswap32(load_u32(data));
}

/* format.c: true for a JPEG or PNG that declares no side over `side`. */
bool format_is_preview(struct bytes image, uint32_t side);

/* child.c */
_Noreturn void child_run(enum child_job job);

/* html.c. `out` is zeroed. */
void html_read_card(struct bytes html, const char *content_type, struct card *out);
/* title.c */
bool title_is_obstacle(const char *title);

/* sandbox.c. Returns NULL, or the step that has failed, with errno set. */
const char *sandbox_enter(unsigned cpu_s, unsigned memory_bytes);
/* Responds that there is no preview. Async-signal-safe. */
_Noreturn void sandbox_give_up(void);
/* Responds likewise unless `holds`. */
static inline void require(bool holds)
{
    if (!holds) {
        sandbox_give_up();
    }
}
/* Zeroed, and never NULL. */
void *sandbox_allocate(size_t count, size_t size);

/* picture.c: the preview's pixels. */
struct picture {
    uint32_t width;
    uint32_t height;
    uint8_t *pixels;      /* RGBA, not premultiplied */
    unsigned orientation; /* as in Exif; any other value means upright */
    bool is_gray;
    bool is_lossless;     /* its source is, and may thus have colored text */
    struct bytes profile; /* ICC, as the file has it */
};
/* Sizes and allocates it for an original of this size. */
void picture_init(struct picture *picture, uint32_t width, uint32_t height, uint32_t side);
/* Rows of RGBA, at least as many and as long as the picture's. */
struct row_source {
    uint32_t width;
    uint32_t height;
    bool has_alpha;
    const uint8_t *(*next)(void *context);
    void *context;
};
void picture_fill(struct picture *picture, const struct row_source *source);
void picture_turn_upright(struct picture *picture);
bool picture_is_opaque(const struct picture *picture);
void picture_put_on_white(struct picture *picture);

/* color.c. A transform is NULL if its source is missing or malformed, and then changes nothing. */
struct color_transform;
/* For inverted inks. */
struct color_transform *color_from_cmyk(struct bytes profile);
/* For RGBA with sRGB's curve. `xy` has the chromaticities of white, red, green and blue. */
struct color_transform *color_from_primaries(const double xy[8]);
/* To sRGB, in place. The fourth byte of each pixel stays. */
void color_convert(struct color_transform *transform, uint8_t *pixels, uint32_t count);
/* True if the profile is small, and one for the picture's color space. */
bool picture_may_keep_profile(const struct picture *picture);
/* Applies the profile, and removes it. */
void picture_convert_to_srgb(struct picture *picture);

/* exif.c: with or without the prefix "Exif". Returns 0 if there is none. */
unsigned exif_orientation(struct bytes exif);

void picture_read_jpeg(struct picture *picture, struct bytes file, uint32_t side);
void picture_read_png(struct picture *picture, struct bytes file, uint32_t side);
void picture_read_webp(struct picture *picture, struct bytes file, uint32_t side);
struct bytes picture_write_jpeg(const struct picture *picture);
struct bytes picture_write_thumbnail(const struct picture *picture);
/* Writes no profile. */
struct bytes picture_write_png(const struct picture *picture);

#endif
