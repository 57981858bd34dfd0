/* Runs one caller's updates of one message in order. Each retains what it omits, so of many at once
 * all but one would have to begin again. The queue is this node's, and is limited by the caller's
 * connections. */
#ifndef RAFTOGRAM_SLACK_UPDATE_QUEUE_H
#define RAFTOGRAM_SLACK_UPDATE_QUEUE_H

#include "slack/call.h"

/* Runs `next` once the earlier calls for the call's target (target.h) have ended. */
void slack_queue_update(struct slack_call *call, slack_step *next);

#endif
