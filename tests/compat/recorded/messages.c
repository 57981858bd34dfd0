/* Messages, keys, retention and deletions. */
#include "commands.h"
#include "scenes.h"

void record_first_formats(void)
{
    struct command once = message("general", "guest", "h\xc3\xa9llo \"all\"\n");
    once.client_message_id = TEXT("once");
    (void)append(TEXT("members"));
    (void)append(none);
    CHECK(append(TEXT("\1\2torn")).outcome == COMMAND_REFUSED);
    DO(COMMAND(CREATE_CHANNEL, .channel_id = TEXT("general"), .name = TEXT("G\xc3\xa9n \"a\"\t")));
    DO(COMMAND(CREATE_CHANNEL, .channel_id = TEXT("general"), .name = TEXT("again")));
    DO(COMMAND(CREATE_CHANNEL, .name = TEXT("without an id")));
    DO(once);
    DO(once);
    EXPECT(CHANNEL_NOT_FOUND, message("missing", "guest", "lost"));
    EXPECT(REFUSED, message("", "guest", "lost"));
    DO(COMMAND(KV_SET, .key = TEXT("kept"), .value = TEXT("1")));
    DO(COMMAND(KV_SET, .key = TEXT("gone"), .value = TEXT("2")));
    DO(COMMAND(KV_DELETE, .key = TEXT("gone")));
    EXPECT(REFUSED, COMMAND(KV_DELETE, .key = {COMMAND_VERIFY_KEY, COMMAND_VERIFY_KEY_BYTES}));
    const struct command head = {.kind = COMMAND_SEND_MESSAGES};
    const struct command batch[] = {message("general", "guest", "two"), once,
                                    message("channel-6", "", "three"), message("missing", "", "")};
    send_batch(COMMAND_OK, &head, batch, 3);
    send_batch(COMMAND_CHANNEL_NOT_FOUND, &head, batch, 4);

    once.is_id_of_author = true;
    const uint64_t own = DO(once);
    DO(about(MESSAGE_PLAIN, own, message("general", "other", "a reply")));
    DO(about(MESSAGE_EDIT, own, message("general", "guest", "edited")));
    struct command edit = about(MESSAGE_EDIT, own, message("general", "other", "moderated"));
    EXPECT(NOT_AUTHOR, edit);
    edit.is_moderator = true;
    DO(edit);
    const struct command reaction = about(MESSAGE_REACTION, own, message("general", "other", "+"));
    DO(about(MESSAGE_DELETE, DO(reaction), message("general", "other", "")));
    DO(reaction);
    DO(reaction);
    send_batch(COMMAND_OK, &head,
               (struct command[]){about(MESSAGE_EDIT, 2, message("general", "guest", "2")),
                                  about(MESSAGE_REACTION, 2, message("general", "guest", "+")),
                                  about(MESSAGE_DELETE, 2, message("general", "guest", ""))},
               3);
    EXPECT(TARGET_NOT_FOUND, about(MESSAGE_EDIT, 2, message("general", "guest", "late")));
    DO(COMMAND(MARK_READ, .channel_id = TEXT("general"), .author_id = TEXT("guest"),
               .sequence = 3));
}

void record_retention(void)
{
    const struct bytes brief = TEXT("brief");
    struct command kept = message("brief", "guest", "0123456789");
    struct buf ids = {0};
    command_trim_add(&ids, brief);
    const struct command trim = COMMAND(TRIM_CHANNELS, .channel_ids = keep(&ids));
    DO(COMMAND(CREATE_CHANNEL, .channel_id = brief, .has_retention = true,
               .retention = {.max_messages = 3, .dedupe_window_ms = 35}));
    for (size_t i = 0; i < 7; i++) {
        kept.client_message_id = TEXT(i % 5 == 0 ? "repeated" : "");
        DO(kept);
    }
    DO(COMMAND(UPDATE_CHANNEL, .channel_id = brief, .name = TEXT("renamed")));
    DO(COMMAND(UPDATE_CHANNEL, .channel_id = brief, .has_retention = true,
               .retention = {.max_bytes = 40, .max_age_ms = 1000}));
    log_time_ms += 2000;
    DO(trim);
    DO(COMMAND(UPDATE_CHANNEL, .channel_id = brief, .has_retention = true,
               .retention = {.max_age_ms = 5000, .expire_newest = 1}));
    log_time_ms += 5000;
    DO(trim);
    DO(about(MESSAGE_EDIT, DO(kept), kept));
    DO(COMMAND(PURGE_CHANNEL, .channel_id = brief, .sequence = 8));
    drop_stale_records("brief");
    DO(COMMAND(DELETE_CHANNEL, .channel_id = brief));
    DO(COMMAND(CREATE_CHANNEL, .channel_id = brief));
    DO(COMMAND(DELETE_CHANNEL, .channel_id = brief));
    DO(COMMAND(CREATE_CHANNEL, .channel_id = brief, .resets_time = true));
    drop_stale_records(NULL);
}

void record_removals(void)
{
    DO(creation("trimmed", "ann"));
    const uint64_t whole = DO(say("trimmed", "ann", LIST("bob"), true));
    DO(reply(THREAD_ONLY, whole, say("trimmed", "bob", none, false)));
    const uint64_t root = DO(say("trimmed", "bob", none, false));
    const uint64_t last = DO(reply(THREAD_ONLY, root, say("trimmed", "ann", none, false)));
    DO(reply(THREAD_ONLY, root, say("trimmed", "ann", none, false)));

    DO(creation("deleted", "ann"));
    (void)converse("deleted");
    DO(new_hook(HOOK_JSON, "deleted", "ann", "of a deleted channel"));
    DO(from("ann", COMMAND(DELETE_CHANNEL, .channel_id = TEXT("deleted"))));
    drop_stale_records(NULL);

    /* What follows is left for the leader's jobs. */
    DO(COMMAND(PURGE_CHANNEL, .channel_id = TEXT("trimmed"), .sequence = last));
    drop_stale_records("trimmed");
    DO(creation("deleted", "ann"));
    DO(say("deleted", "bob", LIST("ann"), false));
    DO(COMMAND(DELETE_CHANNEL, .channel_id = TEXT("deleted")));
    DO(disabling("dee"));
    DO(erasure("dee", false));
}
