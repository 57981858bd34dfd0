/* JSON or YAML as one kind of tree. */
#include "base/text.h"
#include "base/text_file.h"
#include "manifest/manifest_internal.h"

#include <stdio.h>
#include <strings.h>
#include <yaml.h>

#define DEPTH_MAX 32
#define ALIASES_MAX 64 /* each can deepen the tree, or copy a mapping */

struct reader {
    yaml_parser_t parser;
    yaml_event_t event;
    json_t *anchors;
    size_t alias_count;
    struct json_error *error;
};

static bool fail(struct reader *reader, yaml_mark_t mark, const char *problem)
{
    (void)snprintf(reader->error->text, sizeof(reader->error->text), "line %zu, column %zu: %s",
                   mark.line + 1, mark.column + 1, problem);
    return false;
}

static bool advance(struct reader *reader)
{
    yaml_parser_t *parser = &reader->parser;
    yaml_event_delete(&reader->event);
    return yaml_parser_parse(parser, &reader->event) ||
           (parser->problem != NULL && fail(reader, parser->problem_mark, parser->problem));
}

static json_t *read_scalar(const yaml_event_t *event)
{
    const char *text = (const char *)event->data.scalar.value;
    const bool is_null = text[0] == '\0' || strcmp(text, "~") == 0 || strcasecmp(text, "null") == 0;
    return is_null && event->data.scalar.plain_implicit ? json_null() : json_string(text);
}

static json_t *read_alias(struct reader *reader)
{
    json_t *value = json_object_get(reader->anchors, (char *)reader->event.data.alias.anchor);
    if (value == NULL || ++reader->alias_count > ALIASES_MAX) {
        (void)fail(reader, reader->event.start_mark,
                   value == NULL ? "this alias has no anchor" : "there are more than 64 aliases");
        return NULL;
    }
    return json_incref(value);
}

static json_t *read_value(struct reader *reader, unsigned depth);

static bool read_member(struct reader *reader, json_t *object, unsigned depth)
{
    const yaml_mark_t mark = reader->event.start_mark;
    json_auto_t *key = read_value(reader, depth);
    json_auto_t *value = key != NULL && advance(reader) ? read_value(reader, depth) : NULL;
    const char *name = json_string_value(key);
    if (value == NULL) {
        return false;
    }
    if (name == NULL) {
        return fail(reader, mark, "a key must be a text; fill in any {{placeholder}}");
    }
    if (json_object_get(object, name) != NULL) {
        return fail(reader, mark, "this key is there twice");
    }
    if (strcmp(name, "<<") == 0 && !json_is_object(value)) {
        return fail(reader, mark, "<< must be followed by one mapping");
    }
    return json_object_set(object, name, value) == 0;
}

static bool read_items(struct reader *reader, json_t *parent, unsigned depth)
{
    if (depth > DEPTH_MAX) {
        return fail(reader, reader->event.start_mark, "this is nested too deeply");
    }
    while (advance(reader)) {
        const yaml_event_type_t type = reader->event.type;
        if (type == YAML_SEQUENCE_END_EVENT || type == YAML_MAPPING_END_EVENT) {
            json_t *merged = json_object_get(parent, "<<");
            return merged == NULL || (json_object_update_missing(parent, merged) == 0 &&
                                      json_object_del(parent, "<<") == 0);
        }
        if (json_is_array(parent) ? json_array_append_new(parent, read_value(reader, depth)) != 0
                                  : !read_member(reader, parent, depth)) {
            break;
        }
    }
    return false;
}

/* An anchor counts once its value is complete, so the tree has no cycle. */
static json_t *read_value(struct reader *reader, unsigned depth)
{
    yaml_event_t first = reader->event;
    if (first.type == YAML_ALIAS_EVENT) {
        return read_alias(reader);
    }
    reader->event = (yaml_event_t){0};
    const bool is_scalar = first.type == YAML_SCALAR_EVENT;
    const bool is_list = first.type == YAML_SEQUENCE_START_EVENT;
    const yaml_char_t *anchor = is_scalar ? first.data.scalar.anchor
                                : is_list ? first.data.sequence_start.anchor
                                          : first.data.mapping_start.anchor;
    json_t *value = is_scalar ? read_scalar(&first) : is_list ? json_array() : json_object();
    if ((!is_scalar && !read_items(reader, value, depth + 1)) ||
        (anchor != NULL && json_object_set(reader->anchors, (const char *)anchor, value) != 0)) {
        json_decref(value);
        value = NULL;
    }
    yaml_event_delete(&first);
    return value;
}

/* Empty documents are skipped. */
static json_t *read_stream(struct reader *reader)
{
    json_t *root = json_null();
    while (advance(reader)) {
        const yaml_mark_t mark = reader->event.start_mark;
        if (reader->event.type == YAML_STREAM_END_EVENT) {
            return root;
        }
        if (reader->event.type != YAML_DOCUMENT_START_EVENT) {
            continue;
        }
        json_t *value = advance(reader) ? read_value(reader, 0) : NULL;
        if (value == NULL) {
            break;
        }
        if (json_is_null(root)) {
            root = value;
        } else if (!json_is_null(value)) {
            json_decref(value);
            (void)fail(reader, mark, "a second document begins here; give one manifest");
            break;
        }
    }
    json_decref(root);
    return NULL;
}

/* libyaml reads most JSON, even with trailing commas, but not its escapes of emoji. */
json_t *document_parse(struct bytes text, struct json_error *error)
{
    json_t *root = json_loadb(text.data, text.size, JSON_REJECT_DUPLICATES, NULL);
    struct reader reader = {.error = error};
    (void)snprintf(error->text, sizeof(error->text), "out of memory");
    if (root == NULL && yaml_parser_initialize(&reader.parser)) {
        reader.anchors = json_object();
        yaml_parser_set_input_string(&reader.parser, text.data, text.size);
        root = read_stream(&reader);
        yaml_event_delete(&reader.event);
        yaml_parser_delete(&reader.parser);
        json_decref(reader.anchors);
    }
    return root;
}

json_t *document_find(json_t *value, const char *path)
{
    while (*path != '\0') {
        const size_t size = strcspn(path, ".");
        value = json_object_getn(value, path, size);
        path += size + (path[size] == '.');
    }
    return json_is_null(value) ? NULL : value;
}

bool document_is_true(const json_t *value)
{
    const char *text = json_is_string(value) ? json_string_value(value) : "";
    return json_is_true(value) || json_integer_value(value) == 1 || strcmp(text, "1") == 0 ||
           strcasecmp(text, "true") == 0 || strcasecmp(text, "yes") == 0 ||
           strcasecmp(text, "on") == 0;
}

bool document_append_line(const char *text, size_t bytes_max, struct buf *out)
{
    const struct bytes line = text_trim(bytes_of_text(text));
    for (size_t at = 0; at < line.size;) {
        struct bytes character = {(const char *)line.data + at, line.size - at};
        character.size = bytes_utf8_character(character);
        at += character.size;
        if (character.size == 0 || at > bytes_max) {
            return false;
        }
        if (text_is_control(text_code_point(character))) {
            character = bytes_of_text(" ");
        }
        buf_append(out, character.data, character.size);
    }
    return true;
}
