/* The buttons and the about_channel_id of a send. */
#ifndef RAFTOGRAM_SERVICES_EXTRAS_H
#define RAFTOGRAM_SERVICES_EXTRAS_H

#include "dispatch/command_rows.h"

static inline bool extras_are_given(const Raftogram__V1__SendMessageRequest *request)
{
    return request->n_buttons > 0 || request->about_channel_id[0] != '\0' ||
           request->layout[0] != '\0' || request->is_streaming ||
           request->about_thread_sequence != 0;
}

/* Adds them to the command, as a view of `memory`, and names its sender. False: the call has been
 * ended. */
[[nodiscard]] bool extras_prepare(struct work *work,
                                  const Raftogram__V1__SendMessageRequest *request,
                                  struct buf *memory, struct command *command);
/* The leader's check of what a follower says about the sender's permissions. */
[[nodiscard]] bool extras_are_allowed(const struct leader_check *leader,
                                      const struct command *message);

#endif
