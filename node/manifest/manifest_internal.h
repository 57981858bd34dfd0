/* The steps of manifest_read_app(). */
#ifndef RAFTOGRAM_MANIFEST_INTERNAL_H
#define RAFTOGRAM_MANIFEST_INTERNAL_H

#include "manifest/manifest.h"

/* ---- document.c ---- */

/* Returns the tree, or NULL with `error`. YAML's scalars are strings or null. */
[[nodiscard]] json_t *document_parse(struct bytes text, struct json_error *error);
/* Finds a member by a path such as "features.app_home". Returns NULL also for null. */
json_t *document_find(json_t *value, const char *path);
bool document_is_true(const json_t *value);
/* Appends a text as one trimmed line without control characters. False: it was cut. */
[[nodiscard]] bool document_append_line(const char *text, size_t bytes_max, struct buf *out);

/* ---- unsupported.c ---- */

/* Appends a line for each kind of setting that has no effect here. */
void unsupported_list(json_t *document, struct buf *notes);
/* True if a scope, or an event in a manifest without scopes, is about what is in public channels.
 */
bool manifest_needs_reading(json_t *document);

#endif
