/* The two decoders of a Publish frame: what plain_frame_create() accepts, dispatch_decode() accepts
 * too, and both give the same request. */
#include "services/messages/plain_frame.h"

#include "base/check.h"
#include "dispatch/dispatch.h"
#include "json/json.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct bytes body = {data, size};
    Raftogram__V1__PublishRequest *plain = plain_frame_create(body);
    if (plain == NULL) {
        return 0;
    }
    ProtobufCMessage *decoded = NULL;
    struct dispatch_status status = {0};
    CHECK(dispatch_decode(dispatch_method(DISPATCH_PUBLISH), body, &decoded, &status) == 0);
    struct buf packed[2] = {0};
    json_pack_protobuf(&plain->base, &packed[0]);
    json_pack_protobuf(decoded, &packed[1]);
    CHECK(bytes_equal(buf_bytes(&packed[0]), buf_bytes(&packed[1])));
    buf_finish(&packed[0]);
    buf_finish(&packed[1]);
    protobuf_c_message_free_unpacked(decoded, NULL);
    plain_frame_destroy(plain);
    return 0;
}
