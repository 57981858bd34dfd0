/* Decodes the usual Publish frame into one allocation, where protobuf-c needs five for each
 * message.
 *
 * A frame is plain if it is protobuf with at most one number, and each message has at most four
 * fields, all of them channel_id, author_id, payload or client_message_id. Everything else, and
 * every error, is left to dispatch_decode(). */
#ifndef RAFTOGRAM_SERVICES_MESSAGES_PLAIN_FRAME_H
#define RAFTOGRAM_SERVICES_MESSAGES_PLAIN_FRAME_H

#include "base/buf.h"
#include "raftogram/v1/messaging.pb-c.h"

/* Returns what dispatch_decode() would. NULL: the frame is not plain, has more than
 * COMMAND_MESSAGES_MAX messages, or there is no memory. */
Raftogram__V1__PublishRequest *plain_frame_create(struct bytes body);
/* Also frees what dispatch has written into an empty author_id. */
void plain_frame_destroy(Raftogram__V1__PublishRequest *request);

#endif
