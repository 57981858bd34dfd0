/* Checks the JSON of a view, and takes out what the person must not get. */
#include "base/errors.h"
#include "base/utf8.h"
#include "blocks/blocks.h"
#include "services/views/views_internal.h"

#include <string.h>

#define LABEL_CHARACTERS_MAX 24
#define VIEW_BLOCKS_MAX 100

static int refuse(struct dispatch_status *status, const char *reason, const char *text)
{
    dispatch_status_set(status, DISPATCH_INVALID_ARGUMENT, reason, "%s", text);
    return ERR_INVALID;
}

static bool is_absent(const json_t *value)
{
    return value == NULL || json_is_null(value);
}

static bool is_text(const json_t *value, size_t characters_max)
{
    const char *text = json_string_value(value);
    if (text == NULL || strlen(text) != json_string_length(value)) {
        return false;
    }
    return utf8_count(bytes_of_text(text)) <= characters_max;
}

static bool is_label(const json_t *label)
{
    const json_t *text = json_object_get(label, "text");
    return is_text(text, LABEL_CHARACTERS_MAX) && json_string_length(text) > 0;
}

static const char *find_error(const json_t *root, bool is_home)
{
    const char *type = json_string_value(json_object_get(root, "type"));
    const json_t *blocks = json_object_get(root, "blocks");
    const json_t *submit = json_object_get(root, "submit");
    const json_t *close = json_object_get(root, "close");
    if (type == NULL || strcmp(type, is_home ? "home" : "modal") != 0) {
        return is_home ? "the view's type must be \"home\"" : "the view's type must be \"modal\"";
    }
    if (!json_is_array(blocks) || json_array_size(blocks) > VIEW_BLOCKS_MAX) {
        return "a view needs a list of at most 100 blocks";
    }
    if (!is_home && !is_label(json_object_get(root, "title"))) {
        return "a modal's title must be a text object of 1 to 24 characters";
    }
    if ((!is_absent(submit) && !is_label(submit)) || (!is_absent(close) && !is_label(close))) {
        return "a view's submit and close must be text objects of 1 to 24 characters";
    }
    return NULL;
}

static bool add_private(const json_t *root, const char *name, size_t characters_max,
                        struct buf *list)
{
    const json_t *value = json_object_get(root, name);
    account_list_add(list, (struct bytes){json_string_value(value), json_string_length(value)});
    return is_absent(value) || is_text(value, characters_max);
}

/* Apps send back the view of a payload, with its `state` and ids. */
static void append_public(const json_t *root, struct buf *out)
{
    static const char *const names[] = {
        "type",   "title",          "submit",          "close",
        "blocks", "clear_on_close", "notify_on_close", "submit_disabled"};
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        json_t *value = json_object_get(root, names[i]);
        if (!is_absent(value)) {
            buf_printf(out, "%c\"%s\":", i == 0 ? '{' : ',', names[i]);
            json_append_value(out, value);
        }
    }
    buf_append_byte(out, '}');
}

static int read_root(json_t *root, bool is_home, struct buf *memory, struct view *view,
                     struct dispatch_status *status)
{
    struct blocks_error error = {.text = find_error(root, is_home)};
    (void)json_object_del(root, "attachments");
    const int rc = error.text != NULL ? ERR_INVALID : blocks_normalize(root, &error);
    if (rc != 0) {
        return rc == ERR_INVALID ? refuse(status, "INVALID_FIELD", error.text) : rc;
    }
    if (!add_private(root, "private_metadata", VIEW_METADATA_CHARACTERS_MAX, memory) ||
        !add_private(root, "callback_id", VIEW_NAME_CHARACTERS_MAX, memory) ||
        !add_private(root, "external_id", VIEW_NAME_CHARACTERS_MAX, memory)) {
        return refuse(status, "INVALID_FIELD",
                      "private_metadata must be a string of up to 3000 characters, and callback_id "
                      "and external_id of up to 255");
    }
    append_public(root, memory);
    if (buf_failed(memory)) {
        return ERR_NOMEM;
    }
    view->content = buf_bytes(memory);
    (void)account_list_next(&view->content, &view->private_metadata);
    (void)account_list_next(&view->content, &view->callback_id);
    (void)account_list_next(&view->content, &view->external_id);
    view->flags =
        (json_is_true(json_object_get(root, "notify_on_close")) ? VIEW_NOTIFIES_ON_CLOSE : 0u) |
        (json_is_true(json_object_get(root, "clear_on_close")) ? VIEW_CLEARS_ON_CLOSE : 0u);
    return view->content.size <= VIEW_CONTENT_BYTES_MAX ? 0 : ERR_FULL;
}

int view_read_content(const char *text, bool is_home, struct buf *memory, struct view *view,
                      struct dispatch_status *status)
{
    json_auto_t *root = NULL;
    int rc = strlen(text) <= VIEW_CONTENT_BYTES_MAX ? blocks_parse(bytes_of_text(text), &root)
                                                    : ERR_FULL;
    if (rc == ERR_INVALID) {
        return refuse(status, "INVALID_FIELD", "a view must be a JSON object");
    }
    if (rc == 0) {
        rc = read_root(root, is_home, memory, view, status);
    }
    return rc == ERR_FULL ? refuse(status, "PAYLOAD_TOO_LARGE", "a view must be at most 256 KiB")
                          : rc;
}

int view_read_errors(const char *text, struct buf *memory, struct view *view,
                     struct dispatch_status *status)
{
    json_auto_t *errors = NULL;
    int rc = strlen(text) <= VIEW_ERRORS_BYTES_MAX ? blocks_parse(bytes_of_text(text), &errors)
                                                   : ERR_INVALID;
    if (rc == 0) {
        for (void *at = json_object_iter(errors); at != NULL;
             at = json_object_iter_next(errors, at)) {
            rc = json_is_string(json_object_iter_value(at)) ? rc : ERR_INVALID;
        }
        json_append_value(memory, errors);
        view->errors = buf_bytes(memory);
    }
    if (rc == ERR_INVALID || memory->size > VIEW_ERRORS_BYTES_MAX) {
        return refuse(status, "INVALID_FIELD",
                      "errors must be a JSON object of strings, of at most 32 KiB");
    }
    return rc;
}
