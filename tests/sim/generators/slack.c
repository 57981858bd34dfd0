/* Takes the bots' leases, advances their positions, and uses tickets. Only the holder of a lease
 * may move a position, and never back. The first secret stays, and a response URL works five times.
 */
#include "chat/slack/slack.h"
#include "chat/records/record_queries.h"
#include "chat/slack/ticket.h"
#include "generators/generator.h"

/* A channel keeps its life when it is made private. */
struct life {
    raft_index life;
    uint64_t positions[TEAM_BOTS];
    unsigned uses;
};

struct model {
    uint64_t holders[TEAM_BOTS];
    uint8_t secret; /* its first byte; 0: none */
    size_t life_count;
    struct life lives[TEAM_COMMANDS_MAX];
};

static bool is_there(const struct team_state *state, raft_index life)
{
    for (int i = 0; i < TEAM_CHANNELS; i++) {
        if (team_life(&state->channels[i]) == life) {
            return true;
        }
    }
    return false;
}

static struct life *life_of(struct model *model, raft_index life)
{
    size_t at = 0;
    while (at < model->life_count && model->lives[at].life != life) {
        at++;
    }
    model->life_count += at == model->life_count;
    model->lives[at].life = life;
    return &model->lives[at];
}

/* The uses all go to one interaction, and come twice as often, so that some are too many. */
static bool generate_ticket(struct team_draft *draft)
{
    const uint8_t secret[TICKET_SECRET_BYTES] = {(uint8_t)(1 + sim_below(draft->sim, 200))};
    const struct ticket_change change =
        sim_one_in(draft->sim, 3)
            ? (struct ticket_change){.secret = {secret, sizeof(secret)}}
            : (struct ticket_change){.channel_id = team_channel_id(TEAM_PUBLIC_CHANNELS),
                                     .sequence = 1};
    ticket_command_encode(&change, &draft->value);
    CHECK(command_decode(buf_bytes(&draft->value), &draft->command) == 0);
    return true;
}

/* Once a bot has connected, deleting a message again leaves a record for `forget_reactions`. */
static bool generate_deletion(struct team_draft *draft)
{
    const struct channel_info *channel = &draft->state->channels[draft->channel];
    draft->command.kind = COMMAND_SEND_MESSAGE;
    draft->command.message_kind = MESSAGE_DELETE;
    draft->command.is_moderator = true;
    draft->command.target_sequence = channel->first_sequence;
    return channel->first_sequence != 0 && channel->first_sequence <= channel->last_sequence;
}

static bool generate(void *context, struct team_draft *draft)
{
    const struct model *model = context;
    const int bot = (int)sim_below(draft->sim, TEAM_BOTS);
    if (!draft->state->has_bot[bot] || sim_one_in(draft->sim, 3)) {
        return generate_ticket(draft);
    }
    if (model->holders[bot] != 0 && draft->person != TEAM_NONE && draft->channel != TEAM_NONE &&
        sim_one_in(draft->sim, 2)) {
        return generate_deletion(draft);
    }
    struct slack_item item = {.bot_id = team_bot_id(bot), .holder = model->holders[bot]};
    if (item.holder == 0 || draft->channel == TEAM_NONE || sim_one_in(draft->sim, 4)) {
        item.operation = SLACK_ACQUIRE;
        item.previous = item.holder;
        item.holder = 1 + sim_below(draft->sim, 1000);
        item.node_id = bytes_of_text("node");
    } else {
        const struct channel_info *channel = &draft->state->channels[draft->channel];
        item.operation = SLACK_ADVANCE;
        item.holder += sim_one_in(draft->sim, 8);
        item.stored_id = bytes_of_text(channel->id);
        item.life = team_life(channel);
        item.lane = SLACK_LANE_MESSAGES;
        item.sequence = team_recent_sequence(draft);
    }
    slack_items_add(&draft->value, &item);
    draft->command = (struct command){.kind = COMMAND_SLACK, .value = buf_bytes(&draft->value)};
    return true;
}

static void follow_item(struct model *model, const struct team_entry *entry)
{
    struct bytes list = entry->command.value;
    struct slack_item item;
    CHECK(slack_items_next(&list, &item));
    const int bot = team_find_bot(item.bot_id);
    team_expect(entry, COMMAND_OK);
    if (item.operation == SLACK_ACQUIRE && item.previous == model->holders[bot]) {
        model->holders[bot] = item.holder;
    } else if (item.operation == SLACK_ADVANCE && item.holder == model->holders[bot] &&
               is_there(entry->before, item.life)) {
        uint64_t *position = &life_of(model, item.life)->positions[bot];
        *position = item.sequence > *position ? item.sequence : *position;
    }
}

static void follow_ticket(struct model *model, const struct team_entry *entry)
{
    struct ticket_change change;
    CHECK(ticket_change_decode(entry->command.value, &change));
    const struct channel_info *channel = &entry->before->channels[TEAM_PUBLIC_CHANNELS];
    if (change.secret.size > 0) {
        team_expect(entry, COMMAND_OK);
        model->secret = model->secret != 0 ? model->secret : *(const uint8_t *)change.secret.data;
    } else if (channel->number == 0) {
        team_expect(entry, COMMAND_CHANNEL_NOT_FOUND);
    } else {
        const unsigned uses = life_of(model, team_life(channel))->uses++;
        team_expect(entry, uses < TICKET_USES_MAX ? COMMAND_OK : COMMAND_SLACK_TICKET_USED);
    }
}

static void follow(void *context, const struct team_entry *entry)
{
    if (entry->command.kind == COMMAND_SLACK) {
        follow_item(context, entry);
    } else if (entry->command.kind == COMMAND_TICKET) {
        follow_ticket(context, entry);
    }
}

static void compare(const void *context, const struct team_replica *replica)
{
    const struct model *model = context;
    struct buf secret = {0};
    CHECK(chat_read_record(replica->chat, RECORD_KEY(ticket_secret_record), &secret) == 0);
    bool is_right = (secret.size > 0 ? secret.data[0] : 0) == model->secret;
    buf_finish(&secret);
    for (int bot = 0; bot < TEAM_BOTS; bot++) {
        const struct reader_key key = reader_key_of(team_bot_id(bot));
        struct slack_lease lease;
        CHECK(CHAT_READ(replica->chat, NULL, &lease, slack_lease_record, &key) == 0);
        is_right &= lease.holder == model->holders[bot];
        for (size_t i = 0; i < model->life_count; i++) {
            const struct life *life = &model->lives[i];
            struct slack_position position;
            CHECK(CHAT_READ(replica->chat, NULL, &position, slack_position_record, life->life, &key,
                            SLACK_LANE_MESSAGES) == 0);
            is_right &=
                position.sequence == life->positions[bot] || !is_there(replica->state, life->life);
        }
    }
    if (!is_right) {
        sim_violation(replica->sim, "%s has a wrong secret, lease or position", replica->name);
    }
}

const struct generator slack_generator = {
    .weight = 8,
    .model_bytes = sizeof(struct model),
    .generate = generate,
    .follow = follow,
    .compare = compare,
};
