/* Our Button has no block_id, and its action_id is unique in the message, not only in a block. What
 * does not fit therefore travels in the value, as `slack:[BLOCK_ID, ACTION_ID, VALUE]`. A button
 * that needs none of this has its value as it is, and so have those of a native bot's layout.
 *
 * These action ids are made up here:
 *
 *   button-N            in place of a repeated or missing one, which the value then has
 *   button-N?QUESTION   a button with `confirm`, in a message without a layout; the web UI asks
 *   button-N=ID         a repeated id in a native bot's layout; apply gives the bot ID */
#include "blocks/buttons.h"

#include "base/utf8.h"
#include "blocks/blocks_internal.h"
#include "markup/markup.h"
#include "markup/plain.h"

#define PACKED_PREFIX "slack:"
#define MADE_UP_PREFIX "button-"   /* of an action_id */
#define DEFAULT_BLOCK_ID "buttons" /* Slack makes one up too */
#define ROW_SEPARATOR ": "
#define ID_CHARACTERS_MAX 255
#define LABEL_CHARACTERS_MAX 75
#define VALUE_CHARACTERS_MAX 2000

static const char *const styles[] = {[RAFTOGRAM__V1__BUTTON__STYLE__PRIMARY] = "primary",
                                     [RAFTOGRAM__V1__BUTTON__STYLE__DANGER] = "danger"};

static bool has_prefix(const char *text, const char *prefix)
{
    return bytes_has_prefix(bytes_of_text(text), bytes_of_text(prefix));
}

/* `lost_id` is the action_id of a button that has got another, or "". */
static bool needs_packing(const char *block_id, const char *lost_id, const char *value)
{
    return lost_id[0] != '\0' || (block_id[0] != '\0' && strcmp(block_id, DEFAULT_BLOCK_ID) != 0) ||
           has_prefix(value, PACKED_PREFIX);
}

/* ---- from Slack's ---- */

static void warn_of_loss(struct slack_content *content, const char *what)
{
    if (!content->has_layout) {
        slack_content_warn(content, what);
    }
}

static void shorten(struct buf *text, size_t characters_max)
{
    if (utf8_count(bytes_of_text(buf_text(text))) <= characters_max) {
        return;
    }
    size_t size = 0;
    for (size_t count = 0; count < characters_max; size++) {
        count += !utf8_is_continuation(text->data[size]);
    }
    buf_cut(text, size - 1);
    buf_append_text(text, "…");
}

/* A label has no markup, so its short codes become emoji. */
static void append_label(const json_t *value, struct buf *out)
{
    SCOPED(buf) source = {};
    markup_phrase(json_is_object(value) ? json_object_get(value, "text") : value, &source);
    for (const char *at = buf_text(&source); *at != '\0';) {
        const size_t size = *at == ':' ? strcspn(at + 1, ": ") : 0;
        const struct bytes emoji = size > 0 && at[size + 1] == ':'
                                       ? markup_find_emoji((struct bytes){at + 1, size})
                                       : (struct bytes){0};
        buf_append(out, emoji.size > 0 ? emoji.data : at, emoji.size > 0 ? emoji.size : 1);
        at += emoji.size > 0 ? size + 2 : 1;
    }
    out->failed |= buf_failed(&source);
}

static bool is_free(const struct slack_content *content, const char *action_id)
{
    for (size_t i = 0; i < content->button_count; i++) {
        if (strcmp(content->buttons[i].action_id, action_id) == 0) {
            return false;
        }
    }
    return action_id[0] != '\0';
}

struct source {
    struct buf block_id;
    struct buf action_id;
    struct buf value;
    struct buf label;
    const json_t *confirm; /* NULL: it has none */
};

static bool packs_ids(const struct slack_content *content)
{
    return !content->has_layout || content->packs_ids;
}

/* False: its ids do not fit. */
static bool append_value(struct slack_content *content, struct source *source, bool is_renamed,
                         struct buf *out)
{
    const char *block_id = buf_text(&source->block_id);
    const char *value = buf_text(&source->value);
    const char *lost_id = is_renamed ? buf_text(&source->action_id) : "";
    const bool is_packed = packs_ids(content) && needs_packing(block_id, lost_id, value);
    if (is_packed) {
        json_auto_t *packed = json_pack("[sss]", block_id, lost_id, value);
        buf_append_text(out, PACKED_PREFIX);
        json_append_value(out, packed);
        if (utf8_count(bytes_of_text(buf_text(out))) <= VALUE_CHARACTERS_MAX) {
            return true;
        }
        warn_of_loss(content, is_renamed ? "action_id" : "block_id");
        buf_cut(out, 0);
    }
    buf_append_text(out, value);
    return !is_packed;
}

