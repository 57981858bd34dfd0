/* Streams answers, and gives their threads titles. An answer must have each accepted piece once and
 * in order, while it grows and in its final EDIT, and the leader must end every silent one. */
#include "chat/assistants/assistant.h"
#include "chat/streams/stream_queries.h"
#include "generators/generator.h"

#include <string.h>

struct answer {
    raft_index life;
    uint64_t sequence;
    int bot;
    bool is_open;
    char text[32]; /* each piece is another letter, which is also its id */
};

struct model {
    size_t count;
    struct answer answers[TEAM_COMMANDS_MAX];
};

static int channel_of(const struct team_state *state, const struct answer *answer)
{
    for (int i = 0; i < TEAM_CHANNELS; i++) {
        if (team_life(&state->channels[i]) == answer->life) {
            return i;
        }
    }
    return TEAM_NONE;
}

static void generate_change(struct team_draft *draft, const struct answer *answer, int channel)
{
    const char id[STREAM_ID_BYTES] = {(char)('a' + sim_below(draft->sim, 8))};
    struct stream_change change = {.channel_id = team_channel_id(channel),
                                   .claims = channel < TEAM_PUBLIC_CHANNELS ? 0 : REACH_PRIVATE,
                                   .sequence = answer->sequence,
                                   .client_id = {id, sizeof(id)},
                                   .size_bytes = STREAM_BYTES_MAX,
                                   .piece.text = {id, 1},
                                   .bot_id = team_bot_id(answer->bot),
                                   .mentions = {"\1", 1},
                                   .extras = {"s\2", 2}};
    if (sim_one_in(draft->sim, 5)) {
        change.operation = STREAM_STOP;
        change.client_id.size = 0;
        change.piece.text = bytes_of_text(answer->text);
        change.size_bytes = 1 + 2 * change.piece.text.size;
    }
    const bool is_title = sim_one_in(draft->sim, 5);
    if (is_title) {
        assistant_change_encode(
            &(struct assistant_change){ASSISTANT_TITLE, change.bot_id, change.channel_id,
                                       change.claims, change.sequence, .thread.title = {id, 1}},
            &draft->value);
    } else {
        stream_change_encode(&change, &draft->value);
    }
    draft->command = (struct command){.kind = is_title ? COMMAND_ASSISTANT : COMMAND_STREAM,
                                      .value = buf_bytes(&draft->value)};
    account_subject_key(change.bot_id, draft->command.guard.subject);
}

static bool generate(void *context, struct team_draft *draft)
{
    const struct model *model = context;
    const struct answer *last = &model->answers[model->count > 0 ? model->count - 1 : 0];
    const int bot = (int)sim_below(draft->sim, TEAM_BOTS);
    if (last->is_open && channel_of(draft->state, last) != TEAM_NONE) {
        generate_change(draft, last, channel_of(draft->state, last));
        return true;
    }
    draft->command.kind = COMMAND_SEND_MESSAGE;
    draft->command.extras = (struct bytes){"s\1", 2};
    draft->command.has_rich_extras = true;
    draft->command.author_id = team_bot_id(bot);
    account_subject_key(team_bot_id(bot), draft->command.guard.subject);
    return draft->state->has_bot[bot] && draft->channel != TEAM_NONE;
}

/* Returns false if it has ended. */
static bool check_log(struct sim *sim, struct chat *chat, const struct answer *answer)
{
    struct stream stream;
    if (!team_is_found(
            CHAT_FIND(chat, NULL, &stream, stream_record, answer->life, answer->sequence))) {
        return false;
    }
    struct buf log = {0};
    struct buf text = {0};
    struct stream_piece piece;
    CHECK(chat_read_stream_log(chat, answer->life, answer->sequence, 0, stream.size_bytes, &log) ==
          0);
    for (struct bytes rest = buf_bytes(&log); stream_log_next(&rest, &piece);) {
        buf_append(&text, piece.text.data, piece.text.size);
    }
    if (strcmp(buf_text(&text), answer->text) != 0) {
        sim_violation(sim, "a stream has \"%s\" for \"%s\"", buf_text(&text), answer->text);
    }
    buf_finish(&text);
    buf_finish(&log);
    return true;
}

static void follow_answer(struct answer *answer, const struct team_entry *entry)
{
    struct stream_change change = {0};
    const int channel = channel_of(entry->after, answer);
    const bool is_meant =
        entry->command.kind == COMMAND_STREAM && entry->result.outcome == COMMAND_OK &&
        stream_change_decode(entry->command.value, &change) == 0 &&
        change.sequence == answer->sequence && channel != TEAM_NONE &&
        answer->sequence >= entry->before->channels[channel].first_sequence &&
        (change.life == answer->life || team_find_channel(change.channel_id) == channel);
    if (is_meant && change.operation == STREAM_APPEND &&
        strchr(answer->text, *(const char *)change.piece.text.data) == NULL) {
        answer->text[strlen(answer->text)] = *(const char *)change.piece.text.data;
    }
    answer->is_open = check_log(entry->sim, entry->reference, answer);
    if (is_meant && !answer->is_open &&
        !bytes_equal(change.piece.text, bytes_of_text(answer->text))) {
        sim_violation(entry->sim, "entry %llu has ended a stream with the wrong text",
                      (unsigned long long)entry->index);
    }
}

static void follow(void *context, const struct team_entry *entry)
{
    struct model *model = context;
    if (entry->result.outcome == COMMAND_OK && model->count < TEAM_COMMANDS_MAX &&
        stream_part_of(entry->command.extras) == STREAM_PART_START) {
        model->answers[model->count++] = (struct answer){
            team_life(&entry->after->channels[entry->channel]), entry->result.sequence,
            team_find_bot(entry->command.author_id), .is_open = true};
    }
    for (size_t i = 0; i < model->count; i++) {
        if (model->answers[i].is_open) {
            follow_answer(&model->answers[i], entry);
        }
    }
}

static void compare(const void *context, const struct team_replica *replica)
{
    const struct model *model = context;
    for (size_t i = 0; replica->node != NULL && i < model->count; i++) {
        if (check_log(replica->sim, replica->chat, &model->answers[i]) !=
            model->answers[i].is_open) {
            sim_violation(replica->sim, "%s has the wrong streams", replica->name);
        }
    }
}

static const char *find_open(const void *context, const struct team_state *state)
{
    const struct model *model = context;
    (void)state;
    for (size_t i = 0; i < model->count; i++) {
        if (model->answers[i].is_open) {
            return "a silent stream has not ended";
        }
    }
    return NULL;
}

const struct generator streams_generator = {
    .weight = 8,
    .model_bytes = sizeof(struct model),
    .knows_bots = true,
    .generate = generate,
    .follow = follow,
    .compare = compare,
    .find_open = find_open,
};
