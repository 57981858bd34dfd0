/* Samples of every type of record: what the recorded log leaves in a store. A type that no release
 * has recorded yet needs a command in samples_apply(). */
#ifndef RAFTOGRAM_TESTS_RECORD_SAMPLES_H
#define RAFTOGRAM_TESTS_RECORD_SAMPLES_H

#include "base/array.h"
#include "base/errors.h"
#include "base/hex.h"
#include "base/sha256.h"
#include "chat/accounts/account_command.h"
#include "chat/activity/activity.h"
#include "chat/admin_events/admin_event.h"
#include "chat/apps/app.h"
#include "chat/apps/interaction.h"
#include "chat/assistants/assistant.h"
#include "chat/attention/join_change.h"
#include "chat/attention/upkeep.h"
#include "chat/calls/call.h"
#include "chat/channel_names/names.h"
#include "chat/channels/claims.h"
#include "chat/cluster/finalize.h"
#include "chat/emoji/emoji.h"
#include "chat/end_users/end_user.h"
#include "chat/files/file_queries.h"
#include "chat/groups/group_queries.h"
#include "chat/guests/guest.h"
#include "chat/holds/hold.h"
#include "chat/hooks/global_hook.h"
#include "chat/import/import.h"
#include "chat/keywords/keywords.h"
#include "chat/link_previews/setting.h"
#include "chat/mail/mail.h"
#include "chat/make_private/move.h"
#include "chat/make_private/move_queries.h"
#include "chat/messages/stale_records.h"
#include "chat/notifications/notifications.h"
#include "chat/organization/links.h"
#include "chat/organization/organization.h"
#include "chat/people/erasure_walk.h"
#include "chat/profiles/profile.h"
#include "chat/records/checker.h"
#include "chat/records/record_queries.h"
#include "chat/records/record_types.h"
#include "chat/retention/retention.h"
#include "chat/scheduled/scheduled.h"
#include "chat/second_factor/second_factor.h"
#include "chat/slack/members.h"
#include "chat/slack/slack.h"
#include "chat/slack/ticket.h"
#include "chat/streams/stream.h"
#include "chat/streams/stream_queries.h"
#include "chat/trash/trash.h"
#include "chat/views/stale_views.h"
#include "chat/views/view.h"
#include "lib/provided.h"
#include "unit/chat/recorded_log.h"

#define SAMPLES_CLOSED_GROUP_CHANNEL "pv0000000000000000000000000000beef"
#define SAMPLES_CHANNELS_MAX 32

/* ---- the state machine ---- */

struct samples {
    struct store *store;
    struct chat *chat;
    int64_t now_ms;
};

/* The log ends with thousands of reactions, which only one type needs. So does a flood of events.
 * SAMPLES_HELD has neither, but a hold, which stops deletions and erasures. SAMPLES_CLOSED has
 * none of the three. Both end with a group's channel that is made private. */
enum samples_extent { SAMPLES_FEW_REACTIONS, SAMPLES_ALL, SAMPLES_CLOSED, SAMPLES_HELD };

/* Stops before the sweeps, so that their records are left. */
static inline void samples_backfill(struct chat *chat)
{
    struct follow_backfill backfill = {0};
    while (backfill.stage != BACKFILL_DONE) {
        struct buf entry = {0};
        upkeep_append_command(&(struct upkeep_change){0}, &entry);
        assert_int_equal(recorded_apply(chat, buf_bytes(&entry)).outcome, COMMAND_OK);
        assert_int_equal(CHAT_READ(chat, NULL, &backfill, follow_backfill_record), 0);
        buf_finish(&entry);
    }
}

static inline void samples_set_organization(struct chat *chat)
{
    struct buf entry = {0};
    organization_encode_command(&(struct organization_change){{"Fernwick", 8}, {"image", 5}},
                                &entry);
    admin_event_attach(&(struct admin_event){.actor_id = {"operator", 8},
                                             .method = {"SetRoles", 8},
                                             .target = {"nobody", 6}},
                       &entry);
    assert_int_equal(recorded_apply(chat, buf_bytes(&entry)).outcome, COMMAND_OK);
    buf_finish(&entry);
}

static inline void samples_trash_channel(struct chat *chat, int64_t now_ms)
{
    const struct trash_change change = {TRASH_PUT, {"trashed", 7}, CLAIM_CREATE, {"tidy", 4}, 0};
    struct command command = {.timestamp_ms = now_ms};
    struct buf entry = {0};
    command_encode(&(struct command){.kind = COMMAND_CREATE_CHANNEL,
                                     .channel_id = change.channel_id,
                                     .sender_id = change.user_id},
                   &entry);
    assert_int_equal(recorded_apply(chat, buf_bytes(&entry)).outcome, COMMAND_OK);
    buf_reset(&entry);
    account_subject_key(change.user_id, command.guard.subject);
    trash_append_command(&change, command, &entry);
    assert_int_equal(recorded_apply(chat, buf_bytes(&entry)).outcome, COMMAND_OK);
    buf_finish(&entry);
}

/* Finishes with the marking of their private channel under way. */
static inline void samples_make_guest(struct chat *chat)
{
    static const char people[] = "visitor\0host";
    const struct bytes id = {people, strlen(people)};
    const struct command channels[] = {
        {.kind = COMMAND_CREATE_CHANNEL, .channel_id = {"visited", 7}},
        {.kind = COMMAND_ATTEND,
         .operation = ATTENTION_JOIN,
         .channel_id = {"visited", 7},
         .author_id = id},
        {.kind = COMMAND_CREATE_PRIVATE,
         .channel_id = bytes_of_text("pv0000000000000000000000000000cafe"),
         .payload = {people, sizeof(people)}},
    };
    struct account_change change = {
        .operation = ACCOUNT_CREATE_USER, .user_id = id, .is_extended = true, .email = {"v@b", 3}};
    struct buf entries[RECORD_COUNT(channels) + 2] = {0};
    account_change_append_command(&change, &entries[0]);
    for (size_t i = 0; i < RECORD_COUNT(channels); i++) {
        command_encode(&channels[i], &entries[1 + i]);
    }
    change.operation = ACCOUNT_SET_GUEST;
    change.options = ACCOUNT_WITH_GUEST;
    change.until_ms = INT64_MAX;
    change.is_of_guests = true;
    change.channels = (struct bytes){"visited", 8};
    account_change_append_command(&change, &entries[1 + RECORD_COUNT(channels)]);
    for (size_t i = 0; i < RECORD_COUNT(entries); i++) {
        assert_int_equal(recorded_apply(chat, buf_bytes(&entries[i])).outcome, COMMAND_OK);
        buf_finish(&entries[i]);
    }
}

static inline void samples_change_global_hook(struct chat *chat, int64_t now_ms, uint8_t number,
                                              struct global_hook_change change)
{
    const uint8_t secret[HOOK_SECRET_BYTES] = {0xa1, 0x1c, number};
    const struct hook hook = {.kind = HOOK_JSON,
                              .name = {"shop", 4},
                              .secret = {secret, sizeof(secret)},
                              .creator = {"shop", 4}};
    char id[2 * HOOK_ID_BYTES + 1];
    SCOPED(buf) data = {}, positions = {}, entry = {};
    hex_write(secret, HOOK_ID_BYTES, id);
    RECORD_ENCODE(hook_record, &hook, &data);
    global_reports_add(&positions, &(struct global_report){secret, chat_applied(chat), 1});
    change.hook_id = bytes_of_text(id);
    change.hook = buf_bytes(&data);
    change.former_creator = hook.creator;
    change.positions = buf_bytes(&positions);
    global_hook_append_command(&change, (struct command){.timestamp_ms = now_ms}, &entry);
    assert_int_equal(recorded_apply(chat, buf_bytes(&entry)).outcome, COMMAND_OK);
}