static void make_up_id(const struct slack_content *content, struct source *source, struct buf *out)
{
    for (size_t n = content->button_count + 1; !buf_failed(out) && !is_free(content, buf_text(out));
         n++) {
        buf_cut(out, 0);
        buf_printf(out, MADE_UP_PREFIX "%zu", n);
        if (source->confirm != NULL) {
            buf_append_byte(out, '?');
            append_label(json_object_get(source->confirm, "text"), out);
        } else if (!packs_ids(content) && source->action_id.size > 0) {
            buf_printf(out, "=%s", buf_text(&source->action_id));
        }
        shorten(out, ID_CHARACTERS_MAX);
    }
}

static void add_button(struct slack_content *content, struct source *source, const json_t *style)
{
    SCOPED(buf) action_id = {}, value = {};
    const bool is_renamed =
        source->confirm != NULL || !is_free(content, buf_text(&source->action_id));
    const bool has_ids =
        append_value(content, source, is_renamed && source->action_id.size > 0, &value);
    if (!has_ids && source->confirm != NULL) {
        return;
    }
    if (is_renamed) {
        make_up_id(content, source, &action_id);
    } else {
        buf_append_text(&action_id, buf_text(&source->action_id));
    }
    Raftogram__V1__Button *button = &content->buttons[content->button_count];
    raftogram__v1__button__init(button);
    button->action_id = slack_content_keep(content, &action_id);
    button->value = slack_content_keep(content, &value);
    button->label = slack_content_keep(content, &source->label);
    for (size_t i = 0; i < sizeof(styles) / sizeof(styles[0]); i++) {
        if (styles[i] != NULL && markup_is(style, styles[i])) {
            button->style = (Raftogram__V1__Button__Style)i;
        }
    }
    content->button_list[content->button_count++] = button;
}

/* The value goes back to the program, so its line ends stay. */
static void append_exact(const json_t *value, struct buf *out)
{
    if (json_is_string(value) && strlen(json_string_value(value)) == json_string_length(value)) {
        buf_append_text(out, json_string_value(value));
    } else {
        markup_verbatim(value, out);
    }
}

static bool take_button(struct slack_content *content, const json_t *button, const json_t *block_id)
{
    struct source source = {0};
    append_exact(block_id, &source.block_id);
    append_exact(json_object_get(button, "action_id"), &source.action_id);
    append_exact(json_object_get(button, "value"), &source.value);
    append_label(json_object_get(button, "text"), &source.label);
    const bool is_valid =
        source.label.size > 0 &&
        utf8_count(bytes_of_text(buf_text(&source.label))) <= LABEL_CHARACTERS_MAX &&
        utf8_count(bytes_of_text(buf_text(&source.block_id))) <= ID_CHARACTERS_MAX &&
        utf8_count(bytes_of_text(buf_text(&source.action_id))) <= ID_CHARACTERS_MAX &&
        utf8_count(bytes_of_text(buf_text(&source.value))) <= VALUE_CHARACTERS_MAX;
    if (json_is_object(json_object_get(button, "confirm"))) {
        source.confirm = json_object_get(button, "confirm");
        warn_of_loss(content, "confirm");
    }
    /* A client that cannot draw the layout would not ask before the press. */
    const bool is_left_out = source.confirm != NULL && content->has_layout;
    if (content->button_count == SLACK_BUTTONS_MAX) {
        warn_of_loss(content, "further_buttons");
    } else if (is_valid && !is_left_out) {
        add_button(content, &source, json_object_get(button, "style"));
    }
    struct buf *parts[] = {&source.block_id, &source.action_id, &source.value, &source.label};
    for (size_t i = 0; i < sizeof(parts) / sizeof(parts[0]); i++) {
        content->lacks_memory |= buf_failed(parts[i]);
        buf_finish(parts[i]);
    }
    return is_valid;
}

/* A button with a URL is a link in the text. One with a `name` is of an attachment, and its
 * program waits for another kind of request. */
static bool take_control(struct slack_content *content, const json_t *control,
                         const json_t *block_id)
{
    const json_t *type = json_object_get(control, "type");
    if (!markup_is(type, "button")) {
        const struct element_type *known = element_type_of(control);
        const bool is_served = content->has_layout && known != NULL && !known->is_unsupported;
        if (!is_served && !markup_is(type, "image")) {
            slack_content_warn(content, json_is_string(type) ? json_string_value(type) : "");
        }
    } else if (json_is_string(json_object_get(control, "url"))) {
        return true;
    } else if (json_object_get(control, "name") != NULL) {
        slack_content_warn(content, "attachment_actions");
    } else {
        return take_button(content, control, block_id);
    }
    return true;
}

