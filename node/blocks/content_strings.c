/* The strings that a content owns: those of its request, and its warnings. */
#include "base/unconst.h"
#include "blocks/buttons.h"

#define WARNINGS_MAX 32
#define TYPE_BYTES_MAX 40

char *slack_content_keep(struct slack_content *content, struct buf *text)
{
    const char *data = buf_text(text);
    json_t *string = buf_failed(text) ? NULL : json_string(data);
    buf_finish(text);
    if (json_array_append_new(content->strings, string) != 0) {
        content->lacks_memory = true;
        return unconst("");
    }
    return unconst(json_string_value(string));
}

void slack_content_warn(struct slack_content *content, const char *what)
{
    const size_t size = strspn(what, "abcdefghijklmnopqrstuvwxyz_");
    const bool is_name = size > 0 && size <= TYPE_BYTES_MAX;
    json_auto_t *warning = json_sprintf("ignored_%.*s", (int)(is_name ? size : TYPE_BYTES_MAX),
                                        is_name ? what : "element");
    content->warnings = content->warnings != NULL ? content->warnings : json_array();
    bool is_new = json_array_size(content->warnings) < WARNINGS_MAX;
    for (size_t i = 0; i < json_array_size(content->warnings); i++) {
        is_new &= !json_equal(json_array_get(content->warnings, i), warning);
    }
    content->lacks_memory |= is_new && json_array_append(content->warnings, warning) != 0;
}
