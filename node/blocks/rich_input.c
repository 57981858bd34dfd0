/* A rich_text_input is edited as plain text. web/blocks/rich_input.js writes the same one. */
#include "blocks/blocks_internal.h"

#include <ctype.h>

#define KEPT_MAX 100 /* different mentions, links and emoji that outlast an edit */

static void append_id(char sign, const json_t *leaf, const char *key, struct buf *out)
{
    char own[SLACK_OWN_ID_BYTES_MAX + 1];
    const char *id = blocks_member(leaf, key);
    buf_printf(out, "%c%s", sign, slack_read_id(bytes_of_text(id), "UBSCDGF", own) ? own : id);
}

static void append_leaf(const json_t *leaf, struct buf *out)
{
    const char *type = blocks_member(leaf, "type");
    const char *text = blocks_member(leaf, "text");
    const char *url = blocks_member(leaf, "url");
    if (strcmp(type, "user") == 0) {
        append_id('@', leaf, "user_id", out);
    } else if (strcmp(type, "usergroup") == 0) {
        append_id('@', leaf, "usergroup_id", out);
    } else if (strcmp(type, "channel") == 0) {
        append_id('#', leaf, "channel_id", out);
    } else if (strcmp(type, "broadcast") == 0) {
        buf_printf(out, "@%s", blocks_member(leaf, "range"));
    } else if (strcmp(type, "emoji") == 0) {
        buf_printf(out, ":%s:", blocks_member(leaf, "name"));
    } else if (strcmp(type, "date") == 0) {
        const char *fallback = blocks_member(leaf, "fallback");
        buf_append_text(out, fallback[0] != '\0' ? fallback : blocks_member(leaf, "format"));
    } else if (strcmp(type, "color") == 0) {
        buf_append_text(out, blocks_member(leaf, "value"));
    } else if (text[0] != '\0' && url[0] != '\0' && strcmp(text, url) != 0) {
        buf_printf(out, "%s (%s)", text, url);
    } else {
        buf_append_text(out, text[0] != '\0' ? text : url);
    }
}

static bool keep(json_t *kept, const char *key, size_t size, json_t *leaf)
{
    if (json_object_getn(kept, key, size) == NULL) {
        if (json_object_size(kept) == KEPT_MAX) {
            return true;
        }
        (void)json_object_setn_new(kept, key, size, json_array());
    }
    return json_array_append(json_object_getn(kept, key, size), leaf) == 0;
}

/* Each section, quotation, block of code and item of a list begins a line. `kept` gets lists of
 * the leaves that are more than text, by their text, and may be NULL. The parser limits the depth.
 */
static void append_parts(const json_t *parent, json_t *kept, struct buf *out)
{
    const json_t *parts = json_object_get(parent, "elements");
    for (size_t i = 0; i < json_array_size(parts); i++) {
        json_t *part = json_array_get(parts, i);
        const size_t start = out->size;
        if (json_is_array(json_object_get(part, "elements"))) {
            buf_append_text(out, start > 0 && out->data[start - 1] != '\n' ? "\n" : "");
            append_parts(part, kept, out);
            continue;
        }
        append_leaf(part, out);
        const bool is_text = strcmp(blocks_member(part, "type"), "text") == 0;
        if (kept != NULL && !is_text && out->size > start) {
            out->failed |= !keep(kept, (char *)out->data + start, out->size - start, part);
        }
    }
}

static json_t *text_of(const json_t *rich_text, json_t *kept)
{
    SCOPED(buf) text = {};
    append_parts(rich_text, kept, &text);
    const char *data = buf_text(&text);
    return buf_failed(&text) ? NULL : json_string(data);
}

json_t *rich_input_text(const json_t *rich_text)
{
    return text_of(rich_text, NULL);
}

static bool is_in_name(char byte)
{
    return isalnum((unsigned char)byte) || byte == '_' || byte == '-';
}

/* Returns the list of the longest one at `at`, or NULL. "@ann" is not in "@anna" or "jo@ann". */
static json_t *find_kept(json_t *kept, const char *text, const char *at, size_t *size)
{
    json_t *found = NULL;
    *size = 0;
    for (void *each = json_object_iter(kept); each != NULL;
         each = json_object_iter_next(kept, each)) {
        const char *key = json_object_iter_key(each);
        const size_t key_size = json_object_iter_key_len(each);
        if (key[0] != at[0] || key_size <= *size || strncmp(at, key, key_size) != 0) {
            continue;
        }
        const bool is_inside = (at > text && key[0] == '@' && is_in_name(at[-1])) ||
                               (is_in_name(key[key_size - 1]) && is_in_name(at[key_size]));
        if (!is_inside && json_array_size(json_object_iter_value(each)) > 0) {
            found = json_object_iter_value(each);
            *size = key_size;
        }
    }
    return found;
}

static bool add_text(json_t *leaves, const char *begin, const char *end)
{
    return begin == end ||
           json_array_append_new(leaves, json_pack("{ss,ss%}", "type", "text", "text", begin,
                                                   (size_t)(end - begin))) == 0;
}

/* Each leaf is used once, since a large one may have a text of one character. */
static json_t *edited_json(json_t *kept, const char *text)
{
    json_t *leaves = json_array();
    bool is_complete = true;
    const char *begin = text;
    const char *at = text;
    while (*at != '\0') {
        size_t size;
        json_t *unused = find_kept(kept, text, at, &size);
        if (unused == NULL) {
            at++;
            continue;
        }
        is_complete &= add_text(leaves, begin, at) &&
                       json_array_append(leaves, json_array_get(unused, 0)) == 0 &&
                       json_array_remove(unused, 0) == 0;
        at += size;
        begin = at;
    }
    if (!is_complete || !add_text(leaves, begin, at)) {
        json_decref(leaves);
        return NULL;
    }
    return json_pack("{ss,s[{ss,so}]}", "type", "rich_text", "elements", "type",
                     "rich_text_section", "elements", leaves);
}

json_t *rich_input_json(json_t *initial, const char *text)
{
    json_auto_t *kept = json_object();
    json_auto_t *shown = kept != NULL ? text_of(initial, kept) : NULL;
    if (shown == NULL) {
        return NULL;
    }
    return strcmp(json_string_value(shown), text) == 0 ? json_incref(initial)
                                                       : edited_json(kept, text);
}
