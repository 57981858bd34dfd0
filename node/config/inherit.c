/* Merges two YAML documents by the scopes in the rows, and writes the result. */
#include "config/inherit.h"

#include "base/errors.h"
#include "config/document.h"
#include "config/tables.h"

#include <stdio.h>
#include <string.h>

#define NAME_BYTES_MAX 127
#define INDENT 2

struct merge {
    const struct config_inheritance *inheritance;
    yaml_document_t own;
    yaml_document_t old;
    struct buf *out;
    bool is_changed; /* the current section is not as the old node has it */
};

/* A key's value in each document; NULL where it is absent. */
struct values {
    const yaml_node_t *own;
    const yaml_node_t *old;
};

int config_parse_elsewhere(const char *name, struct bytes text, struct config **out, char *error,
                           size_t error_size)
{
    struct config_reader reader = {
        .file = name, .is_elsewhere = true, .error = error, .error_size = error_size};
    return config_parse_by(&reader, text, out);
}

/* ---- reading nodes ---- */

static const char *text_of(const yaml_node_t *scalar)
{
    return (const char *)scalar->data.scalar.value;
}

/* Accepts NULL, and the scalar that an empty section or list is. */
static size_t count_children(const yaml_node_t *node)
{
    if (node == NULL || node->type == YAML_SCALAR_NODE) {
        return 0;
    }
    return node->type == YAML_MAPPING_NODE
               ? (size_t)(node->data.mapping.pairs.top - node->data.mapping.pairs.start)
               : (size_t)(node->data.sequence.items.top - node->data.sequence.items.start);
}

static const yaml_node_t *name_at(yaml_document_t *document, const yaml_node_t *mapping, size_t at)
{
    return yaml_document_get_node(document, mapping->data.mapping.pairs.start[at].key);
}

static const yaml_node_t *value_at(yaml_document_t *document, const yaml_node_t *node, size_t at)
{
    return yaml_document_get_node(document, node->type == YAML_MAPPING_NODE
                                                ? node->data.mapping.pairs.start[at].value
                                                : node->data.sequence.items.start[at]);
}

/* Returns the number of children if the mapping lacks the key. */
static size_t find_position(yaml_document_t *document, const yaml_node_t *mapping, const char *name)
{
    size_t at = 0;
    while (at < count_children(mapping) &&
           strcmp(text_of(name_at(document, mapping, at)), name) != 0) {
        at++;
    }
    return at;
}

static const yaml_node_t *find_value(yaml_document_t *document, const yaml_node_t *mapping,
                                     const char *name)
{
    const size_t at = find_position(document, mapping, name);
    return at < count_children(mapping) ? value_at(document, mapping, at) : NULL;
}

/* ---- writing nodes; an alias is written out ---- */

static void append_text(const char *text, bool is_plain, struct buf *out)
{
    if (is_plain && text[strcspn(text, ",[]{}:?# *&!|>'\"%@`")] == '\0') {
        buf_append_text(out, text);
        return;
    }
    buf_append_byte(out, '"');
    for (; *text != '\0'; text++) {
        buf_printf(out, "%s%c", *text == '"' || *text == '\\' ? "\\" : "", *text);
    }
    buf_append_byte(out, '"');
}

static void append_flow(yaml_document_t *document, const yaml_node_t *node, struct buf *out)
{
    if (node->type == YAML_SCALAR_NODE) {
        append_text(text_of(node), node->data.scalar.style == YAML_PLAIN_SCALAR_STYLE, out);
        return;
    }
    const bool is_mapping = node->type == YAML_MAPPING_NODE;
    buf_append_byte(out, is_mapping ? '{' : '[');
    for (size_t i = 0; i < count_children(node); i++) {
        buf_append_text(out, i > 0 ? ", " : "");
        if (is_mapping) {
            append_flow(document, name_at(document, node, i), out);
            buf_append_text(out, ": ");
        }
        append_flow(document, value_at(document, node, i), out);
    }
    buf_append_byte(out, is_mapping ? '}' : ']');
}