/* Blocks may lie in attachments and in other blocks. json_parse() limits the depth. */
static bool take_value(struct slack_content *content, json_t *value, const json_t *block_id,
                       bool is_control)
{
    bool is_valid = true;
    for (size_t i = 0; i < json_array_size(value); i++) {
        is_valid &= take_value(content, json_array_get(value, i), block_id, is_control);
    }
    if (!json_is_object(value)) {
        return is_valid;
    }
    if (is_control) {
        return take_control(content, value, block_id);
    }
    const json_t *type = json_object_get(value, "type");
    const json_t *own_id = json_object_get(value, "block_id");
    const bool has_controls = markup_is(type, "actions") || markup_is(type, "context_actions");
    const bool is_section = markup_is(type, "section");
    const size_t first = content->button_count;
    if (markup_is(type, "input")) {
        warn_of_loss(content, "input");
    }
    for (void *at = json_object_iter(value); at != NULL; at = json_object_iter_next(value, at)) {
        const char *key = json_object_iter_key(at);
        is_valid &= take_value(
            content, json_object_iter_value(at), own_id != NULL ? own_id : block_id,
            strcmp(key, "accessory") == 0 || strcmp(key, "element") == 0 ||
                strcmp(key, "actions") == 0 || (has_controls && strcmp(key, "elements") == 0));
    }
    if (is_section && content->button_count > first) {
        const json_t *text = json_object_get(value, "text");
        content->rows[first] =
            text != NULL ? text : json_array_get(json_object_get(value, "fields"), 0);
    }
    /* The buttons of an unknown block may follow other rules. */
    const bool is_unknown = type != NULL && !is_section && !has_controls;
    return is_valid || (is_unknown && content->has_layout);
}

bool slack_take_buttons(struct slack_content *content, json_t *list)
{
    return take_value(content, list, NULL, false);
}

/* ---- rows: clients that draw no layout show all buttons below the text ---- */

static bool skip_mention(void *context, struct bytes id, struct buf *out)
{
    (void)context;
    (void)id;
    (void)out;
    return false;
}

static void append_person(void *context, char sign, struct bytes id, struct bytes name,
                          struct buf *out)
{
    char ours[SLACK_OWN_ID_BYTES_MAX + 1];
    (void)context;
    if (sign == '@' && slack_read_id(id, "UBS", ours)) {
        buf_printf(out, "@%s", ours);
    } else {
        buf_append(out, name.data, name.size);
    }
}

static void append_first_line(const json_t *text, struct buf *out)
{
    const struct markup_dialect dialect = {.is_from_app = true, .append_reference = append_person};
    const struct plain_options options = {.size_max = PLAIN_SOURCE_BYTES_MAX,
                                          .append_mention = skip_mention};
    SCOPED(buf) marked = {}, plain = {};
    mrkdwn_append(json_object_get(text, "text"), markup_is(json_object_get(text, "type"), "mrkdwn"),
                  &dialect, &marked);
    plain_append(bytes_of_text(buf_text(&marked)), &options, &plain);
    (void)plain_shorten(&plain, SIZE_MAX, PLAIN_STRUCK_MARK);
    const char *lines = buf_text(&plain);
    json_auto_t *line = json_stringn(lines, strcspn(lines, "\n"));
    append_label(line, out);
    out->failed |= buf_failed(&marked) || buf_failed(&plain);
}

void slack_label_rows(struct slack_content *content)
{
    const size_t count = content->has_layout ? content->button_count : 0;
    bool is_shared[SLACK_BUTTONS_MAX] = {0};
    for (size_t i = 0; i < count; i++) {
        for (size_t k = 0; k < count; k++) {
            is_shared[i] |=
                k != i && strcmp(content->buttons[i].label, content->buttons[k].label) == 0;
        }
    }
    for (size_t i = 0; i < count; i++) {
        if (is_shared[i] && content->rows[i] != NULL) {
            struct buf label = {0};
            buf_printf(&label, "%s" ROW_SEPARATOR, content->buttons[i].label);
            append_first_line(content->rows[i], &label);
            shorten(&label, LABEL_CHARACTERS_MAX);
            content->buttons[i].label = slack_content_keep(content, &label);
        }
    }
}

/* ---- to Slack's ---- */

/* An app may send the blocks that it has read, and the button must still ask. NULL: it does not. */
static json_t *confirm_json(const char *action_id)
{
    const char *number =
        has_prefix(action_id, MADE_UP_PREFIX) ? action_id + strlen(MADE_UP_PREFIX) : "";
    const char *sign = number + strspn(number, "0123456789");
    if (*sign != '?') {
        return NULL;
    }
    const char *const texts[][2] = {
        {"title", "Are you sure?"}, {"text", sign + 1}, {"confirm", "OK"}, {"deny", "Cancel"}};
    json_t *confirm = json_object();
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        (void)json_object_set_new(
            confirm, texts[i][0],
            json_pack("{ss,ss,sb}", "type", "plain_text", "text", texts[i][1], "emoji", true));
    }
    return confirm;
}

