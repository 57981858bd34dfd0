/* Reads JSON as scripts write it. */
#ifndef RAFTOGRAM_JSON_JSON_REPAIR_H
#define RAFTOGRAM_JSON_JSON_REPAIR_H

#include "json/json.h"

/* As json_parse(), but a string may have raw control characters, and half of a surrogate pair
 * becomes U+FFFD. */
int json_parse_repaired(struct bytes text, json_t **out);

#endif