static void append_item(yaml_document_t *document, const yaml_node_t *item, int indent,
                        struct buf *out)
{
    buf_printf(out, "%*s- ", indent, "");
    append_flow(document, item, out);
    buf_append_byte(out, '\n');
}

/* Continues a line after its colon. Mappings are written as blocks, and lists as they were. */
static void append_value(yaml_document_t *document, const yaml_node_t *node, int indent,
                         struct buf *out)
{
    const bool is_mapping = node->type == YAML_MAPPING_NODE;
    if (count_children(node) == 0 ||
        (!is_mapping && node->data.sequence.style == YAML_FLOW_SEQUENCE_STYLE)) {
        buf_append_byte(out, ' ');
        append_flow(document, node, out);
        buf_append_byte(out, '\n');
        return;
    }
    buf_append_byte(out, '\n');
    for (size_t i = 0; i < count_children(node); i++) {
        if (is_mapping) {
            buf_printf(out, "%*s", indent, "");
            append_flow(document, name_at(document, node, i), out);
            buf_append_byte(out, ':');
            append_value(document, value_at(document, node, i), indent + INDENT, out);
        } else {
            append_item(document, value_at(document, node, i), indent, out);
        }
    }
}

/* ---- merging ---- */

static bool has_item(yaml_document_t *document, const yaml_node_t *list, const char *text)
{
    for (size_t i = 0; i < count_children(list); i++) {
        if (strcmp(text_of(value_at(document, list, i)), text) == 0) {
            return true;
        }
    }
    return false;
}

static void append_both_lists(struct merge *merge, struct values lists, int indent)
{
    buf_append_byte(merge->out, '\n');
    for (size_t i = 0; i < count_children(lists.old); i++) {
        append_item(&merge->old, value_at(&merge->old, lists.old, i), indent, merge->out);
    }
    for (size_t i = 0; i < count_children(lists.own); i++) {
        const yaml_node_t *item = value_at(&merge->own, lists.own, i);
        if (!has_item(&merge->old, lists.old, text_of(item))) {
            append_item(&merge->own, item, indent, merge->out);
            merge->is_changed = true;
        }
    }
}

static void append_path(struct merge *merge, const char *name, const char *path)
{
    const char *moved = merge->inheritance->move_path(merge->inheritance->context, name, path);
    merge->is_changed |= strcmp(moved, path) != 0;
    buf_append_byte(merge->out, ' ');
    append_text(moved, moved[0] == '/' || strncmp(moved, "./", 2) == 0, merge->out);
    buf_append_byte(merge->out, '\n');
}

/* Returns false if the new node does not get the key. */
static bool merge_leaf(struct merge *merge, const struct config_key *key, const char *name,
                       struct values values, int indent)
{
    const bool inherits_absence = config_must_agree(key) && !merge->inheritance->is_partial;
    if (key->scope == CONFIG_OWN || (values.old == NULL && !inherits_absence)) {
        merge->is_changed = true;
        if (values.own == NULL) {
            merge->inheritance->note_left_out(merge->inheritance->context, name);
            return false;
        }
        append_value(&merge->own, values.own, indent, merge->out);
    } else if (values.old == NULL) {
        return false;
    } else if (key->is_path && text_of(values.old)[0] != '\0') {
        append_path(merge, name, text_of(values.old));
    } else if (key->kind == CONFIG_LIST && key->section == NULL && !config_must_agree(key) &&
               count_children(values.own) > 0) {
        append_both_lists(merge, values, indent);
    } else {
        append_value(&merge->old, values.old, indent, merge->out);
    }
    return true;
}

/* Returns the text from the start of line `first` to that of line `end`, counted from 0. */
static struct bytes cut_lines(struct bytes text, size_t first, size_t end)
{
    const char *all = text.data;
    size_t start = 0;
    size_t at = 0;
    for (size_t line = 0; at < text.size && line < end; at++) {
        line += all[at] == '\n';
        start = all[at] == '\n' && line == first ? at + 1 : start;
    }
    return (struct bytes){all + start, at - start};
}

