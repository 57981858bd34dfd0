/* Texts that must not outlive their message: its edits and reactions, and its earlier versions. */
#include "commands.h"
#include "scenes.h"

#include "chat/messages/leftovers.h"
#include "chat/messages/stale_records.h"

/* Purges a message that has an edit, a reaction and a reply. Returns another reply to it. */
static struct command purge_root(const char *channel)
{
    DO(creation(channel, "ann"));
    const uint64_t root = DO(say(channel, "ann", none, false));
    const struct command answer = reply(THREAD_ONLY, root, say(channel, "ann", none, false));
    DO(about(MESSAGE_EDIT, root, say(channel, "ann", none, false)));
    DO(about(MESSAGE_REACTION, root, from("ann", message(channel, "ann", "+"))));
    DO(answer);
    DO(purging(channel, root));
    return answer;
}

/* Format 13 drops the records that name the leftovers, so only the scan can find them. */
void record_old_leftovers(void)
{
    EXPECT(TARGET_NOT_FOUND, purge_root("scanned"));
    drop_stale_records("scanned");
}

void record_leftovers(void)
{
    finish_leftover_scan();
    DO(purge_root("dropped"));

    const struct channel_info channel = channel_of("dropped");
    struct stale_records stale = {0};
    struct buf entry = {0};
    bool has_more;
    CHECK(stale_records_add_trimmed(&stale, chat, &channel, &(struct record_key){0}, &has_more) ==
          0);
    leftovers_append_command(&(struct leftovers_change){LEFTOVERS_DROP,
                                                        trimming("dropped").channel_ids,
                                                        .items = keep(&stale.keys)},
                             &entry);
    DO(decoded(&entry));
    EXPECT(TARGET_NOT_FOUND, reply(THREAD_ONLY, 1, say("unrelated", "ann", none, false)));
}

void record_rewrites(void)
{
    const uint64_t original =
        DO(attachment("general", "bob", upload("general", "bob", "rewritten")));
    DO(about(MESSAGE_EDIT, original, say("general", "bob", none, false)));
    const struct command rewrite = rewriting("general", "bob", original);
    DO(rewrite);
    struct command head = rewrite;
    head.mentions = join(rewrite.mentions, rewrite.mentions);
    send_batch(COMMAND_OK, &head, (struct command[]){rewrite, rewrite}, 2);

    struct command foreign = rewriting("general", "root", original);
    foreign.is_moderator = true;
    EXPECT(NOT_AUTHOR, foreign);
    foreign = from("root", rewrite);
    foreign.sender_id = TEXT("root");
    EXPECT(NOT_AUTHOR, foreign);
    DO(about(MESSAGE_DELETE, original, from("bob", message("general", "bob", ""))));
    DO(rewriting("general", "bob", DO(say("general", "bob", none, false))));
}
