/* Commands, buttons, interactions, views and the state of Slack's API, applied by two replicas. One
 * of them forgets its caches after each entry.
 *
 * An entry takes 3 bytes, which choose from small sets so that entries meet. A raw one is followed
 * by its value. */
#include "chat/accounts/account_command.h"
#include "chat/app_features/features.h"
#include "chat/apps/app.h"
#include "chat/apps/interaction.h"
#include "chat/people/erasure.h"
#include "chat/slack/slack.h"
#include "chat/slack/ticket.h"
#include "chat/views/view.h"
#include "input.h"
#include "replicas.h"
#include "store/message_extras.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum step { CHANNEL, ACCOUNT, SET, INTERACT, SEND, SLACK, TICKET, RAW, STEPS };

static const char *const ids[] = {"ship", "poll", "ann", "bob"};
static const char *const names[] = {"deploy", "vote"};
static const char *const channels[] = {"room", "pv00000000000000000000000000000001",
                                       "pv00000000000000000000000000000002", "hall"};

/* One entry's choices. */
struct draw {
    struct bytes id;
    struct bytes channel_id;
    uint8_t reach;
    uint8_t how;
    uint8_t more;
    struct buf *value;
};

static struct command change_account(const struct draw *draw)
{
    if (draw->how % 4 == 3) {
        erasure_change_encode(&(struct erasure_change){.operation = ERASURE_BEGIN,
                                                       .user_id = draw->id,
                                                       .has_messages = draw->more % 2},
                              draw->value);
        return (struct command){.kind = COMMAND_ERASURE, .value = buf_bytes(draw->value)};
    }
    const struct account_change change = {
        .operation = draw->how % 4 == 0 ? ACCOUNT_CREATE_BOT : ACCOUNT_SET_DISABLED,
        .options = draw->how % 4 == 1 ? ACCOUNT_WITH_DISABLED : 0,
        .user_id = draw->id,
    };
    account_change_encode(&change, draw->value);
    return (struct command){.kind = COMMAND_ACCOUNT, .payload = buf_bytes(draw->value)};
}

static struct command set_commands(const struct draw *draw)
{
    struct buf list = {0};
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        if ((draw->more >> i & 1) != 0) {
            account_list_add(&list, bytes_of_text(names[i]));
            buf_append_u16(&list, 0);
        }
    }
    app_change_encode(&(struct app_change){draw->id, draw->how % 2, buf_bytes(&list)}, draw->value);
    buf_finish(&list);
    return (struct command){.kind = COMMAND_APPS, .value = buf_bytes(draw->value)};
}

static struct command interact(const struct draw *draw)
{
    const uint64_t sequence = draw->how % 8;
    const struct interaction interaction = {
        .user_id = draw->id,
        .channel_id = draw->channel_id,
        .reach = draw->reach,
        .command = bytes_of_text(sequence == 0 ? PICK(names, draw->how / 8) : ""),
        .sequence = sequence,
        .action_id = bytes_of_text(sequence == 0 ? "" : PICK(names, draw->how / 8)),
        .client_message_id = {"id", draw->more / 2 % 3},
        .new_id = bytes_of_text(channels[1 + draw->more % 2]),
    };
    interaction_encode(&interaction, draw->value);
    return (struct command){.kind = COMMAND_INTERACTION, .value = buf_bytes(draw->value)};
}

static struct command send_message(const struct draw *draw)
{
    static const uint8_t kinds[] = {MESSAGE_PLAIN, MESSAGE_EDIT, MESSAGE_DELETE, MESSAGE_REACTION};
    const bool is_answer = (draw->more & 4) != 0;
    const struct message_extras extras = {
        .about_channel_id = is_answer ? PICK(channels, draw->more / 8) : NULL,
        .button_count = draw->more % 4 % 3,
        .buttons = {{names[0], "One", "1", BUTTON_PRIMARY}, {names[1], "Two", "", BUTTON_PLAIN}},
    };
    const uint8_t kind = PICK(kinds, draw->how / 8);
    message_extras_encode(&extras, draw->value);
    return (struct command){
        .kind = COMMAND_SEND_MESSAGE,
        .channel_id = draw->channel_id,
        .reach = draw->reach,
        .author_id = draw->id,
        .payload = bytes_of_text(kind == MESSAGE_DELETE ? "" : "text"),
        .message_kind = kind,
        .target_sequence = draw->how % 8,
        .is_moderator = (draw->how & 32) != 0,
        .extras = buf_bytes(draw->value),
        .about_reach = is_answer && (draw->more & 32) != 0 ? REACH_PRIVATE : 0,
    };
}

static struct command change_lease(const struct draw *draw)
{
    struct private_id memory;
    const struct slack_item item = {
        .operation = draw->how % 2 == 0 ? SLACK_ACQUIRE : SLACK_ADVANCE,
        .bot_id = draw->id,
        .holder = 1 + draw->how / 2 % 2,
        .previous = draw->how / 4 % 4,
        .node_id = bytes_of_text("node"),
        .stored_id =
            draw->reach != 0 ? conversation_mark_id(draw->channel_id, &memory) : draw->channel_id,
        .life = draw->more % 32,
        .lane = draw->how / 16 % 4,
        .sequence = draw->more / 32,
    };
    slack_items_add(draw->value, &item);
    return (struct command){.kind = COMMAND_SLACK, .value = buf_bytes(draw->value)};
}

