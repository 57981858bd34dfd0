/* The life of the child: one image from stdin, and its preview to stdout. */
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

static struct bytes convert(struct bytes file, uint32_t side)
{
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
    const bool is_opaque = picture_is_opaque(&picture);
    if (!is_opaque || !picture_may_keep_profile(&picture)) {
        picture_convert_to_srgb(&picture);
    }
    return is_opaque ? picture_write_jpeg(&picture) : picture_write_png(&picture);
}

void child_run(void)
{
    struct child_greeting greeting = {0};
    const char *failed_step = sandbox_enter();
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
    require(request.side > 0 && request.side <= PREVIEW_SIDE_MAX);
    uint8_t *file = sandbox_allocate(request.size, 1);
    read_all(file, request.size);
    const struct bytes image = convert((struct bytes){file, request.size}, request.side);
    const uint32_t size = (uint32_t)image.size;
    write_all(&size, sizeof(size));
    write_all(image.data, image.size);
    read_all(&request, 1); /* the node reads our CPU time, and then kills us */
    _exit(0);
}
