/* backup fetch of an earlier backup: what carrying the later restrictions needs of the
 * configuration, and its report. */
#ifndef RAFTOGRAM_CTL_FETCH_RESTRICTIONS_H
#define RAFTOGRAM_CTL_FETCH_RESTRICTIONS_H

#include "backups/fetch.h"

/* Zeroed memory is empty. */
struct fetch_restrictions {
    struct buf lines; /* these two: fit for a terminal */
    struct buf warnings;
    struct buf json;    /* the items of an array */
    bool is_incomplete; /* the file may lack one */
    struct carry_options options;
    const struct auth_settings *auth;
    struct buf admin_roles;
};

/* Empties `restrictions`, and returns the options with which a fetch fills it. */
const struct carry_options *fetch_restrictions_begin(struct fetch_restrictions *restrictions,
                                                     const struct auth_settings *auth);
/* Prints them on stderr, once the file is written. Returns the exit code. */
[[nodiscard]] int fetch_restrictions_print(struct fetch_restrictions *restrictions);
void fetch_restrictions_finish(struct fetch_restrictions *restrictions);

#endif
