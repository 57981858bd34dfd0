/* Stores a person's settings for notifications. For the files of apply. */
#ifndef RAFTOGRAM_CHAT_APPLY_NOTIFICATIONS_H
#define RAFTOGRAM_CHAT_APPLY_NOTIFICATIONS_H

#include "chat/apply_record_access.h"
#include "chat/notifications/notifications.h"

enum command_outcome notifications_set(struct record_access *records,
                                       const struct notifications_change *change);
enum command_outcome notifications_set_language(struct record_access *records,
                                                const struct language_change *change);

#endif