/* Leaves a hook with a position in a channel that has a new owner, and the sweep after another. */
static inline void samples_add_global_hook(struct chat *chat, int64_t now_ms)
{
    const struct command steps[] = {
        {.kind = COMMAND_CREATE_PRIVATE, .payload = {"shop\0clerk", sizeof("shop\0clerk")}},
        {.kind = COMMAND_SEND_MESSAGE, .payload = {"order", 5}, .author_id = {"shop", 4}},
        {.kind = COMMAND_SET_OWNER, .payload = {"clerk", 5}, .author_id = {"shop", 4}},
    };
    const struct global_hook_change creation = {.operation = GLOBAL_HOOK_CREATE};
    samples_change_global_hook(chat, now_ms, 1, creation);
    samples_change_global_hook(chat, now_ms, 2, creation);
    samples_change_global_hook(chat, now_ms, 2,
                               (struct global_hook_change){.operation = GLOBAL_HOOK_DELETE});
    for (size_t i = 0; i < RECORD_COUNT(steps); i++) {
        SCOPED(buf) entry = {};
        struct command command = steps[i];
        command.timestamp_ms = now_ms;
        command.channel_id = bytes_of_text("pv0000000000000000000000000000a11c");
        command.reach = REACH_PRIVATE;
        account_subject_key((struct bytes){"shop", 4}, command.guard.subject);
        command_encode(&command, &entry);
        assert_int_equal(recorded_apply(chat, buf_bytes(&entry)).outcome, COMMAND_OK);
        if (i == 0) { /* the position names the channel by the last log index */
            samples_change_global_hook(
                chat, now_ms, 1, (struct global_hook_change){.operation = GLOBAL_HOOK_PROGRESS});
        }
    }
}

static inline void samples_flood_events(struct chat *chat)
{
    struct buf entry = {0};
    command_encode(&(struct command){.kind = COMMAND_KV_SET, .key = {"flood", 5}}, &entry);
    admin_event_attach(&(struct admin_event){.method = {"PurgeChannel", 12}}, &entry);
    for (size_t i = 0; i <= ADMIN_EVENTS_SHARE; i++) {
        assert_int_equal(recorded_apply(chat, buf_bytes(&entry)).outcome, COMMAND_OK);
    }
    buf_finish(&entry);
}

static inline void samples_add_member(struct chat *chat)
{
    struct buf value = {0};
    struct buf entry = {0};
    const struct join_change change = {JOINS_ADD, 0, {"added", 5}, {"bob", 4}};
    const struct bytes creator = bytes_of_text("adder");
    command_encode(&(struct command){.kind = COMMAND_CREATE_CHANNEL,
                                     .channel_id = change.channel_id,
                                     .sender_id = creator},
                   &entry);
    assert_int_equal(recorded_apply(chat, buf_bytes(&entry)).outcome, COMMAND_OK);
    buf_reset(&entry);
    join_change_encode(&change, &value);
    struct command command = {.kind = COMMAND_CHANGE_JOINS, .value = buf_bytes(&value)};
    account_subject_key(creator, command.guard.subject);
    command_encode(&command, &entry);
    assert_int_equal(recorded_apply(chat, buf_bytes(&entry)).outcome, COMMAND_OK);
    buf_finish(&entry);
    buf_finish(&value);
}

/* The second account has only begun. */
static inline void samples_set_up_factors(struct chat *chat)
{
    static const uint8_t zeros[SECOND_FACTOR_RECOVERY_BYTES];
    static const char *const ids[] = {"careful", "hesitant"};
    for (size_t i = 0; i < RECORD_COUNT(ids); i++) {
        const struct bytes id = bytes_of_text(ids[i]);
        const struct bytes session = {zeros, ACCOUNT_KEY_BYTES};
        uint8_t code[ACCOUNT_HASH_BYTES];
        char digits[TOTP_DIGITS];
        struct buf entries[3] = {0};
        totp_write_code(zeros, 0, digits);
        second_factor_hash_code(id, (struct bytes){digits, sizeof(digits)}, code);
        const struct bytes hash = {code, sizeof(code)};
        account_change_append_command(&(struct account_change){.operation = ACCOUNT_REGISTER,
                                                               .options = ACCOUNT_WITH_SETUP_CODE,
                                                               .user_id = id,
                                                               .proof = hash,
                                                               .password = id,
                                                               .token = hash},
                                      &entries[0]);
        struct second_factor_change change = {.operation = SECOND_FACTOR_BEGIN,
                                              .user_id = id,
                                              .password = id,
                                              .session = session,
                                              .secret = {zeros, TOTP_SECRET_BYTES}};
        second_factor_append_command(&change, &entries[1]);
        change.operation = SECOND_FACTOR_CONFIRM;
        change.secret.size = 0;
        change.code = i == 0 ? hash : (struct bytes){zeros, ACCOUNT_HASH_BYTES};
        change.recovery_codes = (struct bytes){zeros, sizeof(zeros)};
        second_factor_append_command(&change, &entries[2]);
        for (size_t j = 0; j < RECORD_COUNT(entries); j++) {
            assert_int_equal(recorded_apply(chat, buf_bytes(&entries[j])).outcome, COMMAND_OK);
            buf_finish(&entries[j]);
        }
    }
}

static inline void samples_set_group(struct chat *chat)
{
    struct buf value = {0};
    struct buf entry = {0};
    group_change_encode(
        &(struct group_change){
            GROUP_SET, {"oncall", 6}, {"On call", 7}, .members = {"ann\0bob", 8}},
        &value);
    command_encode(&(struct command){.kind = COMMAND_GROUP, .value = buf_bytes(&value)}, &entry);
    assert_int_equal(recorded_apply(chat, buf_bytes(&entry)).outcome, COMMAND_OK);
    buf_finish(&entry);
    buf_finish(&value);
}

/* Its creator has written there, and is left out. */
static inline void samples_move_channel(struct chat *chat, int64_t now_ms)
{
    const struct move_change change = {
        .operation = MOVE_CHANNEL,
        .claims = CLAIM_MANAGE,
        .channel_id = {"moved", 5},
        .private_id = bytes_of_text("pv0000000000000000000000000000face"),
        .member_ids = {"mover", 6},
    };
    const struct bytes creator = {"outsider", 8};
    struct buf value = {0};
    move_change_encode(&change, &value);
    struct command commands[] = {
        {.kind = COMMAND_CREATE_CHANNEL, .channel_id = change.channel_id, .sender_id = creator},
        {.kind = COMMAND_SEND_MESSAGE, .channel_id = change.channel_id, .author_id = creator},
        {.kind = COMMAND_MAKE_PRIVATE, .value = buf_bytes(&value)},
    };
    account_subject_key(bytes_of_text(change.member_ids.data), commands[2].guard.subject);
    for (size_t i = 0; i < RECORD_COUNT(commands); i++) {
        struct buf entry = {0};
        commands[i].timestamp_ms = now_ms;
        command_encode(&commands[i], &entry);
        assert_int_equal(recorded_apply(chat, buf_bytes(&entry)).outcome, COMMAND_OK);
        buf_finish(&entry);
    }
    buf_finish(&value);
}

