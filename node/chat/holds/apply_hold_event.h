/* The admin event of a change of a hold. For apply. */
#ifndef RAFTOGRAM_CHAT_HOLDS_APPLY_HOLD_EVENT_H
#define RAFTOGRAM_CHAT_HOLDS_APPLY_HOLD_EVENT_H

#include "chat/apply_record_access.h"
#include "chat/holds/hold.h"

/* Stores the command's event, if it has one, with a detail such as "addedUsers=bob,carol
 * removedChannels=design". Ids are percent-encoded. Those that do not fit get further events. */
void holds_note_event(struct record_access *records, const struct hold *before,
                      const struct hold *after);

#endif
