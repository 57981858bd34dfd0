/* Derives what a message says from its layout. */
#include "blocks/layout.h"

#include "base/errors.h"
#include "base/unconst.h"
#include "base/utf8.h"
#include "blocks/blocks.h"

#define ELLIPSIS "…"
#define TOO_LARGE "it has more than 256 KiB"

bool layout_is_drawn(const json_t *layout)
{
    return json_array_size(json_object_get(layout, "blocks")) > 0 ||
           json_array_size(json_object_get(layout, "attachments")) > 0;
}

bool layout_has_content(const json_t *layout)
{
    return layout_is_drawn(layout) || json_string_length(json_object_get(layout, "text")) > 0;
}

static bool is_absent_or(const json_t *value, json_type type)
{
    return value == NULL || json_is_null(value) || json_typeof(value) == type;
}

int layout_encode(json_t *layout, struct buf *out, const char **error)
{
    if (!is_absent_or(json_object_get(layout, "text"), JSON_STRING) ||
        !is_absent_or(json_object_get(layout, "username"), JSON_STRING) ||
        !is_absent_or(json_object_get(layout, "icon_emoji"), JSON_STRING) ||
        !is_absent_or(json_object_get(layout, "metadata"), JSON_OBJECT)) {
        *error = "text, username and icon_emoji must be strings, and metadata an object";
        return ERR_INVALID;
    }
    struct blocks_error refusal = {0};
    const int rc = blocks_normalize(layout, &refusal);
    if (rc != 0) {
        *error = refusal.text;
        return rc;
    }
    json_append_value(out, layout);
    (void)buf_text(out);
    *error = TOO_LARGE;
    return buf_failed(out) ? ERR_NOMEM : out->size > LAYOUT_BYTES_MAX ? ERR_FULL : 0;
}

void layout_shorten(struct buf *text, size_t size_max)
{
    if (text->size <= size_max) {
        return;
    }
    const size_t kept_max = size_max > strlen(ELLIPSIS) ? size_max - strlen(ELLIPSIS) : 0;
    const size_t size = utf8_fit(buf_bytes(text), kept_max);
    buf_cut(text, size);
    buf_append_text(text, size > 0 ? ELLIPSIS : "");
}

/* `changed` may have views of the request. */
static int replace(Raftogram__V1__SendMessageRequest *request,
                   const Raftogram__V1__SendMessageRequest *changed)
{
    SCOPED(buf) packed = {};
    json_pack_protobuf(&changed->base, &packed);
    Raftogram__V1__SendMessageRequest *copy =
        buf_failed(&packed)
            ? NULL
            : raftogram__v1__send_message_request__unpack(NULL, packed.size, packed.data);
    if (copy == NULL) {
        return ERR_NOMEM;
    }
    const Raftogram__V1__SendMessageRequest former = *request;
    *request = *copy;
    *copy = former;
    raftogram__v1__send_message_request__free_unpacked(copy, NULL);
    return 0;
}

static int complete(Raftogram__V1__SendMessageRequest *request, const json_t *layout,
                    struct slack_content *content, const char *stored)
{
    Raftogram__V1__SendMessageRequest changed = *request;
    changed.layout = unconst(stored);
    if (layout_has_content(layout)) {
        slack_content_fill(content, &changed);
    }
    if (request->mentioned != NULL) {
        changed.mentioned = request->mentioned;
    }
    if (request->n_buttons > 0) {
        changed.buttons = request->buttons;
        changed.n_buttons = request->n_buttons;
    }
    return content->lacks_memory ? ERR_NOMEM : replace(request, &changed);
}

int layout_derive(Raftogram__V1__SendMessageRequest *request, size_t payload_bytes_max,
                  const char **error)
{
    const struct bytes text = bytes_of_text(request->layout);
    json_auto_t *layout = NULL;
    int rc = text.size <= LAYOUT_BYTES_MAX ? blocks_parse(text, &layout) : ERR_FULL;
    if (rc != 0) {
        *error = rc == ERR_FULL ? TOO_LARGE : "it must be a JSON object of at most 32 levels";
        return rc;
    }
    /* It is an argument of Slack's methods, and would replace the text that the web UI shows. */
    (void)json_object_del(layout, "markdown_text");
    SCOPED(slack_content) content = {.has_layout = true};
    const char *refusal = slack_content_read(&content, layout);
    if (layout_is_drawn(layout)) {
        layout_shorten(&content.text,
                       payload_bytes_max < LAYOUT_BYTES_MAX ? payload_bytes_max : LAYOUT_BYTES_MAX);
    }
    SCOPED(buf) stored = {};
    rc = layout_encode(layout, &stored, error);
    if (rc != 0) {
        return rc;
    }
    if (refusal != NULL && !content.lacks_memory && strcmp(refusal, "no_text") != 0) {
        *error = "a button needs a text of 1 to 75 characters, and its value has at most 2000";
        return ERR_INVALID;
    }
    return complete(request, layout, &content, buf_text(&stored));
}
