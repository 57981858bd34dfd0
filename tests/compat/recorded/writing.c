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
    return change_schedule(who, &(struct scheduled_change){.removed_id = replaced_id,
                                                           .added = added,
                                                           .content.payload = TEXT("later")});
}

static void send_due(const char *who, uint64_t id)
{
    struct buf list = {0};
    due_list_add(&list, &(struct due_item){.subject = named(who, "", ACCOUNT_KEY_BYTES),
                                           .id = id,
                                           .as_of = chat_applied(chat),
                                           .weight = 1});
    DO(COMMAND(SEND_DUE, .value = keep(&list)));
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
