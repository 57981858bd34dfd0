/* The leader's decision about a command of an upload. */
#include "driver/requests/file_admission.h"

#include "chat/files/file.h"
#include "driver/node_internal.h"

#define LIGHT_USAGE_BYTES (1u << 20)

/* Returns the limit that leaves room for `bytes`, which fit into `limit`. 0 has another meaning. */
static uint64_t leave_room(uint64_t limit, uint64_t bytes)
{
    return limit > bytes ? limit - bytes : 1;
}

/* Apply reserves the size that a FILE_BEGIN announces, so a client could hold the quota without
 * sending anything. With no size and limits that are so much lower, apply makes the same check and
 * reserves nothing. A size above a limit stays, for apply to refuse. Apply reserves nothing for an
 * upload that can be continued. */
static void drop_reservation(struct node *node, struct node_request *request,
                             struct command command, struct file_change change)
{
    if (command.resumption != 0 || change.number == 0 || change.number > change.quota_bytes ||
        (command.share != 0 && change.number > command.share)) {
        return;
    }
    struct buf value = {0};
    change.quota_bytes = leave_room(change.quota_bytes, change.number);
    command.share = command.share != 0 ? leave_room(command.share, change.number) : 0;
    change.number = 0;
    file_change_encode(&change, &value);
    command.value = buf_bytes(&value);
    if (!buf_failed(&value)) {
        node_replace_command(node, request, &command);
    }
    buf_finish(&value);
}

enum node_outcome node_admit_file(struct node *node, struct node_request *request,
                                  uint64_t file_cost)
{
    struct command command;
    struct file_change change;
    command_stamp_quota(request->command, request->command_size, node->options.file_quota_bytes);
    if (command_decode((struct bytes){request->command, request->command_size}, &command) != 0 ||
        file_change_decode(command.value, &change) != 0) {
        return NODE_OK; /* apply refuses it */
    }
    if (command.is_of_bucket && change.operation != FILE_COPY_IN) { /* it takes no chunks */
        if (change.operation == FILE_BEGIN_OBJECT) {
            drop_reservation(node, request, command, change);
        }
        return NODE_OK;
    }
    struct chat_stats stats;
    chat_get_stats(node->chat, &stats);
    /* An uploader does not wait for what others have put into the overlay. */
    bool is_light = request->usage_bytes != 0 && request->usage_bytes < LIGHT_USAGE_BYTES;
    bool is_short = !is_light && stats.overlay_bytes > CHAT_OVERLAY_BYTES_MAX / 2;
    if (command.payload.size > 0 && (file_cost > NODE_PENDING_BYTES_MAX / 2 || is_short)) {
        return NODE_OVERLOADED;
    }
    if (change.operation != FILE_BEGIN && command.payload.size == 0) {
        return NODE_OK;
    }
    uint64_t bytes = change.operation == FILE_BEGIN ? change.number : file_cost;
    if (!node_has_space_for_copy(node, stats.overlay_bytes + bytes)) {
        return NODE_DISK_FULL;
    }
    if (change.operation == FILE_BEGIN) {
        drop_reservation(node, request, command, change);
    }
    return NODE_OK;
}
