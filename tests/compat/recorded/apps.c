/* Apps with their commands and buttons, and what Slack's API keeps for them. */
#include "commands.h"
#include "scenes.h"

#include "chat/apps/app.h"
#include "chat/apps/interaction.h"
#include "chat/messages/records.h"
#include "chat/slack/slack.h"
#include "chat/slack/stale_reactions.h"
#include "chat/slack/ticket.h"

static struct command commands_of(const char *bot, bool is_by_admin, struct bytes list)
{
    struct buf value = {0};
    app_change_encode(&(struct app_change){TEXT(bot), is_by_admin, list}, &value);
    return COMMAND(APPS, .value = keep(&value));
}

static struct command interact(const char *who, struct interaction interaction)
{
    struct buf value = {0};
    interaction.user_id = TEXT(who);
    interaction.channel_id = TEXT("general");
    interaction.new_id = TEXT(WITH_APP);
    interaction_encode(&interaction, &value);
    return from(who, COMMAND(INTERACTION, .value = keep(&value)));
}

/* `about_channel` is NULL for a message that is no private answer. */
static struct command with_button(const char *about_channel, struct command command)
{
    const struct message_extras extras = {.about_channel_id = about_channel,
                                          .button_count = 1,
                                          .buttons = {{"go", "Go", "value", BUTTON_PRIMARY}}};
    return with_extras(&extras, command);
}

void record_apps(void)
{
    const struct bytes list = LIST("deploy\0SERVICE\0Deploys");
    DO(ACCOUNT(CREATE_BOT, .user_id = TEXT("app"), .roles = LIST("member")));
    EXPECT(NOT_A_BOT, commands_of("bob", true, list));
    EXPECT(NOT_AN_APP, commands_of("app", false, list));
    DO(commands_of("app", true, LIST("old\0\0")));
    DO(commands_of("app", false, list));
    EXPECT(COMMAND_TAKEN, commands_of("bot", true, list));

    EXPECT(NOT_FROM_BOT, with_button(NULL, say("general", "bob", none, false)));
    const uint64_t offer = DO(with_button(NULL, say("general", "app", none, false)));
    const struct command batch = with_button(
        NULL, about(MESSAGE_EDIT, offer, from("app", message("general", "app", "edited"))));
    send_batch(COMMAND_OK, &batch, &batch, 1);

    EXPECT(COMMAND_NOT_FOUND, interact("bob", (struct interaction){.command = TEXT("old")}));
    const uint64_t run =
        DO(interact("bob", (struct interaction){.command = TEXT("deploy"), .text = TEXT("api")}));
    struct interaction press = {
        .sequence = offer, .action_id = TEXT("stop"), .client_message_id = TEXT("press")};
    EXPECT(BUTTON_NOT_FOUND, interact("bob", press));
    press.action_id = TEXT("go");
    DO(interact("bob", press));
    DO(interact("bob", press));
    EXPECT(NOT_EDITABLE, about(MESSAGE_EDIT, run, say(WITH_APP, "bob", none, false)));

    DO(with_button("general", say(WITH_APP, "app", none, false)));
    struct command unasked = with_button("team", say(WITH_APP, "app", none, false));
    EXPECT(NO_INTERACTION, unasked);
    unasked.about_reach = REACH_PRIVATE;
    DO(unasked);
}

static struct command slack(struct slack_item item)
{
    struct buf value = {0};
    item.bot_id = TEXT("app");
    slack_items_add(&value, &item);
    return COMMAND(SLACK, .value = keep(&value));
}

static struct command ticket(struct ticket_change change)
{
    struct buf entry = {0};
    ticket_command_encode(&change, &entry);
    return decoded(&entry);
}

static void take_back_reaction(const char *who)
{
    const uint64_t target = DO(say("general", "bob", none, false));
    const uint64_t reaction =
        DO(about(MESSAGE_REACTION, target, from(who, message("general", who, "+"))));
    DO(about(MESSAGE_DELETE, reaction, from(who, message("general", who, ""))));
}

void record_slack(void)
{
    const struct channel_info general = channel_of("general");
    struct buf list = {0}, entry = {0};
    DO(slack((struct slack_item){SLACK_ACQUIRE, .holder = 1, .node_id = TEXT("node1")}));
    DO(slack((struct slack_item){SLACK_ACQUIRE, .holder = 2, .node_id = TEXT("node2")}));
    DO(slack(
        (struct slack_item){SLACK_ACQUIRE, .holder = 3, .previous = 1, .node_id = TEXT("node3")}));
    slack_list_add(&list, 0, 3);
    struct slack_item position = {SLACK_ADVANCE,
                                  .holder = 3,
                                  .stored_id = TEXT("general"),
                                  .life = channel_info_life(&general),
                                  .lane = SLACK_LANE_MESSAGES,
                                  .sequence = general.last_sequence,
                                  .unacknowledged = keep(&list)};
    DO(slack(position));
    position.sequence--;
    DO(slack(position));

    take_back_reaction("ann");
    log_time_ms += (int64_t)SLACK_EVENT_MS + 120000;
    take_back_reaction("cy");
    CHECK(slack_find_stale_reactions(chat, (uint64_t)log_time_ms, &(struct record_key){0},
                                     &entry) == 0);
    DO(decoded(&entry));

    DO(ticket((struct ticket_change){.secret = named("first", "", TICKET_SECRET_BYTES)}));
    DO(ticket((struct ticket_change){.secret = named("second", "", TICKET_SECRET_BYTES)}));
    const struct command use =
        ticket((struct ticket_change){.channel_id = TEXT(WITH_APP), .sequence = 1});
    for (int i = 0; i < TICKET_USES_MAX; i++) {
        DO(use);
    }
    EXPECT(SLACK_TICKET_USED, use);
}
