/* The query of a request: which resources it asks for, and which of their attributes. */
#ifndef RAFTOGRAM_SCIM_QUERY_H
#define RAFTOGRAM_SCIM_QUERY_H

#include "scim/paths.h"

#define SCIM_PAGE_DEFAULT 100
#define SCIM_PAGE_MAX 1000

struct scim_query {
    json_t *filter; /* as of scim_parse_filter(); NULL: none. The owner frees it, also on error. */
    uint32_t offset;
    uint32_t count;
    uint32_t shown; /* of scim_bit() */
    bool has_attributes;
};

/* `text` is what follows the question mark. False: see `error`. */
[[nodiscard]] bool scim_parse_query(const struct scim_type *type, struct bytes text,
                                    struct scim_query *out, struct scim_error *error);

/* Returns the request of type->list, for the resource with this id or, if it is empty, for the
 * query's page. NULL without memory. */
json_t *scim_request_list(const struct scim_type *type, const char *id,
                          const struct scim_query *query);

/* Returns the keys of an object as a list, or NULL without memory. */
json_t *scim_keys_of(json_t *object);

#endif
