/* The two types of resources, with a row for each attribute that we keep. Parsers, responses and
 * schemas all work from the rows. */
#ifndef RAFTOGRAM_SCIM_ATTRIBUTES_H
#define RAFTOGRAM_SCIM_ATTRIBUTES_H

#include "dispatch/dispatch.h"

#define SCIM_CORE_URN "urn:ietf:params:scim:schemas:core:2.0:"

enum scim_kind {
    SCIM_ID,
    SCIM_TEXT,
    SCIM_ACTIVE,
    SCIM_PRIMARY, /* always true, since only the primary address is kept */
    SCIM_MEMBERS,
    SCIM_META,
};

struct scim_attribute {
    const char *name;
    const char *sub; /* "": none. The rows of one complex attribute follow each other. */
    enum scim_kind kind;
    const char *field;       /* its JSON name in the API; NULL: none */
    size_t offset;           /* of a text in the API's message */
    const char *description; /* NULL: it is common to all resources, and in no schema */
    bool is_required;        /* and unique */
    bool is_list;
    bool is_prose; /* it is shown to people, and identifies nobody */
};

struct scim_type {
    const char *name; /* "User" */
    const char *endpoint;
    const char *urn;
    const char *field; /* of the resource in the request of `write` */
    const char *id_field;
    const struct scim_attribute *attributes; /* at most 32; a row without a name ends them */
    size_t created_offset;
    size_t modified_offset;
    enum dispatch_method_id list;
    enum dispatch_method_id write;
    enum dispatch_method_id remove;
};

extern const struct scim_type scim_users;
extern const struct scim_type scim_groups;

/* Ignores case. Without `sub`, returns the first row of a complex attribute. NULL: none is kept. */
const struct scim_attribute *scim_find_attribute(const struct scim_type *type, struct bytes name,
                                                 struct bytes sub);

/* Returns the attribute's bit in a set of a type's attributes. */
static inline uint32_t scim_bit(const struct scim_type *type, const struct scim_attribute *row)
{
    return UINT32_C(1) << (row - type->attributes);
}

#endif
