/* The Group of a response, and what the methods of `groups` share. */
#ifndef RAFTOGRAM_SERVICES_GROUP_ROWS_H
#define RAFTOGRAM_SERVICES_GROUP_ROWS_H

#include "dispatch/handler.h"
#include "raftogram/v1/accounts.pb-c.h"

/* Zeroed: it needs no finish. */
struct group_row {
    Raftogram__V1__Group group;
    struct buf texts; /* a list: the id, the name, the members and the channels */
    char **items;
};

/* `result` is as group_result_decode() reads it. Only admins get its channels. Reader's thread.
 * Errors: ERR_CORRUPT, ERR_IO, ERR_NOMEM. */
[[nodiscard]] int group_row_fill(struct work *work, struct bytes result, struct group_row *row);
void group_row_finish(struct group_row *row);

/* For `applied`: responds with the group of the command's result, or with its refusal. */
void groups_respond(struct work *work);
/* In prepare(). False: the call has been ended. */
bool groups_check_id(struct work *work, const char *group_id);

#endif
