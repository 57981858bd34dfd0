/* Makes the bots apps, runs their commands, and sends and presses their buttons. A name must have
 * one bot. An interaction must be stored once, for that bot, and a press must bring the value of
 * the latest edit. A private answer needs an interaction in its channel. */
#include "chat/apps/app.h"
#include "chat/apps/interaction.h"
#include "generators/accounts.h"
#include "store/message_extras.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NAMES 3

static const char *const names[NAMES] = {"deploy", "lunch", "poll"};

struct model {
    bool is_app[TEAM_BOTS];
    unsigned names[TEAM_BOTS]; /* a bit for each */
    struct direct {
        char id[PRIVATE_ID_BYTES + 1]; /* empty: they have had no interaction */
        unsigned channels;             /* a bit for each in which they have had one */
    } directs[TEAM_PEOPLE][TEAM_BOTS];
    /* The latest message with a button. */
    int channel;
    uint64_t sequence; /* 0: none */
    int bot;
    size_t interaction_count;
    uint64_t stored[TEAM_COMMANDS_MAX][TEAM_BOTS]; /* the sequences, by client id */
};

static int holder_of(const struct model *model, struct bytes name)
{
    for (int bot = 0; bot < TEAM_BOTS; bot++) {
        for (size_t i = 0; i < NAMES; i++) {
            if ((model->names[bot] >> i & 1) != 0 && bytes_equal(name, bytes_of_text(names[i]))) {
                return bot;
            }
        }
    }
    return TEAM_NONE;
}

static uint8_t reach_of(int channel)
{
    return channel < TEAM_PUBLIC_CHANNELS ? 0 : REACH_PRIVATE;
}

/* ---- commands ---- */

static bool generate_change(struct team_draft *draft, int bot)
{
    for (size_t i = 0; i < NAMES; i++) {
        if (sim_one_in(draft->sim, 2)) {
            account_list_add(&draft->payload, bytes_of_text(names[i]));
            buf_append(&draft->payload, "hint\0", sizeof("hint\0"));
        }
    }
    app_change_encode(&(struct app_change){team_bot_id(bot), !sim_one_in(draft->sim, 4),
                                           buf_bytes(&draft->payload)},
                      &draft->value);
    draft->command = (struct command){.kind = COMMAND_APPS, .value = buf_bytes(&draft->value)};
    return true;
}

static bool generate_interaction(struct model *model, struct team_draft *draft)
{
    const bool is_press = model->sequence != 0 && sim_one_in(draft->sim, 2);
    const int channel = is_press ? model->channel : draft->channel;
    char id[PRIVATE_ID_BYTES + 1];
    (void)snprintf(id, sizeof(id), "pvaa%030zu", model->interaction_count);
    buf_printf(&draft->payload, "%zu", model->interaction_count++);
    const bool is_element = is_press && model->interaction_count % 3 == 0;
    const struct interaction interaction = {
        .type = is_element ? INTERACTION_ELEMENT : INTERACTION_PLAIN,
        .user_id = team_person_id(draft->person),
        .channel_id = team_channel_id(channel),
        .reach = reach_of(channel),
        .command = bytes_of_text(is_press ? "" : names[sim_below(draft->sim, NAMES)]),
        .sequence = is_press ? model->sequence : 0,
        .action_id = bytes_of_text(is_press ? "go" : ""),
        .client_message_id = buf_bytes(&draft->payload),
        .new_id = bytes_of_text(id),
    };
    (is_element ? app_event_encode : interaction_encode)(&interaction, &draft->value);
    draft->command = (struct command){.kind = is_element ? COMMAND_APP_EVENT : COMMAND_INTERACTION,
                                      .value = buf_bytes(&draft->value),
                                      .guard = draft->command.guard};
    return true;
}

/* A message with a button, an edit of the latest one, or a private answer. */
static bool generate_message(const struct model *model, struct team_draft *draft, int bot)
{
    struct command *command = &draft->command;
    const struct direct *direct = &model->directs[draft->person][bot];
    const char value[] = {(char)('a' + sim_below(draft->sim, 26)), '\0'};
    struct message_extras extras = {.button_count = 1, .buttons = {{"go", "Go", value, 0}}};
    if (direct->id[0] != '\0' && !sim_one_in(draft->sim, 3)) {
        extras.about_channel_id = command->channel_id.data;
        command->channel_id = bytes_of_text(direct->id);
        command->reach = REACH_PRIVATE;
    } else if (model->sequence != 0 && sim_one_in(draft->sim, 2)) {
        bot = model->bot;
        extras.button_count = !sim_one_in(draft->sim, 4);
        command->channel_id = team_channel_id(model->channel);
        command->reach = reach_of(model->channel);
        command->message_kind = MESSAGE_EDIT;
        command->target_sequence = model->sequence;
    }
    command->has_rich_extras = extras.button_count > 0 && value[0] % 2 == 0;
    extras.layout = command->has_rich_extras ? "{}" : NULL;
    message_extras_encode(&extras, &draft->value);
    command->kind = COMMAND_SEND_MESSAGE;
    command->payload = bytes_of_text("text");
    command->extras = buf_bytes(&draft->value);
    command->author_id = team_bot_id(bot);
    account_subject_key(command->author_id, command->guard.subject);
    return true;
}