/* Returns an element with its block_id. `button` may be NULL. A bot that uses our own API may have
 * put anybody's text into the value, so only what append_value() could have written is unpacked. */
static json_t *element_json(const char *action_id, const char *value,
                            const Raftogram__V1__Button *button)
{
    const char *parts[] = {"", "", value};
    json_auto_t *packed = NULL;
    if (has_prefix(value, PACKED_PREFIX "[") &&
        json_parse(bytes_of_text(value + strlen(PACKED_PREFIX)), &packed, NULL) == 0 &&
        (json_unpack(packed, "[sss!]", &parts[0], &parts[1], &parts[2]) != 0 ||
         !needs_packing(parts[0], parts[1], parts[2]) ||
         (parts[1][0] != '\0' && !has_prefix(action_id, MADE_UP_PREFIX)))) {
        parts[0] = parts[1] = "";
        parts[2] = value;
    }
    const bool has_style =
        button != NULL && (size_t)button->style < sizeof(styles) / sizeof(styles[0]);
    return json_pack("{ss,ss,ss,s{ss,ss,sb},ss*,ss*,so*}", "type", "button", "block_id",
                     parts[0][0] != '\0' ? parts[0] : DEFAULT_BLOCK_ID, "action_id",
                     parts[1][0] != '\0' ? parts[1] : action_id, "text", "type", "plain_text",
                     "text", button != NULL ? button->label : action_id, "emoji", true, "value",
                     parts[2][0] != '\0' ? parts[2] : NULL, "style",
                     has_style ? styles[button->style] : NULL, "confirm", confirm_json(action_id));
}

json_t *slack_action_json(const Raftogram__V1__Interaction *press,
                          Raftogram__V1__Button *const *buttons, size_t button_count)
{
    const Raftogram__V1__Button *pressed = NULL;
    for (size_t i = 0; i < button_count; i++) {
        pressed = strcmp(buttons[i]->action_id, press->action_id) == 0 ? buttons[i] : pressed;
    }
    return element_json(press->action_id, press->value, pressed);
}

struct press {
    const json_t *action;
    struct blocks_element element;
    bool compares_labels;
    size_t match_count;
};

static bool has_label(const json_t *button, const json_t *action)
{
    SCOPED(buf) label = {};
    append_label(json_object_get(button, "text"), &label);
    const char *stored = blocks_member(json_object_get(action, "text"), "text");
    const char *rest =
        has_prefix(stored, buf_text(&label)) ? stored + strlen(buf_text(&label)) : NULL;
    return rest != NULL && (rest[0] == '\0' || has_prefix(rest, ROW_SEPARATOR));
}

static int match_press(void *context, const struct blocks_element *element)
{
    struct press *press = context;
    const char *block_id = blocks_member(press->action, "block_id");
    const char *action_id = blocks_member(press->action, "action_id");
    if (strcmp(element->type->name, "button") != 0 ||
        strcmp(blocks_member(element->json, "value"), blocks_member(press->action, "value")) != 0 ||
        (strcmp(block_id, DEFAULT_BLOCK_ID) != 0 && strcmp(block_id, element->block_id) != 0)) {
        return 0;
    }
    if ((has_prefix(action_id, MADE_UP_PREFIX) || strcmp(action_id, element->action_id) == 0) &&
        (!press->compares_labels || has_label(element->json, press->action))) {
        press->element = *element;
        press->match_count++;
    }
    return 0;
}

bool slack_find_pressed(const json_t *root, const json_t *action, struct blocks_element *out)
{
    struct press press = {.action = action, .compares_labels = true};
    (void)blocks_walk(root, match_press, &press);
    /* The press of a native layout's repeated id has the label of the first such button. */
    if (press.match_count == 0 && !has_prefix(blocks_member(action, "action_id"), MADE_UP_PREFIX)) {
        press.compares_labels = false;
        (void)blocks_walk(root, match_press, &press);
    }
    if (press.match_count == 1) {
        *out = press.element;
    }
    return press.match_count == 1;
}

bool slack_append_button_blocks(json_t *blocks, Raftogram__V1__Button *const *buttons, size_t count)
{
    json_t *block = NULL;
    for (size_t i = 0; i < count; i++) {
        json_t *element = element_json(buttons[i]->action_id, buttons[i]->value, buttons[i]);
        json_t *block_id = json_object_get(element, "block_id");
        if (!json_equal(block_id, json_object_get(block, "block_id"))) {
            block = json_pack("{ss,sO,s[]}", "type", "actions", "block_id", block_id, "elements");
            block = json_array_append_new(blocks, block) == 0 ? block : NULL;
        }
        (void)json_object_del(element, "block_id");
        if (json_array_append_new(json_object_get(block, "elements"), element) != 0) {
            return false;
        }
    }
    return true;
}
