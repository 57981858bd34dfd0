/* Edits that name the version they replace, scheduled messages, and custom emoji. */
#include "commands.h"
#include "scenes.h"

#include "chat/emoji/emoji.h"
#include "chat/scheduled/scheduled.h"

#include <string.h>

void record_replacements(void)
{
    const uint64_t original = DO(say("general", "bob", none, false));
    struct command edit = about(MESSAGE_EDIT, original, say("general", "bob", none, false));
    edit.replaced_sequence = original;
    DO(edit);
    EXPECT(MESSAGE_CHANGED, edit);

    struct command reaction =
        about(MESSAGE_REACTION, original, from("ann", message("general", "ann", "+")));
    const uint64_t added = DO(reaction);
    reaction.client_message_id = TEXT("redundant");
    DO(reaction);
    DO(about(MESSAGE_DELETE, added, from("ann", message("general", "ann", ""))));
    DO(reaction);
}

static struct command change_schedule(const char *who, const struct scheduled_change *change)
{
    struct buf value = {0};
    scheduled_change_encode(change, &value);
    return from(who, COMMAND(SCHEDULED, .value = keep(&value)));
}

/* Without a channel, it is a reminder. */
static struct command schedule(const char *who, uint64_t replaced_id, struct scheduled added)
{
    added.user_id = TEXT(who);
    added.send_ms += (uint64_t)log_time_ms;
    added.mentions = mentions(LIST("ann"), false);
    added.seed = named(who, "seed", SCHEDULED_SEED_BYTES);
    const uint64_t reach = conversation_may_be_private(added.channel_id) ? REACH_PRIVATE : 0;
    return change_schedule(who, &(struct scheduled_change){.removed_id = replaced_id,
                                                           .claims.on_channel = reach,
                                                           .added = added,
                                                           .content.payload = TEXT("later")});
}

static void send_item(const char *who, struct due_item item)
{
    struct buf list = {0};
    item.subject = named(who, "", ACCOUNT_KEY_BYTES);
    item.as_of = chat_applied(chat);
    item.weight = 1;
    due_list_add(&list, &item);
    DO(COMMAND(SEND_DUE, .value = keep(&list)));
}

static void send_due(const char *who, uint64_t id)
{
    send_item(who, (struct due_item){.id = id});
}

void record_scheduled(void)
{
    struct scheduled soon = {.channel_id = TEXT("general"), .send_ms = 1000};
    EXPECT(INVALID_SEND_TIME, schedule("bob", 0, (struct scheduled){0}));
    const uint64_t late = DO(schedule("bob", 0, soon));
    const uint64_t reminder = DO(schedule("bob", 0, (struct scheduled){.send_ms = 1000}));
    const struct scheduled_change cancellation = {.removed_id = DO(schedule("bob", 0, soon))};
    DO(change_schedule("bob", &cancellation));
    EXPECT(SCHEDULED_NOT_FOUND, change_schedule("bob", &cancellation));

    soon.client_message_id = TEXT("later");
    const uint64_t replaced = DO(schedule("bob", 0, soon));
    CHECK(DO(schedule("bob", 0, soon)) == replaced);
    soon.file_ids = upload("general", "bob", "held");
    const uint64_t sent = DO(schedule("bob", replaced, soon));
    send_due("bob", sent);
    log_time_ms += 1000;
    send_due("bob", sent);
    send_due("bob", reminder);
    log_time_ms += (int64_t)SCHEDULED_LATE_MS_MAX;
    send_due("bob", late);

    /* Cy is disabled and erased later. */
    const struct scheduled waiting = {.channel_id = TEXT("general"), .send_ms = 300 * DAY_MS};
    DO(schedule("ann", 0, waiting));
    DO(schedule("cy", 0, waiting));
}

static void send_occurrence(uint64_t id, uint64_t next_ms)
{
    send_item("bob", (struct due_item){.id = id, .next_ms = next_ms});
}

