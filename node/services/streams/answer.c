/* As in Slack, an update of a task replaces its title and status, and adds to the rest. */
#include "services/streams/answer.h"

#include "blocks/blocks.h"
#include "markup/markup.h"
#include "services/streams/streams.h"

/* Returns a new {"blocks": chunks}, or NULL. */
static json_t *parse_chunks(struct bytes chunks)
{
    SCOPED(buf) text = {};
    json_t *root = NULL;
    buf_append_text(&text, "{\"blocks\":");
    buf_append(&text, chunks.data, chunks.size);
    buf_append_byte(&text, '}');
    if (!buf_failed(&text)) {
        (void)blocks_parse(buf_bytes(&text), &root);
    }
    return root;
}

static const char *find_chunk_error(json_t *chunk)
{
    const json_t *type = json_object_get(chunk, "type");
    struct blocks_error error = {"out of memory", NULL};
    if (!json_is_string(type)) {
        return "chunks: each needs a type";
    }
    if (markup_is(type, "task_update") && json_string_length(json_object_get(chunk, "id")) == 0) {
        return "chunks: a task_update needs an id";
    }
    return markup_is(type, "blocks") && blocks_normalize(chunk, &error) != 0 ? error.text : NULL;
}

const char *streams_find_chunks_error(struct bytes chunks)
{
    if (chunks.size == 0 || chunks.size > STREAM_CHUNKS_BYTES_MAX) {
        return chunks.size == 0 ? NULL : "chunks must be at most 24 KiB";
    }
    json_auto_t *root = parse_chunks(chunks);
    const json_t *list = json_object_get(root, "blocks");
    const char *error = json_is_array(list) ? NULL : "chunks must be a JSON list";
    for (size_t i = 0; error == NULL && i < json_array_size(list); i++) {
        error = find_chunk_error(json_array_get(list, i));
    }
    return error;
}

/* Returns a member, which takes ownership of `empty` if it is new. */
static json_t *member_of(json_t *object, const char *name, json_t *empty)
{
    if (json_object_get(object, name) == NULL) {
        (void)json_object_set(object, name, empty);
    }
    json_decref(empty);
    return json_object_get(object, name);
}

static bool add_words(json_t *task, const json_t *chunk, const char *name)
{
    json_t *words = json_object_get(chunk, name);
    if (json_string_length(words) == 0) {
        return true;
    }
    const json_t *block = member_of(task, name,
                                    json_pack("{ss,s[{ss,s[]}]}", "type", "rich_text", "elements",
                                              "type", "rich_text_section", "elements"));
    const json_t *section = json_array_get(json_object_get(block, "elements"), 0);
    return json_array_append_new(json_object_get(section, "elements"),
                                 json_pack("{ss,sO}", "type", "text", "text", words)) == 0;
}

static bool replace_words(json_t *task, const json_t *chunk, const char *name)
{
    json_t *words = json_object_get(chunk, name);
    return !json_is_string(words) || json_object_set(task, name, words) == 0;
}

static bool update_task(struct stream_answer *answer, const json_t *chunk)
{
    const char *id = json_string_value(json_object_get(chunk, "id"));
    if (id == NULL || (json_object_size(answer->tasks) == ANSWER_TASKS_MAX &&
                       json_object_get(answer->tasks, id) == NULL)) {
        return true;
    }
    answer->tasks = answer->tasks != NULL ? answer->tasks : json_object();
    json_t *task = member_of(answer->tasks, id,
                             json_pack("{ss,ss,ss,ss}", "type", "task_card", "task_id", id, "title",
                                       "", "status", "pending"));
    json_t *sources = json_object_get(chunk, "sources");
    return replace_words(task, chunk, "title") && replace_words(task, chunk, "status") &&
           add_words(task, chunk, "details") && add_words(task, chunk, "output") &&
           (json_array_size(sources) == 0 ||
            json_array_extend(member_of(task, "sources", json_array()), sources) == 0);
}

/* Returns false without memory. */
static bool add_chunk(struct stream_answer *answer, const json_t *chunk)
{
    const json_t *type = json_object_get(chunk, "type");
    json_t *title = json_object_get(chunk, "title");
    json_t *blocks = json_object_get(chunk, "blocks");
    if (markup_is(type, "plan_update") && json_is_string(title)) {
        json_decref(answer->title);
        answer->title = json_incref(title);
    } else if (markup_is(type, "blocks") && json_array_size(blocks) > 0) {
        answer->blocks = answer->blocks != NULL ? answer->blocks : json_array();
        return json_array_extend(answer->blocks, blocks) == 0;
    }
    return !markup_is(type, "task_update") || update_task(answer, chunk);
}

void stream_answer_add_piece(struct stream_answer *answer, const struct stream_piece *piece)
{
    if ((piece->flags & PIECE_REPLACES_TEXT) != 0) {
        buf_cut(&answer->text, 0);
    }
    buf_append(&answer->text, piece->text.data, piece->text.size);
    answer->flags |= (unsigned)piece->flags;
    json_auto_t *root = piece->chunks.size > 0 ? parse_chunks(piece->chunks) : NULL;
    const json_t *list = json_object_get(root, "blocks");
    for (size_t i = 0; i < json_array_size(list); i++) {
        answer->text.failed |= !add_chunk(answer, json_array_get(list, i));
    }
}

void stream_answer_add_log(struct stream_answer *answer, struct bytes log)
{
    for (struct stream_piece piece; stream_log_next(&log, &piece);) {
        stream_answer_add_piece(answer, &piece);
    }
}

json_t *stream_answer_make_plan(struct stream_answer *answer)
{
    if (answer->tasks == NULL && answer->title == NULL) {
        return NULL;
    }
    json_t *plan =
        json_pack("{ss,ss,s[]}", "type", "plan", "title",
                  answer->title != NULL ? json_string_value(answer->title) : "", "tasks");
    for (void *at = json_object_iter(answer->tasks); at != NULL;
         at = json_object_iter_next(answer->tasks, at)) {
        answer->text.failed |=
            json_array_append(json_object_get(plan, "tasks"), json_object_iter_value(at)) != 0;
    }
    return plan;
}

void stream_answer_finish(struct stream_answer *answer)
{
    buf_finish(&answer->text);
    json_decref(answer->title);
    json_decref(answer->tasks);
    json_decref(answer->blocks);
    *answer = (struct stream_answer){0};
}
