/* What an outgoing hook posts for a message: the body, and the headers of Standard Webhooks. */
#ifndef RAFTOGRAM_SERVICES_HOOK_REQUEST_H
#define RAFTOGRAM_SERVICES_HOOK_REQUEST_H

#include "chat/hooks/hook.h"
#include "chat/page.h"

#define HOOK_HEADER_BYTES_MAX 112

struct hook_attempt {
    const uint8_t *hook_id;
    const struct hook *hook;
    const char *cluster_id;
    const char *channel_id;          /* as clients know it */
    uint64_t life;                   /* of the channel */
    const struct message_page *page; /* of one message */
    int64_t now_ms;                  /* wall time */
};

/* Zeroed memory is valid. The caller finishes `signed_content`. */
struct hook_request {
    struct buf signed_content;
    struct bytes body; /* its end */
    char id_header[HOOK_HEADER_BYTES_MAX];
    char timestamp_header[HOOK_HEADER_BYTES_MAX];
    char signature_header[HOOK_HEADER_BYTES_MAX];
};

/* False if a hook of this kind passes over the message. */
bool hook_request_is_wanted(uint64_t kind, const struct message *message);
/* Errors: ERR_NOMEM. */
[[nodiscard]] int hook_request_make(const struct hook_attempt *attempt, struct hook_request *out);

#endif
