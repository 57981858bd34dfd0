/* The lines of a push, of an issue or its like, and of a pipeline. */
#include "forge.h"

#include "base/utf8.h"
#include "forge_text.h"

#include <string.h>

#define COMMITS_MAX 5
#define SHORT_ID_BYTES 7
#define LINE_BYTES_MAX 300
#define QUOTED_LINES_MAX 3

const json_t *forge_get(const json_t *root, const char *path)
{
    while (root != NULL && *path != '\0') {
        size_t size = strcspn(path, ".");
        root = json_object_getn(root, path, size);
        path += size + (path[size] == '.');
    }
    return json_is_null(root) || markup_is(root, "") ? NULL : root;
}

const json_t *forge_either(const json_t *first, const json_t *second)
{
    return first != NULL ? first : second;
}

const char *forge_find_verb(const struct forge_verb *verbs, const json_t *action)
{
    while (verbs->action != NULL && !markup_is(action, verbs->action)) {
        verbs++;
    }
    return verbs->verb;
}

/* ---- pieces ---- */

/* Cuts the text after `start` at a character, and never within an address, which would then lead
 * elsewhere. True if it was longer. */
static bool shorten(size_t start, size_t bytes_max, struct buf *out)
{
    if (out->size - start <= bytes_max) {
        return false;
    }
    const size_t end =
        start + utf8_fit((struct bytes){out->data + start, out->size - start}, bytes_max);
    size_t word = end;
    while (word > start && out->data[word] > ' ') {
        word--;
    }
    const bool is_address = memmem(out->data + word, end - word, "://", 3) != NULL ||
                            memmem(out->data + word, end - word, "www.", 4) != NULL;
    buf_cut(out, is_address ? word : end);
    return true;
}

static void append_first_line(const json_t *text, struct buf *out)
{
    const size_t start = out->size;
    markup_value(text, out);
    const uint8_t *end =
        out->size > start ? memchr(out->data + start, '\n', out->size - start) : NULL;
    buf_cut(out, end != NULL ? (size_t)(end - out->data) : out->size);
    buf_append_text(out, shorten(start, LINE_BYTES_MAX, out) ? "…" : "");
    markup_escape(start, MARKUP_TITLE, out);
}

/* The row of dashes below a table's header, or its beginning. */
static bool is_table_rule(const char *line)
{
    const size_t size = strspn(line, "|:- \t");
    return (line[size] == '\n' || line[size] == '\0') && memchr(line, '|', size) != NULL;
}

/* A header without the whole of its rule would be no table. */
static void drop_cut_header(struct buf *text)
{
    const char *begin = buf_text(text);
    const char *rule = strrchr(begin, '\n');
    if (rule != NULL && is_table_rule(rule + 1)) {
        const char *header = memrchr(begin, '\n', (size_t)(rule - begin));
        buf_cut(text, header != NULL ? (size_t)(header - begin) : 0);
    }
}

/* Quotes the first lines that are not empty. The link leads to the rest. */
static void append_quotation(const json_t *value, struct buf *out)
{
    SCOPED(buf) text = {};
    forge_text_append(value, &text);
    const bool is_cut = shorten(0, LINE_BYTES_MAX, &text);
    if (is_cut) {
        drop_cut_header(&text);
    }
    const char *at = buf_text(&text);
    bool has_table = false;
    for (size_t count = 0; *at != '\0' && (count < QUOTED_LINES_MAX || is_table_rule(at));) {
        has_table |= is_table_rule(at);
        count += !is_table_rule(at);
        size_t size = strcspn(at, "\n");
        buf_append_text(out, "\n> ");
        buf_append(out, at, size);
        at += size + strspn(at + size, "\n");
    }
    if (is_cut || *at != '\0') {
        buf_append_text(out, has_table ? "\n> …" : " …");
    }
    out->failed |= buf_failed(&text);
}

static void append_repository(const struct forge_origin *origin, struct buf *out)
{
    const size_t start = out->size;
    markup_phrase(origin->repository, out);
    markup_escape(start, MARKUP_PLAIN, out);
    markup_link_to_value(start, origin->url, "**", out);
    markup_wrap(start, "", ": ", out);
}

static void append_origin(const struct forge_origin *origin, struct buf *out)
{
    append_repository(origin, out);
    const size_t start = out->size;
    markup_phrase(origin->actor, out);
    markup_escape(start, MARKUP_PLAIN, out);
    markup_wrap(start, "", " ", out);
}

/* ---- pushes ---- */

/* Stands for the commit before a new branch, or after a deleted one. */
static bool is_zero_id(const json_t *id)
{
    const char *text = json_string_value(id);
    return text != NULL && text[0] == '0' && text[strspn(text, "0")] == '\0';
}

