/* Reads stdin. */
#include "client/input.h"

#include "cli/complain.h"
#include "cli/field.h"
#include "raftogram/v1/messaging.pb-c.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define PROBE_MS_MAX 3000

/* Returns limits.max_payload_bytes, or 0 if the node does not say. Only the error for an oversized
 * message has it, so this sends one. Its kind is invalid: no node can store it. */
static unsigned long ask_limit(struct cluster *cluster)
{
    Raftogram__V1__SendMessageRequest request = RAFTOGRAM__V1__SEND_MESSAGE_REQUEST__INIT;
    request.channel_id = field_of_text("-");
    request.kind = (Raftogram__V1__MessageKind)INT32_MAX;
    request.payload.len = INPUT_BYTES_MAX + 1;
    request.payload.data = calloc(1, request.payload.len);
    if (request.payload.data == NULL) {
        return 0;
    }
    struct answer answer;
    protobuf_c_message_free_unpacked(
        cluster_try(cluster, "SendMessage", &request.base, PROBE_MS_MAX, &answer), NULL);
    free(request.payload.data);
    const char *digits = strstr(answer.message, " bytes (limits.max_payload_bytes)");
    while (digits != NULL && digits > answer.message && digits[-1] != ' ') {
        digits--;
    }
    return digits != NULL ? strtoul(digits, NULL, 10) : 0;
}

int input_refuse_large(struct cluster *cluster, const char *input, const char *what)
{
    unsigned long limit = ask_limit(cluster);
    complain("%s is larger than %lu bytes, the most that %s can have (%slimits.max_payload_bytes)",
             input, limit != 0 ? limit : INPUT_BYTES_MAX, what,
             limit != 0 ? "" : "the highest possible ");
    return EXIT_REFUSED;
}

int input_read(struct cluster *cluster, struct buf *out, const char *what)
{
    buf_init(out, INPUT_BYTES_MAX);
    char chunk[65536];
    for (;;) {
        ssize_t got = read(STDIN_FILENO, chunk, sizeof(chunk));
        if (got < 0 && errno == EINTR) {
            continue;
        }
        if (got < 0) {
            complain("cannot read stdin: %s", strerror(errno));
            return EXIT_REFUSED;
        }
        if (got == 0) {
            return 0;
        }
        buf_append(out, chunk, (size_t)got);
        if (buf_failed(out)) {
            return input_refuse_large(cluster, "stdin", what);
        }
    }
}
