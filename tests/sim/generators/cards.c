/* Sends and edits messages with link previews, and turns previews on and off. A stored card is the
 * given one or, for a reference, an earlier one. No card is new while previews are off. */
#include "chat/link_previews/cards.h"
#include "chat/link_previews/setting.h"
#include "generators/generator.h"
#include "store/message_extras.h"

static const char *const urls[] = {"https://a.example", "https://b.example"};

struct model {
    uint64_t last_messages[TEAM_CHANNELS][TEAM_PEOPLE];
    size_t card_count;
};

static bool generate(void *context, struct team_draft *draft)
{
    struct model *model = context;
    struct sim *sim = draft->sim;
    struct command *command = &draft->command;
    if (sim_one_in(sim, 4)) {
        link_previews_encode_command(!sim_one_in(sim, 3), &draft->value);
        return command_decode(buf_bytes(&draft->value), command) == 0;
    }
    if (draft->person == TEAM_NONE || draft->channel == TEAM_NONE) {
        return false;
    }
    command->kind = COMMAND_SEND_MESSAGE;
    command->target_sequence =
        sim_one_in(sim, 2) ? model->last_messages[draft->channel][draft->person] : 0;
    command->message_kind = command->target_sequence != 0 ? MESSAGE_EDIT : MESSAGE_PLAIN;
    for (size_t i = sim_below(sim, 2); i < sizeof(urls) / sizeof(urls[0]); i++) {
        const size_t number = model->card_count++;
        link_cards_add(&draft->value,
                       &(struct link_card){urls[i],
                                           "title",
                                           "",
                                           "",
                                           {&number, sizeof(number)},
                                           command->target_sequence != 0 && !sim_one_in(sim, 3)});
        buf_printf(&draft->payload, "%s ", urls[i]);
    }
    command->payload = buf_bytes(&draft->payload);
    command->link_previews = buf_bytes(&draft->value);
    return true;
}

static void check_stored(void *context, const struct message *message)
{
    const struct team_entry *entry = context;
    const struct bytes stored = message_extras_link_previews(message_extras(message));
    bool is_on = false;
    CHECK(chat_has_link_previews(entry->reference, &is_on) == 0);
    bool is_right = link_cards_are_valid(stored, false);
    struct bytes given = entry->command.link_previews;
    for (struct link_card card, found; link_cards_next(&given, &card);) {
        is_right &= card.is_reference || (is_on && link_cards_find(stored, card.url, &found) &&
                                          link_card_equals(&card, &found));
    }
    if (!is_right && !message->is_deleted) {
        sim_violation(entry->sim, "entry %llu has stored the wrong link previews",
                      (unsigned long long)entry->index);
    }
}

static void follow(void *context, const struct team_entry *entry)
{
    struct model *model = context;
    if (entry->command.link_previews.size == 0 || entry->result.outcome != COMMAND_OK ||
        entry->result.deduplicated) {
        return;
    }
    if (entry->command.message_kind == MESSAGE_PLAIN) {
        model->last_messages[entry->channel][entry->author] = entry->result.sequence;
    }
    struct team_entry copy = *entry;
    team_walk_messages(entry->reference, &entry->after->channels[entry->channel],
                       entry->result.sequence - 1, check_stored, &copy);
}

const struct generator cards_generator = {
    .weight = 6,
    .seed_min = 18000000000,
    .model_bytes = sizeof(struct model),
    .knows_trash = true,
    .knows_policy = true,
    .knows_bots = true,
    .generate = generate,
    .follow = follow,
};
