/* The headers of any file, as the node reads them for a picture or an emoji. */
#include "base/check.h"
#include "base/image.h"
#include "chat/emoji/emoji.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct bytes file = {data, size};
    const struct image image = image_describe(file);
    CHECK(image.content_type != NULL || (image.width | image.height) == 0);
    if (emoji_find_image_problem(file) == NULL) {
        CHECK(image.content_type != NULL);
        CHECK(image.width - 1 < EMOJI_PIXELS_MAX);
        CHECK(image.height - 1 < EMOJI_PIXELS_MAX);
    }
    return 0;
}