/* Returns whether it is a tag. */
static bool read_ref(const json_t *ref, struct buf *name)
{
    static const char *const prefixes[] = {"refs/tags/", "refs/heads/"};
    bool is_tag = false;
    markup_phrase(ref, name);
    for (size_t i = 0; i < sizeof(prefixes) / sizeof(prefixes[0]); i++) {
        const size_t size = strlen(prefixes[i]);
        if (bytes_has_prefix(buf_bytes(name), bytes_of_text(prefixes[i]))) {
            memmove(name->data, name->data + size, name->size - size);
            buf_cut(name, name->size - size);
            is_tag = i == 0;
            break;
        }
    }
    markup_code(0, name);
    return is_tag;
}

static void append_commits(const json_t *commits, size_t total, struct buf *out)
{
    size_t count = 0;
    for (; count < json_array_size(commits) && count < COMMITS_MAX; count++) {
        const json_t *commit = json_array_get(commits, count);
        buf_append_text(out, "\n- ");
        size_t start = out->size;
        markup_phrase(forge_get(commit, "id"), out);
        (void)shorten(start, SHORT_ID_BYTES, out);
        markup_link_to_value(start, forge_get(commit, "url"), "", out);
        markup_wrap(start, "", " ", out);
        append_first_line(forge_either(forge_get(commit, "message"), forge_get(commit, "title")),
                          out);
    }
    if (total > count) {
        buf_printf(out, "\n- … and %zu more", total - count);
    }
}

void forge_append_push(const struct forge_origin *origin, const json_t *push, const json_t *total,
                       const json_t *compare_url, struct buf *out)
{
    const json_t *commits = forge_get(push, "commits");
    size_t count = json_array_size(commits);
    count =
        json_integer_value(total) > (json_int_t)count ? (size_t)json_integer_value(total) : count;
    SCOPED(buf) name = {};
    const bool is_tag = read_ref(forge_get(push, "ref"), &name);
    const char *noun = is_tag ? "tag" : "branch";
    const char *verb = json_is_true(forge_get(push, "forced")) ? "force-pushed" : "pushed";
    append_origin(origin, out);
    if (is_zero_id(forge_get(push, "after")) || json_is_true(forge_get(push, "deleted"))) {
        buf_printf(out, "deleted the %s %s", noun, buf_text(&name));
    } else if (is_tag || count == 0) {
        buf_printf(out, "%s the %s %s", is_zero_id(forge_get(push, "before")) ? "created" : verb,
                   noun, buf_text(&name));
    } else {
        buf_printf(out, "%s ", verb);
        const size_t start = out->size;
        buf_printf(out, "%zu commit%s", count, count == 1 ? "" : "s");
        markup_link_to_value(start, compare_url, "", out);
        buf_printf(out, " to %s", buf_text(&name));
        append_commits(commits, count, out);
    }
    out->failed |= buf_failed(&name);
}

/* ---- the others ---- */

void forge_append_item(const struct forge_origin *origin, const struct forge_item *item,
                       struct buf *out)
{
    if (item->verb == NULL) {
        return;
    }
    append_origin(origin, out);
    buf_printf(out, "%s ", item->verb);
    size_t start = out->size;
    buf_append_text(out, item->noun);
    const size_t number = out->size;
    markup_phrase(item->number, out);
    markup_escape(number, MARKUP_PLAIN, out);
    markup_wrap(number, strpbrk(item->noun, "#!$") == NULL ? " " : "", "", out);
    markup_link_to_value(start, item->url, "", out);
    start = out->size;
    if (!json_equal(item->title, item->number)) {
        append_first_line(item->title, out);
    }
    markup_wrap(start, ": ", "", out);
    append_quotation(item->text, out);
}

void forge_append_pipeline(const struct forge_origin *origin, const struct forge_pipeline *pipeline,
                           struct buf *out)
{
    static const struct forge_verb verbs[] = {
        {"success", "passed"},
        {"failure", "failed"},
        {"failed", "failed"},
        {"error", "failed"},
        {"startup_failure", "failed"},
        {"timed_out", "timed out"},
        {"cancelled", "was canceled"},
        {"canceled", "was canceled"},
        {"action_required", "needs approval"},
        {0},
    };
    const char *verb = forge_find_verb(verbs, pipeline->status);
    if (verb == NULL) {
        return;
    }
    const bool is_bad = strcmp(verb, "failed") == 0 || strcmp(verb, "timed out") == 0;
    buf_append_text(out, is_bad                        ? MARKUP_RED
                         : strcmp(verb, "passed") == 0 ? MARKUP_GREEN
                                                       : MARKUP_YELLOW);
    append_repository(origin, out);
    const size_t label = out->size;
    append_first_line(pipeline->name, out);
    buf_append_text(out, out->size == label ? "pipeline" : "");
    size_t start = out->size;
    markup_phrase(pipeline->number, out);
    markup_wrap(start, " #", "", out);
    markup_link_to_value(label, pipeline->url, "", out);
    buf_printf(out, " %s", verb);
    start = out->size;
    markup_phrase(pipeline->branch, out);
    markup_code(start, out);
    markup_wrap(start, " on ", "", out);
    start = out->size;
    append_first_line(pipeline->title, out);
    markup_wrap(start, ": ", "", out);
}