/* For the account of samples_make_guest(). */
static inline void samples_set_notifications(struct chat *chat)
{
    static const uint8_t key[NOTIFICATIONS_KEY_BYTES] = {1};
    const struct bytes id = bytes_of_text("visitor");
    struct buf hours = {0};
    struct buf people = {0};
    notification_hours_add(&hours, &(struct notification_hours){1, 540, 1020});
    missed_mail_add(&people, id, &(struct missed_mail){1, 2, 3});
    const struct notifications_change changes[] = {
        {.operation = NOTIFICATIONS_SET,
         .user_id = id,
         .time_zone = {"UTC", 3},
         .hours = buf_bytes(&hours)},
        {.operation = NOTIFICATIONS_PROGRESS,
         .key = {key, sizeof(key)},
         .position_ms = 1,
         .people = buf_bytes(&people)},
    };
    for (size_t i = 0; i < RECORD_COUNT(changes); i++) {
        struct buf entry = {0};
        notifications_encode_command(&changes[i], &entry);
        assert_int_equal(recorded_apply(chat, buf_bytes(&entry)).outcome, COMMAND_OK);
        buf_finish(&entry);
    }
    buf_finish(&hours);
    buf_finish(&people);
}

static inline void samples_send_mail(struct chat *chat)
{
    static const uint8_t code[ACCOUNT_HASH_BYTES] = "for the samples of mail";
    const struct bytes id = bytes_of_text("mailed");
    const struct bytes hash = {code, sizeof(code)};
    const struct mail_change changes[] = {
        {MAIL_SET_EMAIL, id, hash, .email = {"a@b", 3}, .proof = id},
        {MAIL_NOTE_FAILURE, id, .purpose = {"reset", 5}, .error = {"550", 3}},
        {.operation = MAIL_NOTE_SUCCESS},
    };
    struct buf entries[1 + RECORD_COUNT(changes)] = {0};
    account_change_append_command(&(struct account_change){.operation = ACCOUNT_REGISTER,
                                                           .options = ACCOUNT_WITH_SETUP_CODE,
                                                           .user_id = id,
                                                           .proof = hash,
                                                           .password = id,
                                                           .token = hash},
                                  &entries[0]);
    for (size_t i = 0; i < RECORD_COUNT(entries); i++) {
        if (i > 0) {
            mail_encode_command(&changes[i - 1], &entries[i]);
        }
        assert_int_equal(recorded_apply(chat, buf_bytes(&entries[i])).outcome, COMMAND_OK);
        buf_finish(&entries[i]);
    }
}

/* Empties `entry`. */
static inline void samples_take(struct chat *chat, struct buf *entry, int64_t now_ms)
{
    assert_int_equal(command_stamp(entry->data, entry->size, now_ms), 0);
    assert_int_equal(recorded_apply(chat, buf_bytes(entry)).outcome, COMMAND_OK);
    buf_finish(entry);
}

/* For the bot of samples_use_app(). */
static inline void samples_create_bot_token(struct chat *chat, int64_t now_ms)
{
    static const uint8_t hash[ACCOUNT_HASH_BYTES] = "a token of the bot";
    struct buf entry = {0};
    finalize_encode_command(COMMAND_FORMAT_VERSION, &entry);
    samples_take(chat, &entry, now_ms);
    account_change_append_command(&(struct account_change){.operation = ACCOUNT_CREATE_TOKEN,
                                                           .actor = bytes_of_text("operator"),
                                                           .user_id = bytes_of_text("shipper"),
                                                           .token = {hash, sizeof(hash)},
                                                           .is_extended = true},
                                  &entry);
    samples_take(chat, &entry, now_ms);
}

/* The app "shipper" is connected to Slack's API. In "visited", "careful" runs its command, and
 * takes back a reaction. */
static inline void samples_use_app(struct chat *chat, int64_t now_ms)
{
    static const uint8_t secret[TICKET_SECRET_BYTES] = {1};
    const struct bytes bot = bytes_of_text("shipper");
    const struct interaction interaction = {
        .user_id = bytes_of_text("careful"),
        .channel_id = bytes_of_text("visited"),
        .command = bytes_of_text("deploy"),
        .new_id = bytes_of_text("pv0000000000000000000000000000a995"),
    };
    struct channel_info channel;
    struct buf values[3] = {0};
    struct buf entry = {0};
    assert_int_equal(chat_find_channel(chat, interaction.channel_id, &channel), 0);
    account_change_append_command(
        &(struct account_change){.operation = ACCOUNT_CREATE_BOT, .user_id = bot}, &entry);
    samples_take(chat, &entry, now_ms);
    app_change_encode(&(struct app_change){bot, 1, {"deploy\0SERVICE\0", 16}}, &values[0]);
    interaction_encode(&interaction, &values[1]);
    struct slack_item item = {SLACK_ACQUIRE, bot, .holder = 1, .node_id = {"node1", 5}};
    slack_items_add(&values[2], &item);
    item = (struct slack_item){SLACK_ADVANCE,
                               bot,
                               .holder = 1,
                               .stored_id = interaction.channel_id,
                               .life = channel_info_life(&channel),
                               .sequence = channel.last_sequence + 1};
    slack_items_add(&values[2], &item);
    struct command message = {.kind = COMMAND_SEND_MESSAGE,
                              .channel_id = interaction.channel_id,
                              .author_id = interaction.user_id,
                              .payload = {"+1", 2}};
    struct command commands[] = {
        {.kind = COMMAND_APPS, .value = buf_bytes(&values[0])},
        {.kind = COMMAND_INTERACTION, .value = buf_bytes(&values[1])},
        message,
        {.kind = COMMAND_SLACK, .value = buf_bytes(&values[2])},
        message,
        message,
    };
    account_subject_key(interaction.user_id, commands[1].guard.subject);
    commands[4].message_kind = MESSAGE_REACTION;
    commands[4].target_sequence = channel.last_sequence + 1;
    commands[5].message_kind = MESSAGE_DELETE;
    commands[5].target_sequence = channel.last_sequence + 2;
    commands[5].payload.size = 0;
    for (size_t i = 0; i < RECORD_COUNT(commands); i++) {
        command_encode(&commands[i], &entry);
        samples_take(chat, &entry, now_ms);
    }
    const struct ticket_change tickets[] = {{.secret = {secret, sizeof(secret)}},
                                            {.channel_id = interaction.new_id, .sequence = 1}};
    for (size_t i = 0; i < RECORD_COUNT(tickets); i++) {
        ticket_command_encode(&tickets[i], &entry);
        samples_take(chat, &entry, now_ms);
    }
    for (size_t i = 0; i < RECORD_COUNT(values); i++) {
        buf_finish(&values[i]);
    }
}

/* The app of samples_use_app() has a Home, which is opened, and a modal, which is submitted. */
static inline void samples_use_views(struct chat *chat, int64_t now_ms)
{
    const struct view view = {bytes_of_text("shipper"), bytes_of_text("careful"),
                              .content = {"{}", 2}};
    struct interaction interaction = {.type = INTERACTION_VIEW_SUBMISSION,
                                      .bot_id = view.bot_id,
                                      .user_id = view.user_id,
                                      .new_id =
                                          bytes_of_text("pv0000000000000000000000000000a996")};
    struct buf submission = {0};
    app_event_encode(&interaction, &submission);
    struct view_change changes[] = {
        {VIEW_PUBLISH, .view = view},
        {VIEW_OPEN, 1, 1, (uint64_t)now_ms, .view = view},
        {VIEW_USE_SUBMIT, 1, .interaction = buf_bytes(&submission), .view = view},
    };
    changes[1].view.external_id = bytes_of_text("ticket");
    interaction.type = INTERACTION_HOME_OPENED;
    for (size_t i = 0; i <= RECORD_COUNT(changes); i++) {
        struct buf value = {0};
        struct buf entry = {0};
        struct command command = {.kind = COMMAND_VIEW};
        if (i < RECORD_COUNT(changes)) {
            view_change_encode(&changes[i], &value);
        } else {
            command.kind = COMMAND_APP_EVENT;
            app_event_encode(&interaction, &value);
        }
        command.value = buf_bytes(&value);
        account_subject_key(i < 2 ? view.bot_id : view.user_id, command.guard.subject);
        command_encode(&command, &entry);
        samples_take(chat, &entry, now_ms);
        buf_finish(&value);
    }
    buf_finish(&submission);
}

