/* Looks for people in a channel's records, and then in its messages. */
#include "chat/holds/participation.h"

#include "base/errors.h"
#include "chat/guests/guest.h"
#include "chat/import/import.h"
#include "chat/messages/records.h"
#include "chat/records/record_queries.h"

#include <string.h>
#include <sys/param.h>

static_assert(PARTICIPANTS_MAX >= HOLD_PEOPLE_MAX, "a search takes at least one whole hold");
static_assert(ACCOUNT_KEY_BYTES <= sizeof(struct reader_key), "an entry takes either digest");

/* ---- the set ---- */

static struct reader_key pad(struct bytes digest)
{
    struct reader_key padded = {0};
    memcpy(padded.bytes, digest.data, MIN(digest.size, sizeof(padded.bytes)));
    return padded;
}

/* Finds the position that the digest has or would have. Returns whether it is there. */
static bool locate(const struct participants *people, const struct reader_key *digest, size_t *out)
{
    size_t low = 0;
    for (size_t high = people->entry_count; low < high;) {
        const size_t middle = low + (high - low) / 2;
        if (memcmp(&people->entries[middle].digest, digest, sizeof(*digest)) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    *out = low;
    return low < people->entry_count &&
           memcmp(&people->entries[low].digest, digest, sizeof(*digest)) == 0;
}

static void insert(struct participants *people, struct reader_key digest, struct reader_key reader)
{
    size_t at;
    (void)locate(people, &digest, &at);
    memmove(&people->entries[at + 1], &people->entries[at],
            (people->entry_count++ - at) * sizeof(people->entries[0]));
    people->entries[at] = (struct participant){.digest = digest, .reader = reader};
}

bool participants_has(const struct participants *people, const struct reader_key *reader)
{
    size_t at;
    return locate(people, reader, &at);
}

bool participants_add(struct participants *people, struct bytes user_id)
{
    const struct reader_key reader = reader_key_of(user_id);
    if (participants_has(people, &reader)) {
        return true;
    }
    if (participants_count(people) == PARTICIPANTS_MAX) {
        return false;
    }
    uint8_t subject[ACCOUNT_KEY_BYTES];
    account_subject_key(user_id, subject);
    insert(people, reader, reader);
    insert(people, pad((struct bytes){subject, sizeof(subject)}), reader);
    return true;
}

/* ---- the scan ---- */

struct step {
    struct chat *chat;
    struct participants *people;
    const struct channel_info *channel;
    struct participation_scan *scan;
    size_t *budget;
    struct buf *traces;
};

/* Returns ERR_CLOSED, which ends a walk, once everybody is found. */
static int note(struct step *step, struct reader_key digest)
{
    struct participants *people = step->people;
    const uint64_t life = channel_info_life(step->channel);
    size_t at;
    if (!locate(people, &digest, &at)) {
        return 0;
    }
    const struct reader_key reader = people->entries[at].reader;
    if (locate(people, &reader, &at) && people->entries[at].found_life != life) {
        people->entries[at].found_life = life;
        buf_append_u64(step->traces, life);
        buf_append(step->traces, &reader, sizeof(reader));
        walk_charge(step->budget, PARTICIPATION_FIND_COST);
        step->scan->is_done = ++step->scan->found_count == participants_count(people);
    }
    return step->scan->is_done ? ERR_CLOSED : 0;
}

/* The name in a webhook's post is whatever its sender chose. */
static int look_at_message(void *context, const struct message *message)
{
    if (message->kind == MESSAGE_JOINED || message->kind == MESSAGE_LEFT) {
        return note(context, reader_key_of(message_payload(message)));
    }
    if (message->kind == MESSAGE_DELETE || message->is_from_hook) {
        return 0;
    }
    const int rc = note(context, reader_key_of(message_author_id(message)));
    return rc == 0 && message->sender_size > 0
               ? note(context, reader_key_of(message_sender_id(message)))
               : rc;
}

/* The key of each begins with a channel and ends with a person. */
static const struct record_type *const sources[] = {
    &member_record,          &hold_trace_record,   &channel_settings_record,
    &imported_member_record, &guest_member_record, &read_mark_record,
};
#define SOURCES (sizeof(sources) / sizeof(sources[0]))

static int look_at_record(void *context, struct bytes key, struct bytes value)
{
    struct step *step = context;
    const struct record_type *type = sources[step->scan->source];
    struct key_parts parts;
    struct channel_settings settings;
    if (record_key_copy(key, &step->scan->after) != 0 || !record_key_parse(type, key, &parts)) {
        return ERR_CORRUPT;
    }
    const bool has_never_joined = type == &channel_settings_record &&
                                  RECORD_DECODE(channel_settings_record, value, &settings) == 0 &&
                                  settings.state == JOIN_NEVER;
    const int rc = has_never_joined ? 0 : note(step, pad(parts.person));
    walk_charge(step->budget, 1);
    return rc == 0 && *step->budget == 0 ? ERR_FULL : rc;
}

/* Anybody may read a public channel, so a read mark is from a member only if the channel was always
 * private. But in early releases it stood for a join, until those are migrated. */
static int do_marks_count(const struct step *step, bool *out)
{
    if (channel_is_private(step->channel)) {
        struct conversation conversation;
        const int rc = CHAT_READ(step->chat, NULL, &conversation, conversation_record,
                                 channel_info_life(step->channel));
        *out = rc == 0 && conversation.former_id.size == 0;
        return rc;
    }
    struct join_migration migration;
    const int rc = CHAT_READ(step->chat, NULL, &migration, join_migration_record);
    *out = rc == 0 && migration.is_done == 0;
    return rc;
}

static int scan_records(struct step *step)
{
    struct participation_scan *scan = step->scan;
    const struct record_type *type = sources[scan->source];
    bool counts = true;
    int rc = type == &read_mark_record ? do_marks_count(step, &counts) : 0;
    if (rc == 0 && counts) {
        rc = chat_walk_records(step->chat, &scan->after,
                               RECORD_PREFIX(*type, channel_info_life(step->channel)),
                               *step->budget, look_at_record, step);
    }
    walk_charge(step->budget, WALK_LOOKUP_COST);
    if (rc == 0) {
        scan->source++;
        scan->after.size = 0;
        scan->messages = walk_stored_range(step->channel);
    }
    return rc;
}

int participation_scan(struct chat *chat, struct participants *people,
                       const struct channel_info *channel, struct participation_scan *scan,
                       size_t *budget, struct buf *traces)
{
    struct step step = {chat, people, channel, scan, budget, traces};
    int rc = 0;
    scan->is_done |= participants_count(people) == 0;
    while (rc == 0 && *budget > 0 && !scan->is_done) {
        if (scan->source < SOURCES) {
            rc = scan_records(&step);
        } else {
            rc = walk_messages(chat, channel, &scan->messages, budget, look_at_message, &step);
            scan->is_done |= rc == 0 && walk_is_done(&scan->messages);
        }
    }
    rc = rc == ERR_CLOSED || rc == ERR_FULL ? 0 : rc;
    return rc == 0 && buf_failed(traces) ? ERR_NOMEM : rc;
}

int participation_check(struct chat *chat, struct participants *people,
                        const struct channel_info *channel, bool *out)
{
    struct participation_scan scan = {0};
    struct buf traces = {0};
    int rc = 0;
    while (rc == 0 && !scan.is_done && traces.size == 0) {
        size_t budget = WALK_STEP_BUDGET;
        rc = participation_scan(chat, people, channel, &scan, &budget, &traces);
    }
    *out = traces.size > 0;
    for (size_t i = 0; *out && i < people->entry_count; i++) {
        people->entries[i].found_life = 0; /* the caller may ask about this channel again */
    }
    buf_finish(&traces);
    return rc;
}
