/* Notices the commands that destroy content, and marks them in store_meta.deletions. The marks are
 * stored with the state, so they survive a crash and travel with snapshots. Each node
 * erases its own disk by them (services/cluster/disk_erasure.h).
 *
 * No result of a command depends on a mark, and a needless one only costs an erasure. For apply,
 * with the chat's lock held. */
#ifndef RAFTOGRAM_CHAT_DELETIONS_H
#define RAFTOGRAM_CHAT_DELETIONS_H

#include "chat/chat_internal.h"

struct deletions_baseline {
    uint64_t removal_count;
    uint64_t value_count;
    uint32_t command_format;
};

/* Call it before the command. */
static inline struct deletions_baseline deletions_baseline_of(const struct chat *chat)
{
    return (struct deletions_baseline){chat->overlay.removal_count,
                                       chat->applier.working.value_count,
                                       chat->applier.working.command_format};
}

/* Call it once the command has had an effect, and before its changes are settled. `format` is the
 * command's own. */
void deletions_note_command(struct chat *chat, const struct deletions_baseline *before,
                            const struct command *command, unsigned format);

#endif