/* "shipper" has ended an answer in "visited" and streams another. It has set two titles. */
static inline void samples_stream(struct chat *chat, int64_t now_ms)
{
    const struct bytes bot = bytes_of_text("shipper");
    const struct bytes id = bytes_of_text("visited");
    struct channel_info channel;
    struct buf values[4] = {0};
    assert_int_equal(chat_find_channel(chat, id, &channel), 0);
    const struct command answer = {.kind = COMMAND_SEND_MESSAGE,
                                   .channel_id = id,
                                   .author_id = bot,
                                   .extras = {"s\1", 2},
                                   .has_rich_extras = true};
    struct stream_change change = {STREAM_STOP,
                                   id,
                                   .sequence = channel.last_sequence + 1,
                                   .size_bytes = 1,
                                   .piece.text = {"so", 2},
                                   .bot_id = bot,
                                   .mentions = {"\1", 1},
                                   .extras = {"s\2", 2}};
    stream_change_encode(&change, &values[0]);
    change = (struct stream_change){STREAM_APPEND,
                                    id,
                                    .sequence = channel.last_sequence + 2,
                                    .client_id = {"12345678", 8},
                                    .size_bytes = 2,
                                    .piece = change.piece};
    stream_change_encode(&change, &values[1]);
    struct assistant_change title = {ASSISTANT_TITLE, bot, id, .root = change.sequence,
                                     .thread.title = {"Ships", 5}};
    assistant_change_encode(&title, &values[2]);
    title.channel_id = bytes_of_text("pv0000000000000000000000000000a995");
    title.root = 0;
    title.claims = REACH_PRIVATE;
    assistant_change_encode(&title, &values[3]);
    struct command commands[] = {
        answer,
        answer,
        {.kind = COMMAND_STREAM, .value = buf_bytes(&values[0])},
        {.kind = COMMAND_STREAM, .value = buf_bytes(&values[1])},
        {.kind = COMMAND_ASSISTANT, .value = buf_bytes(&values[2])},
        {.kind = COMMAND_ASSISTANT, .value = buf_bytes(&values[3])},
    };
    for (size_t i = 0; i < RECORD_COUNT(commands); i++) {
        struct buf entry = {0};
        account_subject_key(bot, commands[i].guard.subject);
        command_encode(&commands[i], &entry);
        samples_take(chat, &entry, now_ms);
    }
    for (size_t i = 0; i < RECORD_COUNT(values); i++) {
        buf_finish(&values[i]);
    }
}

static inline void samples_schedule(struct chat *chat, int64_t now_ms)
{
    const struct scheduled_change change = {.added = {.user_id = bytes_of_text("visitor"),
                                                      .send_ms = (uint64_t)now_ms + 1,
                                                      .channel_id = bytes_of_text("visited"),
                                                      .client_message_id = bytes_of_text("id"),
                                                      .mentions = bytes_of_text("\1")},
                                            .content.payload = bytes_of_text("later")};
    struct buf value = {0};
    struct buf entry = {0};
    scheduled_change_encode(&change, &value);
    struct command command = {.kind = COMMAND_SCHEDULED, .value = buf_bytes(&value)};
    account_subject_key(change.added.user_id, command.guard.subject);
    command_encode(&command, &entry);
    samples_take(chat, &entry, now_ms);
    buf_finish(&value);
}

/* "shipper" creates a channel as an admin, binds its name, and acknowledges its own joining. */
static inline void samples_name_channel(struct chat *chat, int64_t now_ms)
{
    const struct name_change change = {bytes_of_text("shipper"), bytes_of_text("ship_it"),
                                       bytes_of_text("ship-it"), 0, 0};
    struct buf values[2] = {0};
    struct buf entry = {0};
    name_change_encode(&change, &values[0]);
    slack_items_add(&values[1], &(struct slack_item){SLACK_ADVANCE, change.bot_id, .holder = 1,
                                                     .lane = SLACK_LANE_MEMBERS, .sequence = 1});
    const struct command commands[] = {
        {.kind = COMMAND_CREATE_CHANNEL,
         .sender_id = change.bot_id,
         .channel_id = change.channel_id,
         .name = change.name,
         .is_by_admin = true},
        {.kind = COMMAND_CHANNEL_NAME, .value = buf_bytes(&values[0])},
        {.kind = COMMAND_SLACK, .value = buf_bytes(&values[1])},
    };
    for (size_t i = 0; i < RECORD_COUNT(commands); i++) {
        command_encode(&commands[i], &entry);
        samples_take(chat, &entry, now_ms);
    }
    buf_finish(&values[0]);
    buf_finish(&values[1]);
}

static inline void samples_set_language(struct chat *chat, int64_t now_ms)
{
    const struct language_change change = {
        .set.user_id = bytes_of_text("visitor"), .tag = bytes_of_text("de"), .is_suggestion = 1};
    struct buf entry = {0};
    language_encode_command(&change, &entry);
    samples_take(chat, &entry, now_ms);
}

static inline void samples_set_profile_and_keywords(struct chat *chat, int64_t now_ms)
{
    const struct bytes id = bytes_of_text("visitor");
    struct buf entries[2] = {0};
    profile_encode_command(&(struct profile_change){.user_id = id,
                                                    .fields = PROFILE_TITLE,
                                                    .profile.title = bytes_of_text("Cook")},
                           &entries[0]);
    samples_take(chat, &entries[0], now_ms);
    const struct keywords_change change = {.settings = {.set.user_id = id, .is_suggestion = 1},
                                           .has_language = 1,
                                           .words = {"lunch", sizeof("lunch")}};
    keywords_encode_command(&change, &entries[1]);
    samples_take(chat, &entries[1], now_ms);
}

static inline void samples_report_activity(struct chat *chat, int64_t now_ms)
{
    struct buf report = {0};
    struct buf entry = {0};
    activity_report_add(&report, bytes_of_text("visitor"), activity_day_of(now_ms));
    activity_append_command(buf_bytes(&report), &entry);
    samples_take(chat, &entry, now_ms);
    buf_finish(&report);
}

/* In the channel of samples_name_channel(), a reaction is sent twice. */
static inline void samples_repeat_reaction(struct chat *chat, int64_t now_ms)
{
    static const char *const ids[] = {"message", "reaction", "redundant"};
    struct buf entry = {0};
    for (size_t i = 0; i < RECORD_COUNT(ids); i++) {
        command_encode(&(struct command){.kind = COMMAND_SEND_MESSAGE,
                                         .channel_id = bytes_of_text("ship-it"),
                                         .author_id = bytes_of_text("careful"),
                                         .client_message_id = bytes_of_text(ids[i]),
                                         .payload = {"+1", 2},
                                         .message_kind = i > 0 ? MESSAGE_REACTION : MESSAGE_PLAIN,
                                         .target_sequence = i > 0},
                       &entry);
        samples_take(chat, &entry, now_ms);
    }
}

