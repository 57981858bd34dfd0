/* Notices in the forms in which frontends send them. */
#include "base/memory.h"
#include "base/proto_builder.h"
#include "presence/presence.h"
#include "raftogram/v1/messaging.pb-c.h"
#include "services/presence/presence.h"
#include "json/json.h"

#include <stdlib.h>
#include <string.h>

const char *dispatch_notice_method(const struct presence_notice *notice)
{
    return notice->method;
}

struct bytes dispatch_notice_members(const struct presence_notice *notice)
{
    return buf_bytes(&notice->members);
}

bool dispatch_notice_signal(const struct presence_notice *notice, const char **user_id,
                            const char **kind)
{
    if (notice->signal.size == 0) {
        return false;
    }
    *user_id = (const char *)notice->signal.data;
    *kind = *user_id + strlen(*user_id) + 1;
    return true;
}

struct presence_notice *dispatch_notice_ref(struct presence_notice *notice)
{
    return presence_notice_ref(notice);
}

void dispatch_notice_unref(struct presence_notice *notice)
{
    presence_notice_unref(notice);
}

struct bytes dispatch_notice_body(const struct presence_notice *notice)
{
    return (struct bytes){notice->members.data + notice->body_offset,
                          notice->members.size - notice->body_offset};
}

static void append_json_chunk(const struct presence_notice *notice, struct buf *out)
{
    const char *before = "";
    const char *after = "";
    if (strcmp(notice->method, "presence") == 0) {
        before = "\"presence\":{";
        after = "}";
    } else if (strcmp(notice->method, "signal") == 0) {
        before = "\"signals\":[{";
        after = "}]";
    }
    const struct bytes body = dispatch_notice_body(notice);
    buf_printf(out, "{\"messages\":[],%s", before);
    buf_append(out, body.data, body.size);
    buf_printf(out, "%s}", after);
}

/* Encodes the notice once for all its subscribers, on whichever thread needs it first. Returns NULL
 * without memory. */
static const struct buf *protobuf_of(struct presence_notice *notice)
{
    struct buf *cached = atomic_load(&notice->protobuf);
    if (cached != NULL) {
        return cached;
    }
    SCOPED(buf) json = {};
    SCOPED_PROTO ProtobufCMessage *chunk = NULL;
    struct json_error error;
    append_json_chunk(notice, &json);
    if (buf_failed(&json) || json_decode(&raftogram__v1__subscribe_chunk__descriptor,
                                         buf_bytes(&json), &chunk, &error) != 0) {
        return NULL;
    }
    struct buf *packed = NEW(struct buf);
    json_pack_protobuf(chunk, packed);
    if (!buf_failed(packed) && atomic_compare_exchange_strong(&notice->protobuf, &cached, packed)) {
        return packed;
    }
    buf_finish(packed);
    free(packed);
    return cached;
}

void dispatch_notice_append_chunk(struct presence_notice *notice, bool is_json, struct buf *out)
{
    if (is_json) {
        append_json_chunk(notice, out);
        return;
    }
    const struct buf *packed = protobuf_of(notice);
    if (packed == NULL) {
        out->failed = true;
        return;
    }
    buf_append(out, packed->data, packed->size);
}
