/* What a web page says about itself. */
#ifndef RAFTOGRAM_PREVIEWS_CARD_H
#define RAFTOGRAM_PREVIEWS_CARD_H

#include "base/buf.h"

#define CARD_TITLE_BYTES_MAX 300
#define CARD_DESCRIPTION_BYTES_MAX 500
#define CARD_SITE_NAME_BYTES_MAX 100
#define CARD_URL_BYTES_MAX 2048

/* Only the title is never empty. */
struct card {
    char title[CARD_TITLE_BYTES_MAX + 1];
    char description[CARD_DESCRIPTION_BYTES_MAX + 1];
    char site_name[CARD_SITE_NAME_BYTES_MAX + 1];
    char image_url[CARD_URL_BYTES_MAX + 1]; /* may be relative to the next */
    char base_url[CARD_URL_BYTES_MAX + 1];  /* may be relative to the page */
};

/* Writes any bytes as one line of UTF-8, without control characters and marks of direction. A long
 * text ends with an ellipsis. One that is not UTF-8, or was decoded wrongly, is left out whole. */
void card_set_text(char *out, size_t out_size, struct bytes text);

#endif