/* An image with an alias, and a deleted name. */
static inline void samples_add_emoji(struct chat *chat, int64_t now_ms)
{
    const struct bytes actor = bytes_of_text("careful");
    const struct bytes parrot = bytes_of_text("partyparrot");
    const struct emoji_change changes[] = {
        {EMOJI_ADD_IMAGE, actor, .name = parrot, .content = bytes_of_text("GIF89a")},
        {EMOJI_ADD_ALIAS, actor, .name = bytes_of_text("polly"), .content = parrot},
        {EMOJI_ADD_ALIAS, actor, .name = bytes_of_text("gone"), .content = parrot},
        {EMOJI_DELETE, actor, .name = bytes_of_text("gone")},
    };
    for (size_t i = 0; i < RECORD_COUNT(changes); i++) {
        struct buf value = {0};
        struct buf entry = {0};
        emoji_change_encode(&changes[i], &value);
        command_encode(&(struct command){.kind = COMMAND_EMOJI, .value = buf_bytes(&value)},
                       &entry);
        samples_take(chat, &entry, now_ms);
        buf_finish(&value);
    }
}

/* A claim link for the account of samples_make_guest(). Format 12 then indexes both. */
static inline void samples_index_addresses(struct chat *chat, int64_t now_ms)
{
    static const uint8_t code[ACCOUNT_HASH_BYTES] = "a claim link";
    struct buf entry = {0};
    account_change_append_command(&(struct account_change){.operation = ACCOUNT_CREATE_INVITE,
                                                           .actor = bytes_of_text("inviter"),
                                                           .user_id = bytes_of_text("visitor"),
                                                           .token = {code, sizeof(code)}},
                                  &entry);
    samples_take(chat, &entry, now_ms);
    finalize_encode_command(COMMAND_RESTRICTIONS_FORMAT, &entry);
    samples_take(chat, &entry, now_ms);
    mail_encode_command(&(struct mail_change){MAIL_OWE_NOTICE,
                                              bytes_of_text("mailed"),
                                              {code, sizeof(code)},
                                              .email = {"a@b", 3},
                                              .error = {"text", 4}},
                        &entry);
    samples_take(chat, &entry, now_ms);
}

/* From format 13 on, a new account has an origin. */
static inline void samples_add_newcomer(struct chat *chat, int64_t now_ms)
{
    struct buf entry = {0};
    account_change_append_command(&(struct account_change){.operation = ACCOUNT_CREATE_USER,
                                                           .user_id = bytes_of_text("latecomer"),
                                                           .is_extended = true},
                                  &entry);
    samples_take(chat, &entry, now_ms);
}

/* From format 13 on, a private channel records how far it has been imported. */
static inline void samples_import_privately(struct chat *chat, int64_t now_ms)
{
    static const uint8_t source[ACCOUNT_HASH_BYTES] = "a later export";
    const struct command head = {.channel_id = bytes_of_text("pv000000000000000000000000000000f1"),
                                 .reach = REACH_PRIVATE | REACH_MANAGE};
    struct buf value = {0};
    struct buf entry = {0};
    import_channel_encode(&(struct import_channel){.kind = IMPORT_PRIVATE,
                                                   .source = {source, sizeof(source)},
                                                   .members = {"ann\0bob\0latecomer", 18}},
                          &value);
    struct command command = head;
    command.kind = COMMAND_IMPORT_CHANNEL;
    command.name = bytes_of_text("late");
    command.value = buf_bytes(&value);
    command_encode(&command, &entry);
    samples_take(chat, &entry, now_ms);

    const struct import_id id = import_id_of_message(bytes_of_text("late"));
    buf_reset(&value);
    import_message_add(&value, &(struct import_message){.id = import_id_bytes(&id),
                                                        .author_id = bytes_of_text("latecomer"),
                                                        .time_ms = (uint64_t)now_ms,
                                                        .payload = bytes_of_text("old"),
                                                        .mentions = {"\1", 1}});
    command = (struct command){.kind = COMMAND_IMPORT_MESSAGES,
                               .channel_id = head.channel_id,
                               .payload = buf_bytes(&value),
                               .reach = REACH_PRIVATE};
    command_encode(&command, &entry);
    samples_take(chat, &entry, now_ms);
    buf_finish(&value);
}

static inline void samples_open_upload(struct chat *chat, int64_t now_ms)
{
    static const uint8_t id[FILE_ID_BYTES] = {0x0b};
    struct command command = {.kind = COMMAND_FILE, .channel_id = {"visited", 7}, .resumption = 1};
    struct buf value = {0};
    struct buf entry = {0};
    account_subject_key(bytes_of_text("visitor"), command.guard.subject);
    file_change_encode(&(struct file_change){.quota_bytes = FILE_BYTES_MAX,
                                             .operation = FILE_BEGIN,
                                             .ids = {id, sizeof(id)},
                                             .number = 10,
                                             .uploader = {command.guard.subject, ACCOUNT_KEY_BYTES},
                                             .name = bytes_of_text("photo.jpg"),
                                             .content_type = bytes_of_text("image/jpeg")},
                       &value);
    command.value = buf_bytes(&value);
    command_encode(&command, &entry);
    samples_take(chat, &entry, now_ms);
    buf_finish(&value);
}

static inline void samples_set_links(struct chat *chat, int64_t now_ms)
{
    static const char patterns[] = "PAY-\0https://a.example/{id}";
    struct buf entry = {0};
    links_encode_command(
        &(struct links){bytes_of_text("https://b.example/{id}"), {patterns, sizeof(patterns)}},
        &entry);
    samples_take(chat, &entry, now_ms);
    link_previews_encode_command(true, &entry);
    samples_take(chat, &entry, now_ms);
}

/* "shipper" streams an answer of two pieces as the held channel's message 5, and ends it. */
static inline void samples_stream_under_hold(struct chat *chat, int64_t now_ms)
{
    const struct bytes bot = bytes_of_text("shipper");
    const struct bytes id = bytes_of_text("held");
    struct buf value = {0};
    stream_change_encode(&(struct stream_change){STREAM_APPEND, id, .sequence = 5, .size_bytes = 2,
                                                 .piece.text = {"so", 2}},
                         &value);
    const struct command send = {.kind = COMMAND_SEND_MESSAGE, .channel_id = id, .author_id = bot};
    struct command commands[] = {send, {.kind = COMMAND_STREAM, .value = buf_bytes(&value)}, send};
    commands[0].extras = (struct bytes){"s\1", 2};
    commands[0].has_rich_extras = true;
    commands[2].message_kind = MESSAGE_EDIT;
    commands[2].target_sequence = 5;
    for (size_t i = 0; i < RECORD_COUNT(commands); i++) {
        struct buf entry = {0};
        account_subject_key(bot, commands[i].guard.subject);
        command_encode(&commands[i], &entry);
        samples_take(chat, &entry, now_ms);
    }
    buf_finish(&value);
}