/* Replaces the output from `start` on with the old node's lines of that section, if they can stand
 * alone. They cannot with an alias of an anchor outside them. */
static void keep_as_written(struct merge *merge, const char *name, size_t start)
{
    const yaml_node_t *root = yaml_document_get_root_node(&merge->old);
    const size_t at = find_position(&merge->old, root, name);
    const yaml_mark_t first = name_at(&merge->old, root, at)->start_mark;
    const yaml_mark_t end = at + 1 < count_children(root)
                                ? name_at(&merge->old, root, at + 1)->start_mark
                                : root->end_mark;
    if (root->data.mapping.style != YAML_BLOCK_MAPPING_STYLE || first.column != 0) {
        return;
    }
    const struct bytes lines = cut_lines(merge->inheritance->old, first.line, end.line);
    yaml_document_t alone;
    struct config_syntax_error error;
    if (lines.size == 0 || config_document_load(lines, &alone, &error) != 0) {
        return;
    }
    yaml_document_delete(&alone);
    buf_cut(merge->out, start);
    buf_append(merge->out, lines.data, lines.size);
    buf_append_text(merge->out, ((const char *)lines.data)[lines.size - 1] == '\n' ? "" : "\n");
}

static bool merge_section(struct merge *merge, const struct config_section *section,
                          const char *prefix, struct values mappings, int indent);

static void merge_key(struct merge *merge, const struct config_key *key, const char *prefix,
                      struct values mappings, int indent)
{
    char name[NAME_BYTES_MAX + 1];
    (void)snprintf(name, sizeof(name), "%s%s%s", prefix, indent > 0 ? "." : "", key->name);
    const struct values values = {find_value(&merge->own, mappings.own, key->name),
                                  find_value(&merge->old, mappings.old, key->name)};
    const size_t start = merge->out->size;
    const bool is_section = key->kind == CONFIG_SECTION;
    merge->is_changed &= indent > 0;
    buf_printf(merge->out, "%*s%s:%s", indent, "", key->name, is_section ? "\n" : "");
    const bool has_value = is_section
                               ? merge_section(merge, key->section, name, values, indent + INDENT)
                               : merge_leaf(merge, key, name, values, indent + INDENT);
    if (!has_value && !buf_failed(merge->out)) {
        buf_cut(merge->out, start);
    } else if (has_value && indent == 0 && !merge->is_changed) {
        keep_as_written(merge, key->name, start);
    }
}

/* Returns false if the new node gets none of its keys. */
static bool merge_section(struct merge *merge, const struct config_section *section,
                          const char *prefix, struct values mappings, int indent)
{
    const size_t start = merge->out->size;
    for (size_t i = 0; i < count_children(mappings.own); i++) {
        const char *name = text_of(name_at(&merge->own, mappings.own, i));
        merge_key(merge, config_find_key(section, name), prefix, mappings, indent);
    }
    for (size_t i = 0; i < count_children(mappings.old); i++) {
        const char *name = text_of(name_at(&merge->old, mappings.old, i));
        if (find_value(&merge->own, mappings.own, name) == NULL) {
            merge_key(merge, config_find_key(section, name), prefix, mappings, indent);
        }
    }
    return merge->out->size > start;
}

int config_inherit(const struct config_inheritance *inheritance, struct buf *out)
{
    struct merge merge = {.inheritance = inheritance, .out = out};
    struct config_syntax_error error;
    int rc = config_document_load(inheritance->own, &merge.own, &error);
    if (rc != 0) {
        return rc;
    }
    rc = config_document_load(inheritance->old, &merge.old, &error);
    if (rc == 0) {
        const struct values roots = {yaml_document_get_root_node(&merge.own),
                                     yaml_document_get_root_node(&merge.old)};
        (void)merge_section(&merge, &config_root_section, "", roots, 0);
        yaml_document_delete(&merge.old);
    }
    yaml_document_delete(&merge.own);
    return rc == 0 && buf_failed(out) ? ERR_NOMEM : rc;
}
