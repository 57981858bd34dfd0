/* Reads WebP, or its first frame, with libwebp, which scales while it decodes. An Exif orientation
 * is ignored, as in a browser that shows the original. */
#include "previews/preview_internal.h"

#include <webp/decode.h>
#include <webp/demux.h>

#define FORMAT_LOSSLESS 2

struct span {
    size_t offset;
    size_t length;
};

static struct bytes find_chunk(const WebPDemuxer *demuxer, const char *name)
{
    WebPChunkIterator found;
    return WebPDemuxGetChunk(demuxer, name, 1, &found)
               ? (struct bytes){found.chunk.bytes, found.chunk.size}
               : (struct bytes){0};
}

/* A frame may cover only a part of the canvas. */
static struct span scale_span(int offset, int length, size_t canvas, size_t scaled)
{
    size_t begin = (size_t)offset * scaled / canvas;
    size_t end = (((size_t)offset + (size_t)length) * scaled + canvas - 1) / canvas;
    require(begin < end && end <= scaled);
    return (struct span){begin, end - begin};
}

void picture_read_webp(struct picture *picture, struct bytes file, uint32_t side)
{
    const WebPDemuxer *demuxer = WebPDemux(&(WebPData){file.data, file.size});
    WebPIterator frame;
    WebPDecoderConfig config;
    require(demuxer != NULL);
    require(WebPDemuxGetFrame(demuxer, 1, &frame));
    require(WebPInitDecoderConfig(&config));
    const uint32_t width = WebPDemuxGetI(demuxer, WEBP_FF_CANVAS_WIDTH);
    const uint32_t height = WebPDemuxGetI(demuxer, WEBP_FF_CANVAS_HEIGHT);
    picture_init(picture, width, height, side);
    picture->profile = find_chunk(demuxer, "ICCP");
    const struct span x = scale_span(frame.x_offset, frame.width, width, picture->width);
    const struct span y = scale_span(frame.y_offset, frame.height, height, picture->height);
    const size_t stride = (size_t)picture->width * 4;
    const size_t begin = y.offset * stride + x.offset * 4;
    config.options.use_scaling = width > side || height > side;
    config.options.scaled_width = (int)x.length;
    config.options.scaled_height = (int)y.length;
    config.output.colorspace = MODE_RGBA;
    config.output.is_external_memory = 1;
    config.output.u.RGBA =
        (WebPRGBABuffer){picture->pixels + begin, (int)stride, stride * picture->height - begin};
    require(WebPDecode(frame.fragment.bytes, frame.fragment.size, &config) == VP8_STATUS_OK);
    picture->is_lossless = config.input.format == FORMAT_LOSSLESS;
}
