/* What holds promise, whatever the command. After each entry, every message, version and attached
 * file that a covered channel had is still there, readable, kept or preserved. Nothing is preserved
 * elsewhere, once the leader's sweep has ended. */
#include "chat/files/file_queries.h"
#include "chat/holds/hold.h"
#include "chat/records/record_queries.h"
#include "generators/holds.h"
#include "store/row.h"

#include <string.h>

struct item {
    uint64_t hash; /* 0: it is nowhere */
    bool is_preserved;
    bool is_rewritten; /* a copy may have an earlier text, and then stands for it */
    bool has_file;     /* with all its bytes */
};

struct contents {
    bool is_covered;
    uint64_t last_sequence;
    struct item items[TEAM_SEQUENCE_MAX + 1];
};

struct model {
    struct contents channels[TEAM_CHANNELS];
};

static bool generate(void *model, struct team_draft *draft)
{
    return false;
}

/* ---- what a channel has ---- */

struct survey {
    struct chat *chat;
    uint64_t life;
    struct contents *out;
};

/* attachments.c sends one file with a message, whose bytes are its id. */
static bool has_file(const struct survey *survey, const struct message *message)
{
    struct bytes list = message_files(message);
    struct message_file listed;
    struct buf memory = {0};
    struct buf chunk = {0};
    struct file file;
    const bool is_whole =
        message_files_next(&list, &listed) &&
        team_is_found(chat_find_file(survey->chat, listed.id, &memory, &file)) &&
        (file.state == FILE_ATTACHED || file.state == FILE_PRESERVED) &&
        file.life == survey->life && file.sequence == message->sequence &&
        team_is_found(chat_read_file_chunk(survey->chat, listed.id, &file, 0, &chunk)) &&
        bytes_equal(buf_bytes(&chunk), (struct bytes){listed.id, FILE_ID_BYTES});
    buf_finish(&chunk);
    buf_finish(&memory);
    return is_whole;
}

/* The copy of a streamed answer has the text that it had grown to, and a moderator's edit makes one
 * too. holds_test checks that text. */
static bool may_be_streamed(const struct message *message)
{
    return team_find_bot(message_author_id(message)) != TEAM_NONE;
}

static void note_message(void *context, const struct message *message)
{
    const struct survey *survey = context;
    if (!message->is_deleted) {
        survey->out->items[message->sequence] =
            (struct item){.hash = may_be_streamed(message) ? 1 : message_hash(message) | 1,
                          .is_rewritten = message->is_rewritten,
                          .has_file = has_file(survey, message)};
    }
}

static void note_copy(struct survey *survey, struct bytes value)
{
    struct row_message row;
    CHECK(row_message_decode(value, &row) == 0);
    CHECK(row.sequence <= survey->out->last_sequence);
    struct message *message = row_message_create(&row);
    CHECK(message != NULL);
    const struct item stored = survey->out->items[row.sequence];
    CHECK(stored.hash == 0 || stored.is_rewritten || may_be_streamed(message));
    note_message(survey, message);
    survey->out->items[row.sequence].is_preserved = true;
    message_unref(message);
}

static void read_contents(struct chat *chat, const struct channel_info *info, struct contents *out)
{
    struct survey survey = {chat, team_life(info), out};
    struct record_key key = {0};
    struct buf value = {0};
    const struct record_key prefix = RECORD_PREFIX(preserved_message_record, survey.life);
    CHECK(info->last_sequence <= TEAM_SEQUENCE_MAX);
    out->last_sequence = info->last_sequence;
    memset(out->items, 0, (info->last_sequence + 1) * sizeof(out->items[0]));
    team_walk_stored_messages(chat, info, note_message, &survey);
    while (team_is_found(chat_next_record(chat, &prefix, &key, &value))) {
        note_copy(&survey, buf_bytes(&value));
    }
    buf_finish(&value);
}

/* Returns the first sequence whose message or file `after` lacks; 0: there is none. */
static uint64_t find_loss(const struct contents *before, const struct contents *after)
{
    for (uint64_t i = 1; i <= before->last_sequence; i++) {
        const struct item had = before->items[i];
        const struct item left = i <= after->last_sequence ? after->items[i] : (struct item){0};
        if (had.hash != 0 && (left.hash != had.hash || (had.has_file && !left.has_file))) {
            return i;
        }
    }
    return 0;
}

/* ---- the model ---- */

static void follow_channel(struct contents *contents, const struct team_entry *entry, int channel)
{
    struct contents now;
    read_contents(entry->reference, &entry->after->channels[channel], &now);
    now.is_covered = team_is_covered(entry->sim, channel);
    /* A held person's message covers the channel before it pushes others out. In an import, earlier
     * messages of the batch may have done so. */
    const bool keeps_all =
        contents->is_covered || (now.is_covered && entry->command.kind != COMMAND_IMPORT_MESSAGES);
    const uint64_t lost = keeps_all ? find_loss(contents, &now) : 0;
    if (lost != 0) {
        sim_violation(entry->sim, "entry %llu has destroyed message %llu of covered channel %d",
                      (unsigned long long)entry->index, (unsigned long long)lost, channel);
    }
    const bool may_wait = team_may_wait(entry->sim, channel);
    for (uint64_t i = 1; i <= now.last_sequence; i++) {
        if (now.items[i].is_preserved && !may_wait) {
            sim_violation(entry->sim, "after entry %llu, channel %d keeps message %llu for no hold",
                          (unsigned long long)entry->index, channel, (unsigned long long)i);
        }
        if (entry->command.kind == COMMAND_ERASURE && now.items[i].is_preserved &&
            !contents->items[i].is_preserved) {
            sim_violation(entry->sim, "entry %llu has erased message %llu of covered channel %d",
                          (unsigned long long)entry->index, (unsigned long long)i, channel);
        }
        contents->items[i] = now.items[i];
    }
    contents->is_covered = now.is_covered;
    contents->last_sequence = now.last_sequence;
}

static void follow(void *context, const struct team_entry *entry)
{
    struct model *model = context;
    const int from = team_moved_from(entry);
    if (from != TEAM_NONE) {
        model->channels[TEAM_MOVED_CHANNEL] = model->channels[from];
        model->channels[from].last_sequence = 0;
    }
    for (int i = 0; i < TEAM_CHANNELS; i++) {
        follow_channel(&model->channels[i], entry, i);
    }
}

static void compare(const void *context, const struct team_replica *replica)
{
    const struct model *model = context;
    for (int i = 0; replica->node != NULL && i < TEAM_CHANNELS; i++) {
        struct contents found;
        read_contents(replica->chat, &replica->state->channels[i], &found);
        if (find_loss(&model->channels[i], &found) != 0 ||
            find_loss(&found, &model->channels[i]) != 0) {
            sim_violation(replica->sim, "channel %d has other messages or files on %s", i,
                          replica->name);
        }
    }
}

const struct generator preservation_generator = {
    .seed_min = TEAM_HOLDS_SEED_MIN,
    .model_bytes = sizeof(struct model),
    .knows_trash = true,
    .knows_policy = true,
    .knows_bots = true,
    .generate = generate,
    .follow = follow,
    .compare = compare,
};