void record_series(void)
{
    const uint64_t first_ms = (uint64_t)log_time_ms + 1000;
    struct scheduled daily = {.channel_id = TEXT("general"),
                              .send_ms = 1000,
                              .weekdays = 0x7f,
                              .time_zone = TEXT("Europe/Berlin"),
                              .time_of_day_ms = 9000};
    const uint64_t replaced = DO(schedule("bob", 0, daily));
    daily.send_ms = first_ms - (uint64_t)log_time_ms; /* the same time keeps its time of day */
    daily.time_of_day_ms = 8000;
    const uint64_t series = DO(schedule("bob", replaced, daily));
    const uint64_t reminder = DO(schedule("bob", 0,
                                          (struct scheduled){.send_ms = 500,
                                                             .client_message_id = TEXT("rent"),
                                                             .day_of_month = 31,
                                                             .time_zone = TEXT("UTC")}));
    daily.day_of_month = 1;
    EXPECT(REFUSED, schedule("bob", 0, daily));

    log_time_ms += 1000;
    send_occurrence(series, first_ms + 1); /* too soon, so nothing happens */
    send_occurrence(series, first_ms + DAY_MS);
    log_time_ms += DAY_MS + (int64_t)SCHEDULED_LATE_MS_MAX;
    send_occurrence(series, first_ms + 2 * DAY_MS); /* too late, so it is skipped */
    send_occurrence(reminder, first_ms + 30 * DAY_MS);
    log_time_ms += DAY_MS;
    send_occurrence(series, 0); /* the leader does not know the zone */
}

static struct command with_options(struct command command)
{
    command.metadata = LIST("step\0later");
    command.link_previews = card("https://example.org/", false);
    return command;
}

/* A message loses its cards if previews are off when it is due. One to oneself arrives unread. */
void record_scheduled_options(void)
{
    const struct scheduled soon = {.channel_id = TEXT("general"), .send_ms = 1000};
    EXPECT(LINK_PREVIEWS_DISABLED, with_options(schedule("bob", 0, soon)));
    allow_link_previews(true);
    const uint64_t with_cards = DO(with_options(schedule("bob", 0, soon)));
    const uint64_t replaced = DO(with_options(schedule("bob", 0, soon)));
    log_time_ms += 1000;
    send_due("bob", with_cards);
    allow_link_previews(false);
    const uint64_t without_cards = DO(with_options(schedule("bob", replaced, soon)));
    log_time_ms += 1000;
    send_due("bob", without_cards);

    DO(by("una", COMMAND(CREATE_PRIVATE, .channel_id = TEXT(TO_SELF), .payload = LIST("una"),
                         .flags = CONVERSATION_IS_DIRECT)));
    const uint64_t note =
        DO(schedule("una", 0, (struct scheduled){.channel_id = TEXT(TO_SELF), .send_ms = 1000}));
    log_time_ms += 1000;
    send_item("una", (struct due_item){.id = note, .claims.on_channel = REACH_PRIVATE});
}

static struct command emoji(const char *who, enum emoji_operation operation, const char *name,
                            struct bytes content)
{
    const bool is_admin = strcmp(who, "root") == 0;
    struct buf value = {0};
    emoji_change_encode(&(struct emoji_change){operation, TEXT(who), is_admin, TEXT(name), content},
                        &value);
    return from(who, COMMAND(EMOJI, .value = keep(&value)));
}

void record_emoji(void)
{
    const struct bytes gif = LIST("GIF89a\1\0\1\0\0\0\0;");
    DO(emoji("bob", EMOJI_ADD_IMAGE, "party", gif));
    EXPECT(EMOJI_EXISTS, emoji("ann", EMOJI_ADD_IMAGE, "party", gif));
    DO(emoji("ann", EMOJI_ADD_ALIAS, "feast", TEXT("party")));
    EXPECT(EMOJI_NOT_FOUND, emoji("ann", EMOJI_ADD_ALIAS, "lost", TEXT("absent")));
    DO(emoji("ann", EMOJI_ADD_STANDARD_ALIAS, "yes", TEXT("thumbsup")));
    EXPECT(NOT_EMOJI_CREATOR, emoji("ann", EMOJI_DELETE, "party", none));
    DO(emoji("root", EMOJI_DELETE, "party", none));
    EXPECT(EMOJI_WAS_DELETED, emoji("ann", EMOJI_ADD_IMAGE, "party", gif));
    DO(emoji("cy", EMOJI_ADD_IMAGE, "farewell", gif));
}

void record_emoji_names(void)
{
    DO(emoji("ann", EMOJI_ADD_STANDARD_ALIAS, "承知", TEXT("thumbsup")));
    DO(emoji("ann", EMOJI_ADD_IMAGE, "grüße", LIST("GIF89a\1\0\1\0\0\0\0;")));
    DO(emoji("ann", EMOJI_ADD_ALIAS, "greetings", TEXT("grüße")));
    EXPECT(REFUSED, emoji("ann", EMOJI_ADD_STANDARD_ALIAS, "→", TEXT("thumbsup")));
}
