/* The service `messages`: sending and reading messages, read marks, and Publish. */
#ifndef RAFTOGRAM_SERVICES_MESSAGES_H
#define RAFTOGRAM_SERVICES_MESSAGES_H

#include "dispatch/dispatch.h"
#include "services/messages/layouts.h"

extern const struct service messages_service;

struct command;
struct work;
struct Raftogram__V1__SendMessageRequest;
/* For a method that sends a message: validates it as SendMessage does, and passes the SEND_MESSAGE
 * command, still without claims, to `prepare`. False: the call has been ended. */
[[nodiscard]] bool
messages_prepare_send(struct work *work, const struct Raftogram__V1__SendMessageRequest *request,
                      bool (*prepare)(struct work *work, const struct command *message));

/* One stream of Messenger.Publish. The client sends *frames*, each a batch of messages, without
 * waiting for responses. They are stored and acknowledged in order. A frame that cannot be stored
 * ends the stream, and no later frame is proposed.
 *
 * The frontend that owns the stream calls these functions one at a time, from any thread. */
struct dispatch_publish;

/* Backpressure: at either limit the owner stops reading frames. */
#define DISPATCH_PUBLISH_FRAMES_MAX 1024
#define DISPATCH_PUBLISH_BYTES_MAX (4u << 20)
/* Limits on the frames that share a log entry. A larger frame gets an entry of its own. */
#define DISPATCH_PUBLISH_GROUP_MESSAGES_MAX 256
#define DISPATCH_PUBLISH_GROUP_BYTES_MAX (64u << 10)

struct dispatch_publish_events {
    /* dispatch_publish_take() may have something to return. Runs on any thread, also inside the
     * owner's calls, so it must only signal. */
    void (*changed)(void *context);
    /* The last callback, after dispatch_publish_close(): the context may be freed. Runs on any
     * thread, also inside dispatch_publish_close(). */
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
/* Queues a frame: a Raftogram__V1__PublishRequest, freed in every case, whose encoding had `bytes`
 * bytes. It may be held until dispatch_publish_submit() or dispatch_publish_take(), so that frames
 * that arrive together share a log entry. Errors: ERR_NOMEM. */
[[nodiscard]] int dispatch_publish_frame(struct dispatch_publish *publish,
                                         ProtobufCMessage *request, size_t bytes);
/* A fast path for a frame that is still encoded as protobuf. It handles only the common form.
 * Errors: ERR_INVALID (not taken: decode it and call dispatch_publish_frame()), ERR_NOMEM. */
[[nodiscard]] int dispatch_publish_encoded(struct dispatch_publish *publish, struct bytes body);
/* Submits the frames that need not wait for earlier ones. */
void dispatch_publish_submit(struct dispatch_publish *publish);
/* In place of a frame that does not decode: ends the stream after the frames before it. Errors:
 * ERR_NOMEM. */
[[nodiscard]] int dispatch_publish_fail(struct dispatch_publish *publish,
                                        const struct dispatch_status *status);
/* True at either limit: the owner should not read another frame yet. */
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
/* Closes the stream. `closed` is called once the frames in flight have completed. */
void dispatch_publish_close(struct dispatch_publish *publish);

#endif
