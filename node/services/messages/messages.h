/* The service `messages`: sending and reading messages, read marks, and Publish. */
#ifndef RAFTOGRAM_SERVICES_MESSAGES_H
#define RAFTOGRAM_SERVICES_MESSAGES_H

#include "dispatch/dispatch.h"
#include "services/messages/layouts.h"

extern const struct service messages_service;

struct command;
struct work;
struct Raftogram__V1__SendMessageRequest;
/* Checks a message as SendMessage does, and ends a prepare() with its SEND_MESSAGE, which has no
 * claims yet. False: the call has been ended. */
bool messages_prepare_send(struct work *work,
                           const struct Raftogram__V1__SendMessageRequest *request,
                           bool (*prepare)(struct work *work, const struct command *message));

/* Frames of messages, many at a time, stored and acknowledged in order (Messenger.Publish).
 *
 * The owner calls all functions, one at a time, from any thread. A frame that cannot be stored ends
 * the stream: no later frame is proposed. */
struct dispatch_publish;

/* At one of these bounds the owner stops reading frames. */
#define DISPATCH_PUBLISH_FRAMES_MAX 1024
#define DISPATCH_PUBLISH_BYTES_MAX (4u << 20)
/* Of the frames that share a log entry. A larger frame has one of its own. */
#define DISPATCH_PUBLISH_GROUP_MESSAGES_MAX 256
#define DISPATCH_PUBLISH_GROUP_BYTES_MAX (64u << 10)

struct dispatch_publish_events {
    /* dispatch_publish_take() may have news. Any thread, also inside the owner's calls; must only
     * signal. */
    void (*changed)(void *context);
    /* The last, after dispatch_publish_close(): the context may be freed. Any thread, also inside
     * dispatch_publish_close(). */
    void (*closed)(void *context);
    void *context;
};

/* Without `may_forward` a follower refuses: the first dispatch_publish_take() says so. `caller` is
 * copied. `*out` is valid until dispatch_publish_close(), which must be called once.
 * Errors: ERR_NOMEM (no callback). */
[[nodiscard]] int dispatch_publish_open(struct dispatch *dispatch,
                                        const struct dispatch_caller *caller, bool may_forward,
                                        const struct dispatch_publish_events *events,
                                        struct dispatch_publish **out);
/* Takes a frame (a Raftogram__V1__PublishRequest; freed in every case) of `bytes` encoded bytes.
 * It may wait for dispatch_publish_submit() or dispatch_publish_take(), so that frames that arrive
 * together share a log entry. Errors: ERR_NOMEM. */
[[nodiscard]] int dispatch_publish_frame(struct dispatch_publish *publish,
                                         ProtobufCMessage *request, size_t bytes);
/* The same for a frame in protobuf, with less work if it is a usual one. Errors: ERR_INVALID (it is
 * not, and was not taken: decode it), ERR_NOMEM. */
[[nodiscard]] int dispatch_publish_encoded(struct dispatch_publish *publish, struct bytes body);
/* Submits the frames that need not wait for earlier ones. */
void dispatch_publish_submit(struct dispatch_publish *publish);
/* In place of a frame that does not decode: ends the stream after the frames before it. Errors:
 * ERR_NOMEM. */
[[nodiscard]] int dispatch_publish_fail(struct dispatch_publish *publish,
                                        const struct dispatch_status *status);
/* True at a bound: no frame should be read now. */
bool dispatch_publish_is_full(const struct dispatch_publish *publish);
/* Memory of the frames that are not acknowledged, unpacked messages included. */
size_t dispatch_publish_held_bytes(const struct dispatch_publish *publish);
/* True when no frame waits for its acknowledgement. */
bool dispatch_publish_is_idle(const struct dispatch_publish *publish);

enum dispatch_publish_news {
    DISPATCH_PUBLISH_NOTHING,
    DISPATCH_PUBLISH_RESPONSE, /* `*response` is set, valid until the next call */
    DISPATCH_PUBLISH_ENDED,    /* `status` is set: the stream ends with it */
};
/* Takes the next response, if there is one. To be called again until there is nothing. */
enum dispatch_publish_news dispatch_publish_take(struct dispatch_publish *publish,
                                                 const ProtobufCMessage **response,
                                                 struct dispatch_status *status);
/* `closed` follows when the frames that are on their way have come back. */
void dispatch_publish_close(struct dispatch_publish *publish);

#endif
