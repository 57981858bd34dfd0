/* Control frames, for every protocol on an engine. */
#include "engine.h"

#include "base/check.h"

#include <string.h>

#define CLOSE_FRAME 0x88
#define PONG_FRAME 0x8a

void ws_engine_write_ping(struct ws_engine *engine)
{
    static const char ping[] = "raftogram"; /* some libraries lose empty pongs */
    uint8_t block[WS_HEADROOM_BYTES + sizeof(ping)];
    uint8_t *payload = block + WS_HEADROOM_BYTES;
    memcpy(payload, ping, sizeof(ping));
    ws_engine_write(engine, WS_PING, payload, strlen(ping));
}

/* Like the close frame that may follow them, pongs are written without libwebsockets. */
void ws_engine_write_pongs(struct ws_engine *engine)
{
    uint8_t frame[2 + WS_CONTROL_BYTES_MAX];
    int size;
    while ((size = ws_frames_take_ping(&engine->frames, frame + 2)) >= 0) {
        frame[0] = PONG_FRAME;
        frame[1] = (uint8_t)size;
        net_write(engine->net, (struct bytes){frame, 2 + (size_t)size});
    }
}

/* libwebsockets has no call that writes a close frame and then goes on reading. */
void ws_engine_write_close(struct ws_engine *engine, int code, const char *reason)
{
    size_t size = strlen(reason);
    CHECK(size <= WS_CONTROL_BYTES_MAX - 2);
    const uint8_t head[] = {CLOSE_FRAME, (uint8_t)(size + 2), (uint8_t)(code >> 8), (uint8_t)code};
    ws_engine_write_pongs(engine);
    net_write(engine->net, (struct bytes){head, sizeof(head)});
    net_write(engine->net, (struct bytes){reason, size});
}

/* Codes that a client may send (RFC 6455, 7.4, and the registry). */
static bool is_close_code(unsigned code)
{
    return (code >= 1000 && code <= 1003) || (code >= 1007 && code <= 1014) ||
           (code >= 3000 && code <= 4999);
}

int ws_engine_answer_close(const struct ws_engine *engine, struct bytes payload)
{
    const uint8_t *data = payload.data;
    const struct bytes reason = {data + 2, payload.size >= 2 ? payload.size - 2 : 0};
    unsigned code = payload.size >= 2 ? (unsigned)data[0] << 8 | data[1] : WS_CLOSE_NORMAL;
    if (engine->frames.close_code != 0) {
        code = engine->frames.close_code;
    }
    if (payload.size == 1 || !is_close_code(code)) {
        code = WS_CLOSE_PROTOCOL_ERROR;
    } else if (reason.size > 0 && !bytes_is_utf8(reason)) {
        code = WS_CLOSE_INVALID_TEXT;
    }
    return (int)code;
}
