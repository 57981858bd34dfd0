/* Reads the type and the size of an image from its headers. It decodes nothing. */
#ifndef RAFTOGRAM_BASE_IMAGE_H
#define RAFTOGRAM_BASE_IMAGE_H

#include "base/buf.h"

struct image {
    const char *content_type; /* static; NULL: it is not a PNG, GIF, JPEG or WebP file */
    uint32_t width;           /* 0: no header has it, so no browser shows the image */
    uint32_t height;
};

struct image image_describe(struct bytes data);

#endif
