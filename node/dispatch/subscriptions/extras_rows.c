/* Buttons, subjects, interactions, link previews and metadata as protobuf-c messages. */
#include "dispatch/subscriptions/extras_rows.h"

#include "base/unconst.h"
#include "chat/apps/extras.h"
#include "chat/link_previews/cards.h"
#include "chat/metadata/metadata_map.h"

struct preview_rows {
    Raftogram__V1__LinkPreview rows[LINK_CARDS_MAX];
    Raftogram__V1__LinkPreview *links[LINK_CARDS_MAX];
};

static size_t previews_size(const struct message_extras *extras)
{
    return extras->link_previews.size > 0 ? sizeof(struct preview_rows) : 0;
}

size_t extras_rows_size(const struct message_extras *extras)
{
    const size_t button_bytes = sizeof(Raftogram__V1__Button) + sizeof(Raftogram__V1__Button *);
    return extras->has_interaction ? sizeof(Raftogram__V1__Interaction)
                                   : extras->button_count * button_bytes + previews_size(extras) +
                                         metadata_map_size(extras->metadata);
}

static void fill_rich_parts(const struct message_extras *extras, Raftogram__V1__StoredMessage *row)
{
    if (extras->thread_sequence != 0) {
        row->subject_thread_case =
            RAFTOGRAM__V1__STORED_MESSAGE__SUBJECT_THREAD_ABOUT_THREAD_SEQUENCE;
        row->about_thread_sequence = extras->thread_sequence;
    }
    if (extras->stream_part == STREAM_PART_START) {
        row->streaming_case = RAFTOGRAM__V1__STORED_MESSAGE__STREAMING_IS_STREAMING;
        row->is_streaming = true;
    } else if (extras->stream_part == STREAM_PART_END) {
        row->streaming_case = RAFTOGRAM__V1__STORED_MESSAGE__STREAMING_IS_STREAM_END;
        row->is_stream_end = true;
    }
    if (extras->layout != NULL) {
        row->form_case = RAFTOGRAM__V1__STORED_MESSAGE__FORM_LAYOUT;
        row->layout = unconst(extras->layout);
    }
}

static void fill_previews(struct bytes list, struct preview_rows *space,
                          Raftogram__V1__StoredMessage *row)
{
    struct link_card card;
    for (size_t i = 0; i < LINK_CARDS_MAX && link_cards_next(&list, &card); i++) {
        Raftogram__V1__LinkPreview *preview = space->links[i] = &space->rows[i];
        raftogram__v1__link_preview__init(preview);
        preview->url = unconst(card.url);
        preview->title = unconst(card.title);
        preview->description = unconst(card.description);
        preview->site_name = unconst(card.site_name);
        preview->image = (ProtobufCBinaryData){card.image.size, unconst(card.image.data)};
        row->link_previews = space->links;
        row->n_link_previews = i + 1;
    }
}

void extras_rows_fill(const struct message_extras *extras, void *space,
                      Raftogram__V1__StoredMessage *row)
{
    if (extras->has_interaction) {
        Raftogram__V1__Interaction *interaction = space;
        raftogram__v1__interaction__init(interaction);
        interaction->command = unconst(extras->interaction.command);
        interaction->text = unconst(extras->interaction.text);
        interaction->action_id = unconst(extras->interaction.action_id);
        interaction->value = unconst(extras->interaction.value);
        interaction->channel_id = unconst(extras->interaction.channel_id);
        interaction->sequence = extras->interaction.sequence;
        if (extras->thread_sequence != 0) {
            interaction->thread_case = RAFTOGRAM__V1__INTERACTION__THREAD_THREAD_SEQUENCE;
            interaction->thread_sequence = extras->thread_sequence;
        }
        if (extras->interaction.type != NULL) {
            interaction->kind_case = RAFTOGRAM__V1__INTERACTION__KIND_TYPE;
            interaction->type = unconst(extras->interaction.type);
            interaction->content_case = RAFTOGRAM__V1__INTERACTION__CONTENT_DETAILS;
            interaction->details = unconst(extras->interaction.details);
        }
        row->cause_case = RAFTOGRAM__V1__STORED_MESSAGE__CAUSE_INTERACTION;
        row->interaction = interaction;
        return;
    }
    if (extras->about_channel_id != NULL) {
        row->subject_case = RAFTOGRAM__V1__STORED_MESSAGE__SUBJECT_ABOUT_CHANNEL_ID;
        row->about_channel_id = unconst(extras->about_channel_id);
    }
    fill_rich_parts(extras, row);
    Raftogram__V1__Button *buttons = space;
    row->n_buttons = extras->button_count;
    void *pointers = buttons + extras->button_count;
    row->buttons = pointers;
    for (size_t i = 0; i < extras->button_count; i++) {
        Raftogram__V1__Button *button = row->buttons[i] = &buttons[i];
        raftogram__v1__button__init(button);
        button->action_id = unconst(extras->buttons[i].action_id);
        button->label = unconst(extras->buttons[i].label);
        button->value = unconst(extras->buttons[i].value);
        button->style = (Raftogram__V1__Button__Style)extras->buttons[i].style;
    }
    void *rest = (void *)(row->buttons + extras->button_count);
    fill_previews(extras->link_previews, rest, row);
    metadata_map_fill(extras->metadata, (char *)rest + previews_size(extras), &row->base);
}

void extras_rows_omit_images(Raftogram__V1__StoredMessage *row)
{
    for (size_t i = 0; i < row->n_link_previews; i++) {
        Raftogram__V1__LinkPreview *preview = row->link_previews[i];
        if (preview->image.len > 0) {
            preview->image.len = 0;
            preview->omission_case = RAFTOGRAM__V1__LINK_PREVIEW__OMISSION_HAS_IMAGE;
            preview->has_image = true;
        }
    }
}

void extras_rows_take_edit(Raftogram__V1__StoredMessage *row,
                           const Raftogram__V1__StoredMessage *edit)
{
    row->decision_case = edit->decision_case;
    row->mentioned = edit->mentioned;
    row->n_buttons = edit->n_buttons;
    row->buttons = edit->buttons;
    row->form_case = edit->form_case;
    row->layout = edit->layout;
    row->n_link_previews = edit->n_link_previews;
    row->link_previews = edit->link_previews;
    row->n_metadata = edit->n_metadata;
    row->metadata = edit->metadata;
    row->streaming_case = RAFTOGRAM__V1__STORED_MESSAGE__STREAMING__NOT_SET;
}