/* In the held channel, "suspect" deletes a message with a file, and is then erased. */
static inline void samples_hold(struct chat *chat, int64_t now_ms)
{
    static const uint8_t file_id[FILE_ID_BYTES] = {0x0c};
    const struct bytes id = bytes_of_text("suspect");
    const struct bytes file = {file_id, sizeof(file_id)};
    struct command head = {.channel_id = bytes_of_text("held"), .author_id = id};
    uint8_t hash[FILE_HASH_BYTES];
    struct buf values[2] = {0};
    struct buf entry = {0};
    struct account_change account = {
        .operation = ACCOUNT_CREATE_USER, .user_id = id, .is_extended = true};
    account_change_append_command(&account, &entry);
    samples_take(chat, &entry, now_ms);
    command_encode(&(struct command){.kind = COMMAND_CREATE_CHANNEL, .channel_id = head.channel_id},
                   &entry);
    samples_take(chat, &entry, now_ms);
    hold_append_command(
        &(struct hold_change){
            HOLD_SET, {"case", 4}, .user_ids = {"careful", 8}, .items = {"held", 5}},
        &entry);
    samples_take(chat, &entry, now_ms);

    account_subject_key(id, head.guard.subject);
    sha256(id, hash);
    file_change_encode(&(struct file_change){FILE_BYTES_MAX, FILE_BEGIN, file, id.size,
                                             .uploader = {head.guard.subject, ACCOUNT_KEY_BYTES},
                                             .name = id, .content_type = {"text/plain", 10}},
                       &values[0]);
    file_change_encode(
        &(struct file_change){FILE_BYTES_MAX, FILE_WRITE, file, .sha256 = {hash, sizeof(hash)}},
        &values[1]);
    struct command commands[] = {
        {.kind = COMMAND_FILE, .resumption = 1, .value = buf_bytes(&values[0])},
        {.kind = COMMAND_FILE, .resumption = 1, .value = buf_bytes(&values[1]), .payload = id},
        {.kind = COMMAND_SEND_MESSAGE, .payload = id, .file_ids = file},
        {.kind = COMMAND_SEND_MESSAGE, .message_kind = MESSAGE_DELETE, .target_sequence = 1},
        {.kind = COMMAND_SEND_MESSAGE, .payload = id},
        {.kind = COMMAND_SEND_MESSAGE, .payload = id, .author_id = {"careful", 7}},
    };
    for (size_t i = 0; i < RECORD_COUNT(commands); i++) {
        commands[i].channel_id = head.channel_id;
        commands[i].author_id = commands[i].author_id.size > 0 ? commands[i].author_id : id;
        commands[i].guard = head.guard;
        command_encode(&commands[i], &entry);
        samples_take(chat, &entry, now_ms);
    }
    buf_finish(&values[0]);
    buf_finish(&values[1]);
    samples_stream_under_hold(chat, now_ms);

    account = (struct account_change){
        .operation = ACCOUNT_SET_DISABLED, .options = ACCOUNT_WITH_DISABLED, .user_id = id};
    account_change_append_command(&account, &entry);
    samples_take(chat, &entry, now_ms);
    erasure_append_command(
        &(struct erasure_change){.operation = ERASURE_BEGIN, .user_id = id, .has_messages = 1},
        &entry);
    samples_take(chat, &entry, now_ms);
    for (struct erasure_walk walk = {0}; erasure_walk_step(chat, &walk, &entry) == 0;) {
        if (entry.size > 0) {
            samples_take(chat, &entry, now_ms);
        }
    }
    buf_finish(&entry);
}

static inline void samples_set_retention(struct chat *chat, int64_t now_ms)
{
    struct buf entry = {0};
    retention_append_command(&(struct retention_change){.direct_ms = RETENTION_AGE_MS_MAX,
                                                        .delay_ms = RETENTION_DELAY_MS},
                             &entry);
    samples_take(chat, &entry, now_ms);
}

/* The group's task is left undone. */
static inline void samples_provision(struct chat *chat, int64_t now_ms)
{
    const struct bytes channel_ids = {"grouped", 8};
    const struct bytes group_id = bytes_of_text("sales");
    struct buf values[3] = {0};
    provided_encode((struct provision_change){.id = bytes_of_text("latecomer")},
                    (struct provided){"latecomer@example.org", .external_id = "id-1"}, &values[0]);
    provision_change_encode(
        &(struct provision_change){PROVISION_GROUP, group_id, .is_new = 1,
                                   .fields = PROVISION_GROUP_NAME | PROVISION_GROUP_EXTERNAL_ID,
                                   .name = group_id, .external_id = bytes_of_text("id-2"),
                                   .added = {"latecomer", 10}},
        &values[1]);
    group_channels_encode(&(struct group_channels_change){GROUP_CHANNELS_SET, group_id, channel_ids,
                                                          .public_ids = channel_ids},
                          &values[2]);
    const struct command commands[] = {
        {.kind = COMMAND_CREATE_CHANNEL, .channel_id = bytes_of_text("grouped")},
        {.kind = COMMAND_PROVISION, .value = buf_bytes(&values[0])},
        {.kind = COMMAND_PROVISION, .value = buf_bytes(&values[1])},
        {.kind = COMMAND_GROUP_CHANNELS, .value = buf_bytes(&values[2])},
    };
    for (size_t i = 0; i < RECORD_COUNT(commands); i++) {
        struct buf entry = {0};
        command_encode(&commands[i], &entry);
        samples_take(chat, &entry, now_ms);
    }
    for (size_t i = 0; i < RECORD_COUNT(values); i++) {
        buf_finish(&values[i]);
    }
}

/* One is in a private channel, and the other is erased. */
static inline void samples_add_end_users(struct chat *chat, int64_t now_ms)
{
    static const char members[] = "mover\0eu--000000000000000000000001";
    static const char metadata[] = "plan\0pro";
    const struct bytes ids[] = {bytes_of_text(members + sizeof("mover")),
                                bytes_of_text("eu--000000000000000000000002")};
    const char *const subjects[] = {"customer:1", "customer:2"};
    struct buf entry = {0};
    for (size_t i = 0; i < RECORD_COUNT(ids); i++) {
        end_user_change_append_command(&(struct end_user_change){END_USER_SET,
                                                                 bytes_of_text(subjects[i]),
                                                                 ids[i],
                                                                 bytes_of_text("Customer"),
                                                                 {metadata, sizeof(metadata)}},
                                       &entry);
        samples_take(chat, &entry, now_ms);
    }
    struct command create = {.kind = COMMAND_CREATE_PRIVATE,
                             .channel_id = bytes_of_text("pv0000000000000000000000000000e0d0"),
                             .payload = {members, sizeof(members)}};
    account_subject_key(bytes_of_text("mover"), create.guard.subject);
    command_encode(&create, &entry);
    samples_take(chat, &entry, now_ms);
    account_change_append_command(&(struct account_change){.operation = ACCOUNT_SET_DISABLED,
                                                           .options = ACCOUNT_WITH_DISABLED,
                                                           .user_id = ids[1]},
                                  &entry);
    samples_take(chat, &entry, now_ms);
    erasure_append_command(&(struct erasure_change){.operation = ERASURE_BEGIN, .user_id = ids[1]},
                           &entry);
    samples_take(chat, &entry, now_ms);
}

/* The group's channel is archived before its task is done, and then made private. */
static inline void samples_close_group_channel(struct chat *chat, int64_t now_ms)
{
    const struct move_change change = {
        .operation = MOVE_CHANNEL,
        .claims = CLAIM_MANAGE,
        .channel_id = {"grouped", 7},
        .private_id = bytes_of_text(SAMPLES_CLOSED_GROUP_CHANNEL),
        .member_ids = {"mover\0latecomer", 16},
    };
    struct buf value = {0};
    struct buf entry = {0};
    command_encode(&(struct command){.kind = COMMAND_ATTEND,
                                     .channel_id = change.channel_id,
                                     .author_id = bytes_of_text("mover"),
                                     .operation = ATTENTION_ARCHIVE,
                                     .setting = 1},
                   &entry);
    samples_take(chat, &entry, now_ms);
    assert_int_equal(chat_find_group_step(chat, &entry), 0);
    samples_take(chat, &entry, now_ms);
    move_change_encode(&change, &value);
    struct command move = {.kind = COMMAND_MAKE_PRIVATE, .value = buf_bytes(&value)};
    account_subject_key(bytes_of_text("mover"), move.guard.subject);
    command_encode(&move, &entry);
    samples_take(chat, &entry, now_ms);
    buf_finish(&entry);
    buf_finish(&value);
}

