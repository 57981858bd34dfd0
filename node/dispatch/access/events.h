/* Describes the admin event of a call, by the `event` functions of the methods' rows. */
#ifndef RAFTOGRAM_DISPATCH_EVENTS_H
#define RAFTOGRAM_DISPATCH_EVENTS_H

#include "chat/command.h"
#include "dispatch/dispatch.h"

struct auth_rules;
struct principal;

/* Appends the encoded event of the caller's command, if it has one and accounts are on. A follower
 * that names another method does not avoid it, because the command decides. */
void events_describe(const struct auth_rules *rules, const struct principal *caller,
                     const struct dispatch_method *method, const struct command *command,
                     struct buf *out);
/* The same for the command of a call that this node has admitted. */
void events_describe_call(struct dispatch *dispatch, const struct dispatch_call *call,
                          struct bytes encoded, struct buf *out);

#endif
