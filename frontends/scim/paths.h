/* Attribute paths, and filters with `eq` and `and` (RFC 7644, 3.4.2.2 and 3.10). */
#ifndef RAFTOGRAM_SCIM_PATHS_H
#define RAFTOGRAM_SCIM_PATHS_H

#include "scim/attributes.h"
#include "scim/errors.h"

#include <jansson.h>

#define SCIM_FILTER_BYTES_MAX 4096 /* also of a path */
#define SCIM_FILTER_TERMS_MAX 16
#define SCIM_ID_BYTES_MAX 32

/* URN:name[selector].sub, as views. */
struct scim_path {
    struct bytes name;     /* empty: the path is the type's own URN, and so the whole resource */
    struct bytes selector; /* a filter; data NULL: none */
    struct bytes sub;
    bool is_foreign; /* of another schema */
};

/* False unless all of `text` is one path. */
[[nodiscard]] bool scim_parse_path(const struct scim_type *type, struct bytes text,
                                   struct scim_path *out);

/* Returns an object with the value that each attribute must have, by its field in the API. That of
 * members is a list. `parent` is empty, or the attribute whose selector this is. NULL: see `error`.
 */
json_t *scim_parse_filter(const struct scim_type *type, struct bytes parent, struct bytes text,
                          struct scim_error *error);

/* Returns a string's text, or NULL for another type and for a string with NUL. */
const char *scim_text(const json_t *value);
/* Returns a new reference to a string for this attribute. In prose, control characters become
 * spaces, and spaces at the ends go. NULL without memory. */
json_t *scim_clean_text(const struct scim_attribute *row, json_t *value);
/* True if a user or a group could have this id. A NUL or a slash must follow it. */
bool scim_is_id(struct bytes id);
/* Reads a boolean, or a string that spells one in any case. False: it is neither. */
bool scim_read_flag(const json_t *value, bool *out);

#endif
