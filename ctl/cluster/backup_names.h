/* The ids behind the digests of people and the lives of channels that records are stored under.
 * It holds each distinct id once, so its size does not depend on the number of messages or records.
 * Errors: ERR_NOMEM. */
#ifndef RAFTOGRAM_CTL_BACKUP_NAMES_H
#define RAFTOGRAM_CTL_BACKUP_NAMES_H

#include "backup/contents.h"

#include <jansson.h>

/* Zeroed memory is empty. */
struct backup_names {
    json_t *channels; /* by life */
    json_t *users;    /* by subject key, and by reader key */
};

[[nodiscard]] int backup_names_add_channel(struct backup_names *names,
                                           const struct store_channel *channel);
[[nodiscard]] int backup_names_add_user(struct backup_names *names, struct bytes user_id);
void backup_names_finish(struct backup_names *names);

/* These return the id as a string that `names` owns, or NULL if it was not added. */
json_t *backup_names_find_channel(const struct backup_names *names, uint64_t life);
json_t *backup_names_find_user(const struct backup_names *names, struct bytes digest);

#endif
