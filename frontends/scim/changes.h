/* Reduces the body of a POST, PUT or PATCH to one write. Attributes that we do not keep are
 * ignored. Whatever names `active` or `members` is understood, or is an error. Any thread. */
#ifndef RAFTOGRAM_SCIM_CHANGES_H
#define RAFTOGRAM_SCIM_CHANGES_H

#include "scim/paths.h"

#define SCIM_OPERATIONS_MAX 10000 /* some providers send one for each member */

struct scim_change {
    const struct scim_type *type;
    const char *id; /* "": a new resource */
    bool is_patch;
    /* The person's address and its type as they are; NULL: not read. */
    const char *email;
    const char *email_type;
    /* Out: the request depends on those two. If they were not read, read them and ask again. */
    bool uses_email;
    /* Out: members that were left out because they are groups, or no user could have their id. */
    size_t skipped_count;
    char skipped_id[48]; /* the start of the first one */
};

/* Returns the tree of a body, or NULL. With a duplicate key it sets `error`, and still returns one.
 */
json_t *scim_parse_body(struct bytes text, struct scim_error *error);
/* Returns the request of type->write, or NULL: see `error`. */
json_t *scim_request_change(struct scim_change *change, json_t *body, struct scim_error *error);

/* For a body that is refused: returns a request of type->write with only what takes access away, as
 * far as that can be understood. NULL: there is nothing, or no memory. */
json_t *scim_request_revocation(struct scim_change *change, json_t *body);
/* True if such a request lists who stays. It would add people too, so it must not be sent. */
bool scim_replaces_members(const json_t *revocation);
/* Returns the one to send instead, given the group's present members. NULL without memory. */
json_t *scim_request_removal(const json_t *revocation, char *const *member_ids, size_t count,
                             const char *group_id);

#endif