static bool generate(void *context, struct team_draft *draft)
{
    struct model *model = context;
    const int bot = (int)sim_below(draft->sim, TEAM_BOTS);
    if (!draft->state->has_bot[bot]) {
        return team_draft_account(draft, &(struct account_change){.operation = ACCOUNT_CREATE_BOT,
                                                                  .user_id = team_bot_id(bot)});
    }
    if (!model->is_app[bot] || sim_one_in(draft->sim, 8)) {
        return generate_change(draft, bot);
    }
    if (draft->person == TEAM_NONE || draft->channel == TEAM_NONE) {
        return false;
    }
    return sim_one_in(draft->sim, 2) ? generate_interaction(model, draft)
                                     : generate_message(model, draft, bot);
}

/* ---- the model ---- */

static void follow_change(struct model *model, const struct team_entry *entry)
{
    struct app_change change;
    CHECK(app_change_decode(entry->command.value, &change) == 0);
    const int bot = team_find_bot(change.bot_id);
    unsigned wanted = 0;
    bool is_taken = false;
    for (size_t i = 0; i < NAMES; i++) {
        const struct bytes name = bytes_of_text(names[i]);
        if (account_list_has(change.commands, name)) {
            wanted |= 1u << i;
            is_taken |= holder_of(model, name) != TEAM_NONE && holder_of(model, name) != bot;
        }
    }
    team_expect(entry, !model->is_app[bot] && change.is_by_admin == 0 ? COMMAND_NOT_AN_APP
                       : is_taken                                     ? COMMAND_COMMAND_TAKEN
                                                                      : COMMAND_OK);
    if (entry->result.outcome == COMMAND_OK) {
        model->is_app[bot] = true;
        model->names[bot] = wanted;
    }
}

/* What a channel's messages say about one of them. */
struct reading {
    uint64_t sequence;
    int bot;
    int person;
    char button; /* the value of its button after the latest edit; 0: none */
    bool has_layout;
    bool has_interaction;
    char pressed; /* the value of its interaction */
};

static void read_message(void *context, const struct message *message)
{
    struct reading *reading = context;
    struct message_extras extras;
    CHECK(message_extras_decode(message_extras(message), &extras));
    if (message->sequence == reading->sequence) {
        reading->bot = team_find_bot(message_author_id(message));
        reading->person = team_find_person(message_author_id(message));
        reading->has_interaction = extras.has_interaction;
        reading->pressed = *(extras.has_interaction ? extras.interaction.value : "");
    } else if (message->kind != MESSAGE_EDIT || message->target_sequence != reading->sequence ||
               message->is_deleted) {
        return;
    }
    reading->has_layout = extras.layout != NULL;
    reading->button = *(extras.button_count > 0 ? extras.buttons[0].value : "");
}

static struct reading read_from(const struct team_entry *entry, const struct channel_info *channel,
                                uint64_t sequence)
{
    struct reading reading = {.sequence = sequence, .bot = TEAM_NONE, .person = TEAM_NONE};
    team_walk_messages(entry->reference, channel, sequence - 1, read_message, &reading);
    return reading;
}

