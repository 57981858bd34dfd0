/* The life of the child: one image or page from stdin, and its preview to stdout. */
#include "base/ascii.h"
#include "previews/charset.h"
#include "previews/preview_internal.h"

#include <errno.h>
#include <stdio.h>
#include <unistd.h>

static void read_all(void *data, size_t size)
{
    for (size_t done = 0; done < size;) {
        ssize_t count = read(STDIN_FILENO, (char *)data + done, size - done);
        if (count <= 0) {
            _exit(0);
        }
        done += (size_t)count;
    }
}

static void write_all(const void *data, size_t size)
{
    for (size_t done = 0; done < size;) {
        ssize_t count = write(STDOUT_FILENO, (const char *)data + done, size - done);
        if (count <= 0) {
            _exit(1);
        }
        done += (size_t)count;
    }
}

static struct bytes convert(struct bytes file, uint32_t side, bool is_thumbnail)
{
    require(side > 0 && side <= PREVIEW_SIDE_MAX);
    struct picture picture = {0};
    switch (preview_format_of(file)) {
    case PREVIEW_JPEG:
        picture_read_jpeg(&picture, file, side);
        break;
    case PREVIEW_PNG:
        picture_read_png(&picture, file, side);
        break;
    case PREVIEW_WEBP:
        picture_read_webp(&picture, file, side);
        break;
    case PREVIEW_UNKNOWN:
        sandbox_give_up();
    }
    picture_turn_upright(&picture);
    if (is_thumbnail) {
        picture_convert_to_srgb(&picture);
        picture_put_on_white(&picture);
        return picture_write_thumbnail(&picture);
    }
    const bool is_opaque = picture_is_opaque(&picture);
    if (!is_opaque || !picture_may_keep_profile(&picture)) {
        picture_convert_to_srgb(&picture);
    }
    return is_opaque ? picture_write_jpeg(&picture) : picture_write_png(&picture);
}

static struct bytes read_page(struct bytes input)
{
    struct card *card = sandbox_allocate(1, sizeof(*card));
    const size_t type_size = strnlen(input.data, input.size);
    require(type_size < input.size);
    html_read_card(ascii_skip(input, type_size + 1), input.data, card);
    return (struct bytes){card, sizeof(*card)};
}

void child_run(enum child_job job)
{
    if (job == CHILD_PAGE) {
        charset_load();
    }
    struct child_greeting greeting = {0};
    const char *failed_step = job == CHILD_IMAGE ? sandbox_enter(CHILD_CPU_S, CHILD_MEMORY_BYTES)
                                                 : sandbox_enter(LINK_CPU_S, LINK_MEMORY_BYTES);
    if (failed_step != NULL) {
        greeting.error = errno;
        (void)snprintf(greeting.step, sizeof(greeting.step), "%s", failed_step);
    }
    write_all(&greeting, sizeof(greeting));
    if (failed_step != NULL) {
        _exit(1);
    }
    struct child_request request;
    read_all(&request, sizeof(request));
    uint8_t *file = sandbox_allocate(request.size, 1);
    read_all(file, request.size);
    const struct bytes input = {file, request.size};
    const struct bytes output =
        job == CHILD_PAGE ? read_page(input) : convert(input, request.side, job == CHILD_THUMBNAIL);
    const uint32_t size = (uint32_t)output.size;
    write_all(&size, sizeof(size));
    write_all(output.data, output.size);
    read_all(&request, 1); /* the node reads our CPU time, and then kills us */
    _exit(0);
}
