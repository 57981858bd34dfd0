/* The retention policy, legal holds, and exports. */
#include "commands.h"
#include "scenes.h"

#include "chat/holds/hold.h"
#include "chat/records/record_queries.h"
#include "chat/retention/retention.h"

static struct command retention(uint64_t public_ms, uint64_t private_ms)
{
    struct buf entry = {0};
    retention_append_command(&(struct retention_change){public_ms, private_ms, .delay_ms = 1000},
                             &entry);
    return from("root", decoded(&entry));
}

void record_retention_policy(void)
{
    DO(creation("aging", "ann"));
    DO(say("aging", "ann", none, false));
    DO(retention(500, 0));
    log_time_ms += 500;
    DO(trimming("aging"));
    CHECK(channel_of("aging").first_sequence == 1);
    log_time_ms += 500;
    DO(trimming("aging"));
    CHECK(channel_of("aging").first_sequence == 2);
    DO(retention(0, 0));
    DO(retention(2000 * DAY_MS, 3000 * DAY_MS));
}

#define HOLD(name, ...) hold((struct hold_change){.operation = HOLD_##name, __VA_ARGS__})

static struct command hold(struct hold_change change)
{
    struct buf entry = {0};
    hold_append_command(&change, &entry);
    return decoded(&entry);
}

/* Names all records with the prefix. Apply leaves those that are needed. */
static void sweep_records(struct record_key prefix)
{
    struct buf keys = {0};
    for (struct record_key key = {0}; chat_next_record(chat, &prefix, &key, NULL) == 0;) {
        command_trim_add(&keys, record_key_bytes(&key));
    }
    CHECK(keys.size > 0);
    DO(HOLD(SWEEP, .items = keep(&keys)));
}

static void sweep(uint64_t round)
{
    sweep_records(RECORD_PREFIX(hold_trace_record));
    sweep_records(RECORD_PREFIX(preserved_message_record));
    sweep_records(RECORD_PREFIX(deferred_file_record));
    sweep_records(RECORD_PREFIX(deferred_erasure_record));
    DO(HOLD(END_SWEEP, .round = round));
}

static void delete_attachment(const char *channel, const char *who)
{
    const uint64_t sequence = DO(attachment(channel, who, upload(channel, who, channel)));
    DO(about(MESSAGE_EDIT, sequence, from(who, message(channel, who, "edited"))));
    DO(about(MESSAGE_DELETE, sequence, from(who, message(channel, who, ""))));
}

/* One hold stays, with a deleted message. */
void record_holds(void)
{
    const struct bytes ended = TEXT("ended");
    DO(creation("held", "ann"));
    DO(creation("released", "ann"));
    DO(ACCOUNT(CREATE_BOT, .user_id = TEXT("leaver")));
    EXPECT(USER_NOT_FOUND, HOLD(SET, .hold_id = ended, .user_ids = LIST("nobody")));
    EXPECT(CHANNEL_NOT_FOUND, HOLD(SET, .hold_id = ended, .items = LIST("missing")));
    DO(HOLD(SET, .hold_id = TEXT("kept"), .name = TEXT("A case"), .items = LIST("held")));
    DO(HOLD(SET, .hold_id = ended, .user_ids = LIST("bob")));
    DO(hold((struct hold_change){.operation = HOLD_BACKFILL}));
    delete_attachment("held", "ann");
    delete_attachment("released", "bob");
    EXPECT(ON_HOLD, COMMAND(PURGE_CHANNEL, .channel_id = TEXT("held"), .sequence = 1));
    EXPECT(ON_HOLD, COMMAND(DELETE_CHANNEL, .channel_id = TEXT("released")));
    EXPECT(ON_HOLD, erasure("bob", true));
    DO(say("released", "leaver", none, false));
    DO(disabling("leaver"));
    DO(erasure("leaver", true));
    finish_erasures();

    DO(HOLD(RELEASE, .hold_id = ended));
    sweep(chat_applied(chat));
    finish_erasures();
    EXPECT(HOLD_NOT_FOUND, HOLD(RELEASE, .hold_id = ended));
}

/* Before format 14, a hold stops the retention of its channels. */
void record_old_hold(void)
{
    DO(creation("unrelated", "ann"));
    DO(say("unrelated", "ann", none, false));
    DO(HOLD(SET, .hold_id = TEXT("inquiry"), .user_ids = LIST("bob")));
    DO(COMMAND(CREATE_CHANNEL, .channel_id = TEXT("evidence"), .has_retention = true,
               .retention.max_messages = 1));
    DO(say("evidence", "bob", none, false));
    DO(say("evidence", "bob", none, false));
    CHECK(channel_of("evidence").first_sequence == 1);
}

static struct command inquiry(struct bytes user_ids, struct bytes channel_ids)
{
    return by_admin(
        "SetHold", "inquiry",
        HOLD(SET, .hold_id = TEXT("inquiry"), .user_ids = user_ids, .items = channel_ids));
}

/* Finalizing starts a search, and so does each new person. Until it ends, all is covered. */
void record_hold_searches(void)
{
    EXPECT(ON_HOLD, purging("unrelated", 1));
    finish_hold_searches();

    struct buf outdated = {0};
    coverage_append_command(
        &(struct coverage_change){.hold_ids = LIST("inquiry"), .as_of = chat_applied(chat)},
        &outdated);
    DO(inquiry(LIST("bob\0una"), LIST("aging")));
    DO(decoded(&outdated));
    EXPECT(ON_HOLD, purging("unrelated", 1));
    sweep_records(RECORD_PREFIX(hold_trace_record));
    finish_hold_searches();
    DO(purging("unrelated", 1));
    DO(inquiry(LIST("bob"), none));
}

/* Retention now trims under a hold, but the messages stay stored, and an erasure waits for them. */
void record_kept_messages(void)
{
    DO(ACCOUNT(CREATE_BOT, .user_id = TEXT("witness")));
    const struct bytes exhibit = upload("evidence", "witness", "exhibit");
    DO(attachment("evidence", "witness", exhibit));
    DO(say("evidence", "bob", none, false));
    CHECK(channel_of("evidence").first_sequence == 4);
    DO(UPLOAD(SWEEP, "", none, .ids = exhibit));
    DO(trimming("evidence"));
    DO(rewriting("held", "ann", DO(say("held", "ann", none, false))));
    DO(disabling("witness"));
    DO(erasure("witness", true));
    finish_erasures();
    DO(inquiry(LIST("bob"), LIST("evidence")));
    sweep(chat_applied(chat));
    finish_erasures();

    DO(by_admin("ReleaseHold", "inquiry", HOLD(RELEASE, .hold_id = TEXT("inquiry"))));
    const uint64_t round = chat_applied(chat);
    DO(trimming("evidence"));
    sweep_records(RECORD_PREFIX(preserved_stream_record));
    sweep(round);
    finish_erasures();
}

void record_exports(void)
{
    const struct command export = COMMAND(EXPORT, .value = TEXT("hold=kept"));
    DO(by_admin("Export", "", export));
    DO(with_event((struct admin_event){.actor_id = TEXT("bob"), .method = TEXT("Export")},
                  from("bob", export)));
    EXPECT(REFUSED, by_admin("Export", "", COMMAND(EXPORT, .value = none)));
}
