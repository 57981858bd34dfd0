/* Reads JSON as scripts write it. */
#ifndef RAFTOGRAM_JSON_JSON_REPAIR_H
#define RAFTOGRAM_JSON_JSON_REPAIR_H

#include "json/json.h"

struct json_repairs {
    bool has_replaced; /* half of a surrogate pair */
    size_t values_max; /* the text has at most this many values */
};

/* Appends `text` with the raw control characters in its strings escaped, and with U+FFFD for the
 * escape of half of a surrogate pair. */
struct json_repairs json_repair(struct bytes text, struct buf *out);

/* As json_parse(), with these repairs. */
[[nodiscard]] int json_parse_repaired(struct bytes text, json_t **out);

#endif
