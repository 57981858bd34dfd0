/* The layout has the plan, the text and then further blocks. The payload leaves the plan out, since
 * notifications quote its beginning. */
#include "services/streams/final_edit.h"

#include "base/errors.h"
#include "blocks/layout.h"
#include "chat/attention/mention_list.h"
#include "services/attention/attention.h"
#include "services/streams/streams.h"

static json_t *make_text_block(struct stream_answer *answer)
{
    return json_pack("{ss,ss,ss}", "type", "markdown", "block_id", STREAM_TEXT_BLOCK_ID, "text",
                     buf_text(&answer->text));
}

static void write_mentions(struct final_edit *edit, const struct stream_answer *answer,
                           const Raftogram__V1__Mentioned *referred)
{
    if ((answer->flags & PIECE_IS_MARKDOWN) == 0) {
        struct attention_mentions mentions = {0};
        attention_add_post_mentions(buf_bytes(&edit->payload), edit->may_mention_everyone,
                                    &mentions);
        edit->mentions = mentions.list;
        return;
    }
    const bool is_everyone = referred->is_everyone && edit->may_mention_everyone;
    mention_list_add(&edit->mentions,
                     &(struct mention_entry){.is_decided = true,
                                             .is_everyone = is_everyone,
                                             .is_here = is_everyone && referred->is_here,
                                             .count = referred->n_user_ids});
    for (size_t i = 0; i < referred->n_user_ids; i++) {
        account_list_add(&edit->mentions, bytes_of_text(referred->user_ids[i]));
    }
}

static void write_payload(struct final_edit *edit, const struct stream_answer *answer,
                          struct bytes derived)
{
    if ((answer->flags & PIECE_IS_MARKDOWN) == 0) {
        buf_append(&edit->payload, answer->text.data, answer->text.size);
        buf_append_text(&edit->payload, answer->text.size > 0 && derived.size > 0 ? "\n" : "");
    }
    buf_append(&edit->payload, derived.data, derived.size);
    layout_shorten(&edit->payload, edit->payload_bytes_max);
}

/* `stored` is empty if there is no layout. */
static void write_extras(struct final_edit *edit, const struct slack_content *content,
                         struct buf *stored)
{
    struct message_extras extras = {.stream_part = STREAM_PART_END,
                                    .layout = stored->size > 0 ? buf_text(stored) : NULL,
                                    .button_count = content->button_count};
    for (size_t i = 0; i < content->button_count; i++) {
        const Raftogram__V1__Button *button = content->button_list[i];
        extras.buttons[i] = (struct message_button){button->action_id, button->label, button->value,
                                                    (uint8_t)button->style};
    }
    message_extras_encode(&extras, &edit->extras);
}

/* Completes `layout`, which has a list of blocks, and writes the EDIT. */
static int compose(struct final_edit *edit, struct stream_answer *answer, json_t *layout,
                   bool is_plain)
{
    json_t *blocks = json_object_get(layout, "blocks");
    json_t *plan = is_plain ? NULL : stream_answer_make_plan(answer);
    const bool is_markdown = (answer->flags & PIECE_IS_MARKDOWN) != 0;
    SCOPED(slack_content) content = {.has_layout = true};
    SCOPED(buf) stored = {};
    int failed = is_markdown ? json_array_insert_new(blocks, 0, make_text_block(answer)) : 0;
    const char *refusal = slack_content_read(&content, layout);
    if (!is_markdown && (plan != NULL || layout_is_drawn(layout))) {
        failed |= json_array_insert_new(blocks, 0, make_text_block(answer));
    }
    failed |= plan != NULL ? json_array_insert_new(blocks, 0, plan) : 0;
    if (failed != 0 || content.lacks_memory) {
        return ERR_NOMEM;
    }
    if (refusal != NULL && strcmp(refusal, "no_text") != 0) {
        edit->error = "layout: a block or a button is not valid";
        return ERR_INVALID;
    }
    if (!is_plain && (layout_is_drawn(layout) || json_object_size(layout) > 1)) {
        const int rc = layout_encode(layout, &stored, &edit->error);
        if (rc != 0) {
            return rc == ERR_FULL ? ERR_INVALID : rc;
        }
    }
    write_payload(edit, answer, buf_bytes(&content.text));
    write_mentions(edit, answer, &content.mentioned);
    write_extras(edit, &content, &stored);
    return 0;
}

static int compose_rich(struct final_edit *edit, struct stream_answer *answer, const json_t *given)
{
    json_t *further = json_object_get(given, "blocks");
    json_auto_t *layout = json_pack(
        "{so,sO*}", "blocks", answer->blocks != NULL ? json_copy(answer->blocks) : json_array(),
        "metadata", json_object_get(given, "metadata"));
    if (layout == NULL) {
        return ERR_NOMEM;
    }
    if (further != NULL && json_array_extend(json_object_get(layout, "blocks"), further) != 0) {
        edit->error = "layout: blocks must be a list";
        return ERR_INVALID;
    }
    return compose(edit, answer, layout, false);
}

int final_edit_make(struct final_edit *edit, struct stream_answer *answer,
                    struct stream_change *change)
{
    json_auto_t *given = NULL;
    edit->error = "layout must be a JSON object";
    int rc = blocks_parse(edit->layout, &given);
    rc = rc == 0 ? compose_rich(edit, answer, given) : rc;
    if (rc == ERR_INVALID && given != NULL && json_object_size(given) == 0) {
        json_auto_t *layout = json_pack("{s[]}", "blocks");
        rc = compose(edit, answer, layout, true);
    }
    change->piece.text = buf_bytes(&edit->payload);
    change->mentions = buf_bytes(&edit->mentions);
    change->extras = buf_bytes(&edit->extras);
    const bool has_failed = buf_failed(&answer->text) || buf_failed(&edit->payload) ||
                            buf_failed(&edit->mentions) || buf_failed(&edit->extras);
    return has_failed ? ERR_NOMEM : rc;
}

void final_edit_finish(struct final_edit *edit)
{
    buf_finish(&edit->payload);
    buf_finish(&edit->mentions);
    buf_finish(&edit->extras);
}
