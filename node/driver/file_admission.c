/* The leader's decision about a command of an upload. */
#include "driver/file_admission.h"

#include "chat/file.h"
#include "driver/node_internal.h"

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
    struct chat_stats stats;
    chat_get_stats(node->chat, &stats);
    if (command.payload.size > 0 && (file_cost > NODE_PENDING_BYTES_MAX / 2 ||
                                     stats.overlay_bytes > CHAT_OVERLAY_BYTES_MAX / 2)) {
        return NODE_OVERLOADED;
    }
    if (change.operation != FILE_BEGIN && command.payload.size == 0) {
        return NODE_OK;
    }
    uint64_t bytes = change.operation == FILE_BEGIN ? change.number : file_cost;
    return node_has_space_for_copy(node, stats.overlay_bytes + bytes) ? NODE_OK : NODE_DISK_FULL;
}
