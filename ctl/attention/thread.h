/* What -thread does in send and history. */
#ifndef RAFTOGRAM_CTL_THREAD_H
#define RAFTOGRAM_CTL_THREAD_H

#include "cli/arguments.h"
#include "raftogram/v1/messaging.pb-c.h"

/* Makes the message a reply in the thread of -thread, if that is given. */
void thread_set_reply(const struct arguments *arguments,
                      Raftogram__V1__SendMessageRequest *request);

/* As ReadHistory with after_sequence, but only the replies in the thread of `sequence`, which is
 * its root or one of them. Returns as cluster_call(). */
[[nodiscard]] int thread_read_page(struct cluster *cluster,
                                   const Raftogram__V1__ReadHistoryRequest *range,
                                   uint64_t sequence, Raftogram__V1__ReadHistoryResponse **out);

#endif