static struct command use_ticket(const struct draw *draw)
{
    const uint8_t secret[TICKET_SECRET_BYTES] = {draw->more};
    struct command command;
    ticket_command_encode(
        draw->how % 2 == 0
            ? &(struct ticket_change){.secret = {secret, sizeof(secret)}}
            : &(struct ticket_change){.channel_id = draw->channel_id, .sequence = draw->more},
        draw->value);
    CHECK(command_decode(buf_bytes(draw->value), &command) == 0);
    return command;
}

/* Between "ship" and another. A trigger is one of the first interactions of their channel. */
static struct command change_view(const struct draw *draw, struct input *input)
{
    const uint8_t options = take_u8(input);
    const struct bytes bot_id = bytes_of_text(ids[0]);
    const struct bytes direct_id = bytes_of_text(channels[1]);
    const struct view_pair pair = view_pair_of(bot_id, draw->id);
    struct buf event = {0};
    app_event_encode(&(struct interaction){.type = INTERACTION_SHORTCUT + options % 8,
                                           .bot_id = bot_id,
                                           .user_id = draw->id,
                                           .action_id = {"x", 1},
                                           .new_id = direct_id},
                     &event);
    const struct view_change change = {
        .operation = draw->how % 16,
        .view_id = draw->more % 8,
        .trigger = view_trigger_of(direct_id, draw->more / 8 % 8),
        .is_response = options & 8,
        .expected_hash = options / 16 % 2,
        .interaction = {event.data, (options & 32) == 0 ? event.size : 0},
        .pairs = {&pair, sizeof(pair)},
        .view = {bot_id, draw->id, .hash = draw->more / 64, .content = {"{}", 2},
                 .external_id = {"abc", options / 64}},
    };
    struct command command = {.kind = COMMAND_VIEW};
    if (change.operation <= VIEW_SWEEP) {
        view_change_encode(&change, draw->value);
    } else if (change.operation == VIEW_SWEEP + 1) {
        command.kind = COMMAND_APP_FEATURES;
        features_change_encode(
            &(struct features_change){
                bot_id, 1, {options & 1, options & 2, .shortcuts = {"global\0x\0X\0", 12}}},
            draw->value);
    } else {
        command.kind = COMMAND_APP_EVENT;
        buf_append(draw->value, event.data, event.size);
    }
    buf_finish(&event);
    command.value = buf_bytes(draw->value);
    account_subject_key(change.operation <= VIEW_REJECT ? bot_id : draw->id, command.guard.subject);
    return command;
}

/* The bytes are the value of a new kind, or the extras of a message. */
static struct command take_raw(const struct draw *draw, struct input *input)
{
    static const enum command_kind kinds[] = {
        COMMAND_APPS,         COMMAND_INTERACTION,  COMMAND_SLACK, COMMAND_TICKET,
        COMMAND_SEND_MESSAGE, COMMAND_APP_FEATURES, COMMAND_VIEW,  COMMAND_APP_EVENT};
    const struct command raw = {.kind = PICK(kinds, draw->how),
                                .value = take_bytes(input, draw->more)};
    if (raw.kind != COMMAND_SEND_MESSAGE) {
        return raw;
    }
    struct command message =
        send_message(&(struct draw){draw->id, draw->channel_id, draw->reach, .value = draw->value});
    message.extras = raw.value;
    return message;
}

static struct command make_command(enum step step, const struct draw *draw, struct input *input)
{
    switch (step) {
    case CHANNEL:
        return (struct command){.kind = draw->how % 4 != 3 ? COMMAND_CREATE_CHANNEL
                                                           : COMMAND_DELETE_CHANNEL,
                                .channel_id = bytes_of_text(draw->more % 2 == 0 ? "room" : "hall")};
    case ACCOUNT:
        return change_account(draw);
    case SET:
        return set_commands(draw);
    case INTERACT:
        return interact(draw);
    case SEND:
        return send_message(draw);
    case SLACK:
        return change_lease(draw);
    case TICKET:
        return draw->how < 128 ? use_ticket(draw) : change_view(draw, input);
    default:
        return take_raw(draw, input);
    }
}

static void encode_entry(struct input *input, struct buf *out)
{
    const uint8_t what = take_u8(input);
    struct buf value = {0};
    struct draw draw = {.id = bytes_of_text(PICK(ids, what / STEPS)),
                        .channel_id = bytes_of_text(PICK(channels, what / STEPS / 4)),
                        .value = &value};
    draw.reach = conversation_may_be_private(draw.channel_id) ? REACH_PRIVATE : 0;
    draw.how = take_u8(input);
    draw.more = take_u8(input);
    struct command command = make_command((enum step)(what % STEPS), &draw, input);
    if (command.kind == COMMAND_INTERACTION || command.kind == COMMAND_SEND_MESSAGE) {
        account_subject_key(draw.id, command.guard.subject);
    }
    command_encode(&command, out);
    buf_finish(&value);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct input input = {data, size};
    struct replicas replicas;
    replicas_init(&replicas);
    for (uint64_t index = 1; index <= ENTRIES_MAX && input.left > 0; index++) {
        encode_entry(&input, &replicas.entry);
        replicas_apply(&replicas, index);
        replicas_restart(&replicas);
    }
    replicas_finish(&replicas);
    return 0;
}
