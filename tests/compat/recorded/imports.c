/* Imported channels and messages. */
#include "commands.h"
#include "scenes.h"

#include "chat/import/import.h"

#include <stdio.h>

static struct command import_channel(const char *channel, struct import_channel change)
{
    struct buf value = {0};
    change.source = change.source.size > 0 ? change.source : hash("source", channel);
    import_channel_encode(&change, &value);
    return by("root", COMMAND(IMPORT_CHANNEL, .channel_id = TEXT(channel), .name = TEXT("imported"),
                              .value = keep(&value), .reach = REACH_PRIVATE | REACH_MANAGE));
}

static struct bytes imported(const char *name, const char *parent, const char *who,
                             struct import_message entry)
{
    struct buf value = {0};
    const struct import_id own = import_id_of_message(TEXT(name));
    const struct import_id parent_id = import_id_of_message(TEXT(parent));
    entry.id = import_id_bytes(&own);
    entry.parent_id = parent[0] != '\0' ? import_id_bytes(&parent_id) : none;
    entry.author_id = TEXT(who);
    entry.time_ms = entry.time_ms != 0 ? entry.time_ms : DAY_MS;
    entry.payload = TEXT("old");
    entry.mentions = entry.mentions.size > 0 ? entry.mentions : mentions(none, false);
    import_message_add(&value, &entry);
    return keep(&value);
}

static struct command import_messages(const char *channel, struct bytes batch)
{
    struct command command = from("root", COMMAND(IMPORT_MESSAGES, .payload = batch));
    command.channel_id = TEXT(channel);
    return command;
}

void record_imports(void)
{
    const struct import_message plain = {0};
    const struct import_channel history = {
        .topic = TEXT("old"), .members = LIST("ann\0cy\0nobody"), .oldest_ms = DAY_MS};
    struct import_channel rival = history;
    rival.source = hash("source", "rival");
    EXPECT(NEWER_MESSAGES, import_channel("general", rival));
    struct command retained = import_channel("history", history);
    retained.has_retention = true;
    retained.retention.max_age_ms = DAY_MS;
    EXPECT(RETENTION_TOO_SHORT, retained);
    retained.retention.max_age_ms = 5000 * DAY_MS;
    DO(retained);
    struct command begun = beginning(FILE_BEGIN, "history", "root", "imported");
    begun.is_import = true;
    DO(begun);
    const struct import_message rich = {.flags = IMPORT_PINNED,
                                        .file_ids = finish_upload("root", "imported"),
                                        .mentions = mentions(LIST("bob"), true),
                                        .reactions = LIST("ann\0+\0cy\0+")};
    struct bytes batch = imported("root", "", "ann", rich);
    batch = join(batch, imported("root", "", "ann", plain));
    batch =
        join(batch, imported("orphan", "missing", "bob", (struct import_message){.time_ms = 1}));
    batch = join(batch, imported("", "", "", (struct import_message){.refusal = IMPORT_INVALID}));
    batch = join(batch, imported("shown", "root", "bob",
                                 (struct import_message){.flags = IMPORT_IN_CHANNEL}));
    DO(import_messages("history", batch));
    DO(import_channel(IMPORTED_ROOM, (struct import_channel){.kind = IMPORT_PRIVATE,
                                                             .members = LIST("ann\0bob\0cy"),
                                                             .is_archived = 1}));
    DO(import_messages(IMPORTED_ROOM, imported("private", "", "cy", plain)));
    DO(import_channel(IMPORTED_DIRECT,
                      (struct import_channel){.kind = IMPORT_DIRECT, .members = LIST("ann\0bob")}));

    /* A thread with more followers than get each reply in their inbox. */
    batch = imported("crowded", "", "bob", plain);
    for (int i = 1; i < ATTENTION_PUSHED_MAX; i++) {
        char who[16];
        snprintf(who, sizeof(who), "u%d", i);
        batch = join(batch, imported(who, "crowded", who, plain));
    }
    const uint64_t root = channel_of("history").last_sequence + 1;
    DO(import_messages("history", batch));
    DO(ATTEND("ann", "history", FOLLOW, .target_sequence = root, .setting = 1));
    DO(reply(THREAD_ONLY, root, say("history", "cy", LIST("dee"), false)));
}

void record_import_removals(void)
{
    DO(import_channel(IMPORTED_ROOM,
                      (struct import_channel){.kind = IMPORT_REMOVAL, .members = LIST("bob")}));
    EXPECT(CHANNEL_NOT_FOUND, marking(IMPORTED_ROOM, "bob", 1));
}

/* A sender's share counts only among very many reactions. */
void record_reaction_share(void)
{
    DO(import_channel("popular", (struct import_channel){.oldest_ms = DAY_MS}));
    for (int i = 0; i < COMMAND_REACTIONS_OPEN; i += IMPORT_REACTIONS_MAX) {
        struct buf list = {0};
        for (int j = i; j < i + IMPORT_REACTIONS_MAX; j++) {
            buf_append(&list, (char[]){(char)('0' + j / 64), 0, (char)('0' + j % 64), 0}, 4);
        }
        const struct import_message liked = {.reactions = keep(&list)};
        DO(import_messages("popular", imported("liked", "", "bob", liked)));
    }
    struct command reaction = about(MESSAGE_REACTION, 1, message("popular", "ann", "+"));
    reaction.sender_id = TEXT("ann");
    reaction.has_reaction_share = true;
    DO(from("ann", reaction));
}

void record_imported_metadata(void)
{
    struct command channel =
        import_channel(IMPORTED_ORDER, (struct import_channel){.kind = IMPORT_PRIVATE,
                                                               .members = LIST("ann\0bob")});
    channel.metadata = LIST("order\0B2");
    channel.shares_reads = true;
    DO(channel);
    const struct import_message tagged = {.metadata = LIST("step\0first")};
    const struct import_message linked = {.link_previews = card("https://example.org/", false)};
    struct command batch =
        import_messages(IMPORTED_ORDER, join(imported("tagged", "", "ann", tagged),
                                             imported("linked", "", "bob", linked)));
    EXPECT(REFUSED, batch);
    batch.has_metadata = true;
    DO(batch);
}
