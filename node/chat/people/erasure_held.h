/* The stage of an erasure that looks for what holds keep of the person although it is deleted:
 * copies of messages, files, and messages that retention has removed.
 *
 * While a hold covers such an item, the erasure is deferred, and is done again after the release.
 * Once none does, the stage waits until the item is gone. So the end of the last round finds
 * nothing of the person in the store, and the nodes erase their disks then. As erasure_walk.h
 * otherwise. */
#ifndef RAFTOGRAM_CHAT_ERASURE_HELD_H
#define RAFTOGRAM_CHAT_ERASURE_HELD_H

#include "chat/channels/channel_walk.h"
#include "chat/records/record.h"

enum held_part { HELD_COPIES, HELD_STREAMS, HELD_FILES, HELD_TRIMMED };

/* Zeroed, it starts over. */
struct held_walk {
    enum held_part part;
    struct record_key key; /* the last record that it has passed */
    struct channel_info channel;
    struct walk_range range; /* of that channel's trimmed messages */
};

/* Does a bounded part of the search, and may append a command. ERR_NOT_FOUND: it is at the end. */
[[nodiscard]] int erasure_held_step(struct chat *chat, struct held_walk *walk, struct bytes user_id,
                                    uint64_t round, struct buf *command);

#endif
