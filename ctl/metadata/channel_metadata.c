/* The action `channel metadata`. */
#include "channels/conversations.h"
#include "cli/complain.h"
#include "metadata/entry.h"
#include "metadata/metadata.h"
#include "raftogram/v1/messaging.pb-c.h"

#include <string.h>

int metadata_set_on_channel(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__SetChannelMetadataRequest request =
        RAFTOGRAM__V1__SET_CHANNEL_METADATA_REQUEST__INIT;
    SCOPED(arena) arena = {};
    request.channel_id = arguments->operands[1];
    for (size_t i = 2; i < arguments->operand_count; i++) {
        const char *pair = arguments->operands[i];
        if (pair[0] == '=' || strchr(pair, '=') == NULL) {
            complain("channel metadata wants KEY=VALUE, not \"%s\"", pair);
            return EXIT_USAGE;
        }
        metadata_add_entry(&arena, &request.base, pair);
    }
    return conversation_change(cluster, arguments, CALL_ONCE, "SetChannelMetadata",
                               request.channel_id, &request.base, "has the new metadata");
}
