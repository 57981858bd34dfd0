/* The generic payloads of Alertmanager and Grafana: one line for each alert. */
#include "formats.h"

#include <string.h>

#define TITLE_BYTES_MAX 256 /* a longer one is shown without a search for its words */
#define SEARCHED_BYTES_MAX (16u << 10)

static bool has_prefix(struct bytes text, const char *prefix)
{
    return bytes_has_prefix(text, bytes_of_text(prefix));
}

/* Many rules have the same text in several annotations. */
static void append_annotations(json_t *annotations, struct buf *out)
{
    static const char *const names[] = {"summary", "description", "message"};
    const json_t *shown = NULL;
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        const json_t *text = json_object_get(annotations, names[i]);
        size_t start = out->size;
        if (!json_equal(text, shown)) {
            markup_data(text, out);
            markup_join_lines(start, out);
        }
        markup_wrap(start, shown == NULL ? " " : " — ", "", out);
        shown = out->size > start ? text : shown;
    }
    const char *name;
    json_t *value;
    json_object_foreach(annotations, name, value)
    {
        bool is_shown = strcmp(name, "runbook_url") == 0 || strncmp(name, "__", 2) == 0;
        for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
            is_shown |= strcmp(name, names[i]) == 0;
        }
        if (!is_shown) {
            size_t start = out->size;
            buf_printf(out, " — %s: ", name);
            markup_data(value, out);
            markup_join_lines(start, out);
        }
    }
}

/* As code, since values are full of signs that the markup uses. */
static void append_pairs(json_t *pairs, struct buf *out)
{
    const char *name;
    json_t *value;
    json_object_foreach(pairs, name, value)
    {
        if (strcmp(name, "alertname") != 0 && strncmp(name, "__", 2) != 0) {
            buf_append_byte(out, ' ');
            size_t start = out->size;
            buf_append_text(out, name);
            buf_append_byte(out, '=');
            markup_data(value, out);
            markup_code(start, out);
        }
    }
}

/* Older versions of Grafana have only the string. */
static void append_values(const json_t *alert, struct buf *out)
{
    json_t *values = json_object_get(alert, "values");
    size_t start = out->size;
    append_pairs(values, out);
    if (out->size == start) {
        markup_value(json_object_get(alert, "valueString"), out);
        markup_code(start, out);
        markup_wrap(start, " ", "", out);
    }
    markup_wrap(start, " · value", "", out);
}

static void append_link(const char *label, const json_t *url, struct buf *out)
{
    if (json_string_length(url) > 0) {
        buf_append_text(out, " · ");
        size_t start = out->size;
        buf_append_text(out, label);
        markup_link_to_value(start, url, "", out);
    }
}

static void append_alert(const json_t *alert, const json_t *group_status, struct buf *out)
{
    json_t *labels = json_object_get(alert, "labels");
    json_t *annotations = json_object_get(alert, "annotations");
    const json_t *status = json_object_get(alert, "status");
    bool is_resolved = markup_is(status != NULL ? status : group_status, "resolved");
    buf_append_text(out, is_resolved ? MARKUP_GREEN "**[RESOLVED]" : MARKUP_RED "**[FIRING]");
    size_t start = out->size;
    markup_phrase(json_object_get(labels, "alertname"), out);
    markup_wrap(start, " ", "", out);
    buf_append_text(out, "**");
    append_annotations(annotations, out);
    append_pairs(labels, out);
    append_values(alert, out);
    append_link("source", json_object_get(alert, "generatorURL"), out);
    append_link("panel", json_object_get(alert, "panelURL"), out);
    append_link("dashboard", json_object_get(alert, "dashboardURL"), out);
    append_link("image", json_object_get(alert, "imageURL"), out);
    append_link("silence", json_object_get(alert, "silenceURL"), out);
    append_link("runbook", json_object_get(annotations, "runbook_url"), out);
    buf_append_byte(out, '\n');
}

/* ---- Grafana's title and message, whose default templates only repeat the alerts ---- */

/* The default is "[FIRING:1] " and the values of labels, some of them in parentheses. */
static bool repeats_labels(const char *title, struct bytes shown)
{
    const struct bytes whole = bytes_of_text(title);
    if (whole.size > TITLE_BYTES_MAX ||
        !(has_prefix(whole, "[FIRING:") || has_prefix(whole, "[RESOLVED]"))) {
        return false;
    }
    shown.size = shown.size < SEARCHED_BYTES_MAX ? shown.size : SEARCHED_BYTES_MAX;
    for (const char *at = title + strcspn(title, "]"); *at != '\0';) {
        at += strspn(at, "] ()");
        size_t size = strcspn(at, "] ()");
        if (memmem(shown.data, shown.size, at, size) == NULL) {
            return false;
        }
        at += size;
    }
    return true;
}

static bool is_default_line(struct bytes line)
{
    static const char *const lines[] = {"", "**Firing**", "**Resolved**",
                                        "Labels:", "Annotations:"};
    static const char *const prefixes[] = {"Value: ", "Source: http", "Silence: http",
                                           "Dashboard: http", "Panel: http"};
    bool is_default = has_prefix(line, " - ") && memmem(line.data, line.size, " = ", 3) != NULL;
    for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++) {
        is_default |= bytes_equal(line, bytes_of_text(lines[i]));
    }
    for (size_t i = 0; i < sizeof(prefixes) / sizeof(prefixes[0]); i++) {
        is_default |= has_prefix(line, prefixes[i]);
    }
    return is_default;
}

/* A message is left out only if all of it is the default. */
static bool is_default_message(const char *message)
{
    bool is_default = has_prefix(bytes_of_text(message), "**Firing**\n\nValue: ") ||
                      has_prefix(bytes_of_text(message), "**Resolved**\n\nValue: ");
    for (const char *at = message; is_default && *at != '\0';) {
        size_t size = strcspn(at, "\n");
        is_default = is_default_line((struct bytes){at, size});
        at += size + (at[size] == '\n');
    }
    return is_default;
}

static void append_templates(const json_t *root, bool has_values, struct buf *out)
{
    SCOPED(buf) text = {};
    markup_phrase(json_object_get(root, "title"), &text);
    if (text.size > 0 && !repeats_labels(buf_text(&text), buf_bytes(out))) {
        markup_end_title(0, "", NULL, &text);
        markup_wrap(0, buf_text(&text), "", out);
    }
    buf_cut(&text, 0);
    markup_data(json_object_get(root, "message"), &text);
    if (text.size > 0 && !(has_values && is_default_message(buf_text(&text)))) {
        markup_end_line(out);
        buf_append_byte(out, '\n');
        buf_append(out, text.data, text.size);
    }
    out->failed |= buf_failed(&text);
}

void alerts_append(const json_t *root, struct buf *out)
{
    const json_t *alerts = json_object_get(root, "alerts");
    for (size_t i = 0; i < json_array_size(alerts); i++) {
        if (!json_is_object(json_object_get(json_array_get(alerts, i), "labels"))) {
            return;
        }
    }
    for (size_t i = 0; i < json_array_size(alerts); i++) {
        append_alert(json_array_get(alerts, i), json_object_get(root, "status"), out);
    }
    json_int_t omitted = json_integer_value(json_object_get(root, "truncatedAlerts"));
    if (out->size > 0 && omitted > 0) {
        buf_printf(out, "… and %" JSON_INTEGER_FORMAT " more", omitted);
    }
    if (out->size > 0) {
        const json_t *first = json_array_get(alerts, 0);
        append_templates(root,
                         json_object_get(first, "values") != NULL ||
                             json_object_get(first, "valueString") != NULL,
                         out);
    }
}
