/* The Group of a response, and what the methods of `groups` share. */
#ifndef RAFTOGRAM_SERVICES_GROUP_ROWS_H
#define RAFTOGRAM_SERVICES_GROUP_ROWS_H

#include "dispatch/handler.h"
#include "raftogram/v1/accounts.pb-c.h"

/* Fills in a group in the call's arena, and adds the size of its texts to `*bytes`. `result` is as
 * group_result_decode() reads it. Only admins get its channels. Reader's thread.
 * Errors: ERR_CORRUPT, ERR_IO, ERR_NOMEM. */
[[nodiscard]] int groups_fill(struct work *work, struct bytes result, Raftogram__V1__Group *out,
                              size_t *bytes);

/* For `applied`: responds with the group of the command's result, or with its refusal. */
void groups_respond(struct work *work);
/* In prepare(). False: the call has been ended. */
[[nodiscard]] bool groups_check_id(struct work *work, const char *group_id);

#endif