/* The second join ends a direct call, and starts one in another channel. */
static inline void samples_make_calls(struct chat *chat, int64_t now_ms)
{
    static const char people[] = "latecomer\0mover";
    static const uint8_t request[CALL_REQUEST_BYTES];
    const char *const ids[] = {"pv0000000000000000000000000000ca11",
                               "pv0000000000000000000000000000ca12"};
    struct buf entry = {0};
    struct command_guard guard = {0};
    account_subject_key(bytes_of_text("latecomer"), guard.subject);
    for (size_t i = 0; i < RECORD_COUNT(ids); i++) {
        command_encode(&(struct command){.kind = COMMAND_CREATE_PRIVATE,
                                         .channel_id = bytes_of_text(ids[i]),
                                         .payload = {people, sizeof(people)},
                                         .flags = i == 0 ? CONVERSATION_IS_DIRECT : 0,
                                         .guard = guard},
                       &entry);
        samples_take(chat, &entry, now_ms);
        call_append_command(&(struct call_change){CALL_JOIN,
                                                  .who = {bytes_of_text("latecomer"),
                                                          .request = {request, sizeof(request)}},
                                                  .channel_id = bytes_of_text(ids[i]),
                                                  .claims = claims_pack(CLAIMS_OF_MEMBER)},
                            &guard, &entry);
        samples_take(chat, &entry, now_ms);
    }
    buf_finish(&entry);
}

static inline void samples_apply(struct samples *samples, struct store *store,
                                 const char *tests_dir, enum samples_extent extent)
{
    static const char popular[] = "channel_id=\"popular\"";
    char path[PATH_MAX];
    struct recorded_log log;
    *samples = (struct samples){.store = store};
    assert_int_equal(chat_create(store, &samples->chat), 0);
    snprintf(path, sizeof(path), "%s/compat/recorded/85894db.txt", tests_dir);
    recorded_log_open(&log, path);
    while (recorded_log_next(&log) &&
           (extent == SAMPLES_ALL ||
            memmem(log.lines.data, log.lines.size, popular, strlen(popular)) == NULL)) {
        (void)recorded_apply(samples->chat, buf_bytes(&log.entry));
        samples->now_ms = command_stamp_of(buf_bytes(&log.entry));
    }
    recorded_log_close(&log);
    samples_backfill(samples->chat);
    samples_make_guest(samples->chat);
    samples_set_organization(samples->chat);
    samples_set_notifications(samples->chat);
    samples_send_mail(samples->chat);
    samples_add_member(samples->chat);
    if (extent == SAMPLES_ALL) {
        samples_flood_events(samples->chat);
    }
    samples_set_up_factors(samples->chat);
    samples_set_group(samples->chat);
    samples_use_app(samples->chat, samples->now_ms);
    samples_trash_channel(samples->chat, samples->now_ms);
    samples_move_channel(samples->chat, samples->now_ms);
    samples_index_addresses(samples->chat, samples->now_ms);
    samples_use_views(samples->chat, samples->now_ms);
    samples_stream(samples->chat, samples->now_ms);
    samples_schedule(samples->chat, samples->now_ms);
    samples_name_channel(samples->chat, samples->now_ms);
    samples_repeat_reaction(samples->chat, samples->now_ms);
    samples_add_emoji(samples->chat, samples->now_ms);
    samples_set_language(samples->chat, samples->now_ms);
    samples_set_profile_and_keywords(samples->chat, samples->now_ms);
    samples_create_bot_token(samples->chat, samples->now_ms);
    samples_add_newcomer(samples->chat, samples->now_ms);
    samples_import_privately(samples->chat, samples->now_ms);
    samples_open_upload(samples->chat, samples->now_ms);
    samples_set_links(samples->chat, samples->now_ms);
    samples_report_activity(samples->chat, samples->now_ms);
    samples_add_global_hook(samples->chat, samples->now_ms);
    samples_set_retention(samples->chat, samples->now_ms);
    samples_provision(samples->chat, samples->now_ms);
    samples_add_end_users(samples->chat, samples->now_ms);
    samples_make_calls(samples->chat, samples->now_ms);
    if (extent == SAMPLES_HELD) {
        samples_hold(samples->chat, samples->now_ms);
    }
    if (extent >= SAMPLES_CLOSED) {
        samples_close_group_channel(samples->chat, samples->now_ms);
    }
    assert_int_equal(chat_flush(samples->chat, CHAT_FLUSH_NOW, 0), 0);
}

/* Finishes `entry`. Returns false if it is empty. */
static inline bool samples_submit(struct samples *samples, struct buf *entry)
{
    const bool has_command = entry->size > 0;
    if (has_command) {
        assert_int_equal(command_stamp(entry->data, entry->size, samples->now_ms), 0);
        assert_int_equal(recorded_apply(samples->chat, buf_bytes(entry)).outcome, COMMAND_OK);
    }
    buf_finish(entry);
    return has_command;
}

static inline void samples_do(struct samples *samples, struct command command)
{
    struct buf entry = {0};
    command_encode(&command, &entry);
    (void)samples_submit(samples, &entry);
}

/* Lists the public channels, and then the private ones. */
static inline size_t samples_list_channels(struct chat *chat,
                                           struct channel_info out[SAMPLES_CHANNELS_MAX])
{
    size_t total = 0;
    for (size_t is_private = 0; is_private <= 1; is_private++) {
        size_t count;
        bool has_more;
        assert_int_equal(chat_list_kept_channels(
                             chat, (struct bytes){0}, (struct bytes){PRIVATE_MARK, is_private},
                             SAMPLES_CHANNELS_MAX - total, out + total, &count, &has_more),
                         0);
        assert_false(has_more);
        total += count;
    }
    return total;
}

static inline bool samples_drop_stale_records(struct samples *samples)
{
    struct channel_info channels[SAMPLES_CHANNELS_MAX];
    struct stale_records stale = {0};
    bool has_more;
    for (size_t i = samples_list_channels(samples->chat, channels); i-- > 0;) {
        assert_int_equal(stale_records_add_trimmed(&stale, samples->chat, &channels[i],
                                                   &(struct record_key){0}, &has_more),
                         0);
    }
    assert_int_equal(stale_records_add_deleted(&stale, samples->chat, &has_more), 0);
    if (stale.count > 0) {
        samples_do(samples, (struct command){.kind = COMMAND_TRIM_CHANNELS,
                                             .record_keys = buf_bytes(&stale.keys)});
    }
    buf_finish(&stale.keys);
    return stale.count > 0;
}

static inline bool samples_sweep_files(struct samples *samples)
{
    struct obsolete_files found = {0};
    struct buf entry = {0};
    for (enum file_state state = FILE_DISCARDED; state <= FILE_ATTACHED; state++) {
        assert_int_equal(chat_find_obsolete_files(samples->chat,
                                                  &(struct file_walk){.state = state},
                                                  (uint64_t)samples->now_ms, &found),
                         0);
    }
    assert_int_equal(found.count > 0 ? obsolete_files_encode(&found, &entry) : 0, 0);
    return samples_submit(samples, &entry);
}

static inline bool samples_sweep_inbox(struct samples *samples)
{
    struct buf entry = {0};
    const int rc = upkeep_find_step(samples->chat, &(struct record_key){0}, &entry);
    assert_true(rc == 0 || rc == ERR_NOT_FOUND);
    return samples_submit(samples, &entry);
}

static inline bool samples_clean_up_moves(struct samples *samples)
{
    struct buf entry = {0};
    const int rc = chat_find_move_cleanup(samples->chat, &(struct record_key){0}, &entry);
    assert_true(rc == 0 || rc == ERR_NOT_FOUND);
    return samples_submit(samples, &entry);
}