static void follow_interaction(struct model *model, const struct team_entry *entry)
{
    struct interaction interaction;
    CHECK(interaction_of_command(&entry->command, &interaction) == 0);
    const bool is_element = interaction.type == INTERACTION_ELEMENT;
    const int person = team_find_person(interaction.user_id);
    if (interaction.type == INTERACTION_HOME_OPENED) { /* of views.c */
        if (entry->result.created) {
            memcpy(model->directs[person][team_find_bot(interaction.bot_id)].id,
                   interaction.new_id.data, PRIVATE_ID_BYTES);
        }
        return;
    }
    if (interaction.type != INTERACTION_PLAIN && !is_element) {
        return;
    }
    const int channel = team_find_channel(interaction.channel_id);
    struct reading origin = {.bot = holder_of(model, interaction.command)};
    if (interaction.sequence != 0) {
        origin = read_from(entry, &entry->after->channels[channel], interaction.sequence);
    }
    const bool is_offered = is_element ? origin.has_layout : origin.button != 0;
    const enum command_outcome outcome = entry->result.outcome;
    if ((outcome == COMMAND_COMMAND_NOT_FOUND && origin.bot != TEAM_NONE) ||
        ((outcome == COMMAND_BUTTON_NOT_FOUND || outcome == COMMAND_ELEMENT_NOT_FOUND) &&
         is_offered)) {
        team_expect(entry, COMMAND_OK);
    }
    if (outcome != COMMAND_OK) {
        return;
    }
    CHECK(origin.bot != TEAM_NONE && entry->result.channel_id.size == PRIVATE_ID_BYTES);
    char number[24] = "";
    memcpy(number, interaction.client_message_id.data, interaction.client_message_id.size);
    uint64_t *stored = &model->stored[strtoul(number, NULL, 10)][origin.bot];
    struct direct *direct = &model->directs[person][origin.bot];
    if (direct->id[0] == '\0') {
        memcpy(direct->id, interaction.new_id.data, PRIVATE_ID_BYTES);
    }
    if (!bytes_equal(entry->result.channel_id, bytes_of_text(direct->id)) ||
        *stored != (entry->result.deduplicated ? entry->result.sequence : 0)) {
        sim_violation(entry->sim, "entry %llu has put an interaction in the wrong place",
                      (unsigned long long)entry->index);
    }
    if (entry->result.deduplicated) {
        return;
    }
    *stored = entry->result.sequence;
    direct->channels |= 1u << channel;
    struct private_id id;
    struct channel_info info;
    CHECK(chat_find_kept_channel(entry->reference,
                                 conversation_mark_id(bytes_of_text(direct->id), &id), &info) == 0);
    const struct reading sent = read_from(entry, &info, *stored);
    if (sent.person != person || !sent.has_interaction ||
        (!is_element && sent.pressed != origin.button) ||
        (interaction.sequence != 0 && !is_offered)) {
        sim_violation(entry->sim, "entry %llu has stored the wrong interaction",
                      (unsigned long long)entry->index);
    }
}

static void follow_message(struct model *model, const struct team_entry *entry, int bot)
{
    struct message_extras extras;
    CHECK(message_extras_decode(entry->command.extras, &extras));
    if (entry->result.outcome != COMMAND_OK || entry->command.message_kind != MESSAGE_PLAIN) {
        return;
    }
    if (extras.about_channel_id == NULL) {
        model->channel = entry->channel;
        model->sequence = entry->result.sequence;
        model->bot = bot;
        return;
    }
    const int about = team_find_channel(bytes_of_text(extras.about_channel_id));
    for (int i = 0; i < TEAM_PEOPLE; i++) {
        const struct direct *direct = &model->directs[i][bot];
        if (bytes_equal(entry->command.channel_id, bytes_of_text(direct->id)) &&
            (direct->channels >> about & 1) == 0) {
            team_expect(entry, COMMAND_NO_INTERACTION);
        }
    }
}

static void follow(void *context, const struct team_entry *entry)
{
    const int bot = team_find_bot(entry->command.author_id);
    if (entry->command.kind == COMMAND_APPS) {
        follow_change(context, entry);
    } else if (entry->command.kind == COMMAND_INTERACTION ||
               entry->command.kind == COMMAND_APP_EVENT) {
        follow_interaction(context, entry);
    } else if (entry->command.kind == COMMAND_SEND_MESSAGE && bot != TEAM_NONE) {
        follow_message(context, entry, bot);
    }
}

static void compare(const void *context, const struct team_replica *replica)
{
    const struct model *model = context;
    bool is_right = true;
    for (int i = 0; i < TEAM_BOTS; i++) {
        is_right &= team_is_found(chat_find_app(replica->chat, team_bot_id(i))) == model->is_app[i];
    }
    for (size_t i = 0; i < NAMES; i++) {
        struct buf holder = {0};
        (void)team_is_found(chat_find_command(replica->chat, bytes_of_text(names[i]), &holder));
        is_right &= team_find_bot(buf_bytes(&holder)) == holder_of(model, bytes_of_text(names[i]));
        buf_finish(&holder);
    }
    if (!is_right) {
        sim_violation(replica->sim, "%s has the wrong apps or commands", replica->name);
    }
}

const struct generator apps_generator = {
    .weight = 10,
    .model_bytes = sizeof(struct model),
    .knows_bots = true,
    .generate = generate,
    .follow = follow,
    .compare = compare,
};