static inline bool samples_mark_guests(struct samples *samples)
{
    struct buf entry = {0};
    const int rc = guest_find_step(samples->chat, (uint64_t)samples->now_ms, &entry);
    assert_true(rc == 0 || rc == ERR_NOT_FOUND);
    return samples_submit(samples, &entry);
}

static inline bool samples_follow_groups(struct samples *samples)
{
    struct buf entry = {0};
    const int rc = chat_find_group_step(samples->chat, &entry);
    assert_true(rc == 0 || rc == ERR_NOT_FOUND);
    return samples_submit(samples, &entry);
}

/* A sweep leaves the stream alone while its message exists. */
static inline void samples_sweep_streams(struct samples *samples)
{
    const struct record_key prefix = RECORD_PREFIX(stream_record);
    struct record_key key = {0};
    struct buf value = {0};
    while (chat_next_record(samples->chat, &prefix, &key, &value) == 0) {
        struct key_parts at;
        struct buf entry = {0};
        CHECK(record_key_parse(&stream_record, record_key_bytes(&key), &at));
        buf_reset(&value);
        stream_change_encode(&(struct stream_change){STREAM_SWEEP, .life = at.life,
                                                     .sequence = at.sequence, .mentions = {"\1", 1},
                                                     .extras = {"s\2", 2}},
                             &value);
        command_encode(&(struct command){.kind = COMMAND_STREAM, .value = buf_bytes(&value)},
                       &entry);
        (void)samples_submit(samples, &entry);
    }
    buf_finish(&value);
}

static inline void samples_sweep_views(struct samples *samples)
{
    struct view_scan scan = {0};
    for (bool has_more = true; has_more;) {
        struct buf entry = {0};
        assert_int_equal(
            views_find_stale(samples->chat, (uint64_t)samples->now_ms, &scan, &entry, &has_more),
            0);
        (void)samples_submit(samples, &entry);
    }
}

/* Their participants are silent. */
static inline void samples_end_calls(struct samples *samples)
{
    const struct record_key prefix = RECORD_PREFIX(running_call_record);
    struct record_key key = {0};
    SCOPED(buf) value = {};
    while (chat_next_record(samples->chat, &prefix, &key, &value) == 0) {
        struct key_parts at;
        struct running_call call;
        uint8_t removed[sizeof(call.version)];
        struct buf entry = {0};
        CHECK(record_key_parse(&running_call_record, record_key_bytes(&key), &at));
        CHECK(RECORD_DECODE(running_call_record, buf_bytes(&value), &call) == 0);
        store_u64(removed, call.version); /* its only change was the join */
        call_append_command(&(struct call_change){CALL_SWEEP, at.life, call.sequence,
                                                  .removed = {removed, sizeof(removed)}},
                            NULL, &entry);
        (void)samples_submit(samples, &entry);
    }
}

/* Does what the leader would, until nothing is left to do, and flushes. */
static inline void samples_run_jobs(struct samples *samples)
{
    struct erasure_walk walk = {0};
    int rc = 0;
    while (rc == 0) {
        struct buf entry = {0};
        rc = erasure_walk_step(samples->chat, &walk, &entry);
        (void)samples_submit(samples, &entry);
    }
    assert_int_equal(rc, ERR_NOT_FOUND);
    samples_sweep_streams(samples);
    samples_sweep_views(samples);
    samples_end_calls(samples);
    while (samples_drop_stale_records(samples) || samples_sweep_files(samples) ||
           samples_sweep_inbox(samples) || samples_mark_guests(samples) ||
           samples_clean_up_moves(samples) || samples_follow_groups(samples)) {
    }
    assert_int_equal(chat_flush(samples->chat, CHAT_FLUSH_NOW, 0), 0);
}

/* ---- the checker ---- */

static inline void samples_note_finding(void *context, const struct finding *finding)
{
    buf_printf(context, "%.*s\n", (int)finding->text.size, (const char *)finding->text.data);
}

static inline void samples_assert_sound(struct store *store, bool are_jobs_idle, const char *when)
{
    struct buf lines = {0};
    const struct checker_options options = {
        .are_jobs_idle = are_jobs_idle, .report = samples_note_finding, .context = &lines};
    assert_int_equal(checker_check(store, &options), 0);
    if (lines.size > 0) {
        fail_msg("%s:\n%s", when, buf_text(&lines));
    }
}

/* ---- a copy of all records, in the order of their keys ---- */

struct sample {
    struct record_key key;
    const struct record_type *type;
    struct buf value;
};

struct snapshot {
    struct sample *items;
    size_t count;
    size_t capacity;
};

static inline struct key_parts sample_parts(const struct sample *sample)
{
    struct key_parts parts;
    CHECK(record_key_parse(sample->type, record_key_bytes(&sample->key), &parts));
    return parts;
}

static inline struct snapshot snapshot_take(struct store *store)
{
    struct snapshot all = {0};
    struct store_read *read;
    struct sample sample = {.key.size = 1};
    struct bytes key;
    struct bytes value;
    assert_int_equal(store->ops->read_begin(store, &read), 0);
    while (store->ops->seek_value(read, record_key_bytes(&sample.key), true, &key, &value) == 0 &&
           store_is_record(key)) {
        struct key_parts parts;
        sample = (struct sample){.type = record_type_of(key, &parts)};
        CHECK(sample.type != NULL);
        CHECK(record_key_copy(key, &sample.key) == 0);
        buf_append(&sample.value, value.data, value.size);
        CHECK(ARRAY_RESERVE(&all.items, all.count, &all.capacity) == 0);
        all.items[all.count++] = sample;
    }
    store->ops->read_end(read);
    CHECK(all.count > 0);
    return all;
}

static inline void snapshot_finish(struct snapshot *snapshot)
{
    for (size_t i = 0; i < snapshot->count; i++) {
        buf_finish(&snapshot->items[i].value);
    }
    free(snapshot->items);
}

static inline int sample_compare_keys(const void *left, const void *right)
{
    return bytes_compare(record_key_bytes(&((const struct sample *)left)->key),
                         record_key_bytes(&((const struct sample *)right)->key));
}

/* Returns the record with the same key, or NULL. */
static inline const struct sample *snapshot_find(const struct snapshot *snapshot,
                                                 const struct sample *sample)
{
    return bsearch(sample, snapshot->items, snapshot->count, sizeof(*sample), sample_compare_keys);
}

static inline bool sample_equals(const struct sample *a, const struct sample *b)
{
    return a != NULL && b != NULL && bytes_equal(buf_bytes(&a->value), buf_bytes(&b->value));
}

/* For the message of a failure. Valid until the next call. */
static inline const char *sample_describe(const struct sample *sample)
{
    static char text[128 + 2 * RECORD_KEY_BYTES_MAX];
    const int size = snprintf(text, sizeof(text), "%.100s ", sample->type->name);
    hex_write(sample->key.data, sample->key.size, text + size);
    return text;
}

/* The three ways in which a record can name a person. */
struct person {
    const char *id;
    uint8_t subject[ACCOUNT_KEY_BYTES];
    struct reader_key reader;
};

static inline struct person person_of(const char *id)
{
    struct person person = {.id = id, .reader = reader_key_of(bytes_of_text(id))};
    account_subject_key(bytes_of_text(id), person.subject);
    return person;
}

static inline bool person_is(const struct person *person, struct bytes name)
{
    return bytes_equal(name, bytes_of_text(person->id)) ||
           bytes_equal(name, (struct bytes){person->subject, sizeof(person->subject)}) ||
           bytes_equal(name, (struct bytes){&person->reader, sizeof(person->reader)});
}

#endif
