/* Reads the channel's messages in order. The edits and reactions of each are found by its records,
 * so memory does not grow with the channel. */
#include "import/backup/channel_reader.h"

#include "backup/backup.h"
#include "base/errors.h"
#include "base/hex.h"
#include "base/memory.h"
#include "base/progress.h"
#include "chat/attention/attention.h"
#include "chat/channels/conversation.h"
#include "chat/guests/guest.h"
#include "chat/messages/records.h"
#include "cluster/backup_files.h"
#include "import/read/reader.h"
#include "store/message_extras.h"

#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#define KEY_BYTES 24    /* a sequence, with zeros in front so that keys sort as sequences do */
#define NAMESAKES_MAX 4 /* ids that an error suggests */

struct channel_reader {
    struct backup_file backup;
    struct store *store;
    struct store_read *read;
    const struct channel_query *query; /* this and the next: only while it opens */
    struct source *source;
    struct source_conversation *conversation;
    const char *qualifier; /* of all people: the cluster's id */
    uint64_t number;
    uint64_t life;
    uint64_t trimmed_sequence;
    uint64_t last_sequence;
    uint64_t pins[ATTENTION_PINS_MAX];
    size_t pin_count;
    struct buf erased;  /* a bool for each person */
    struct buf list;    /* a copy of a record, since views end with the next read */
    struct buf limited; /* see channel_facts */
    struct channel_facts facts;
    struct channel_move move;
};

/* ---- the store. After an error, which ends the reading, nothing is found ---- */

static bool is_found(struct channel_reader *reader, int rc)
{
    if (rc != 0 && rc != ERR_NOT_FOUND) {
        reader_fail(reader->source, rc, "it cannot be read: %s", error_text(rc));
    }
    return rc == 0 && !reader_has_failed(reader->source);
}

static struct bytes get_record(struct channel_reader *reader, struct record_key key)
{
    struct bytes value;
    const int rc = reader->store->ops->get_value(reader->read, record_key_bytes(&key), &value);
    return is_found(reader, rc) ? value : (struct bytes){0};
}

/* Returns a new reference; NULL if it is trimmed or deleted. */
static struct message *get_message(struct channel_reader *reader, uint64_t sequence)
{
    struct message *message = NULL;
    if (sequence > reader->trimmed_sequence && sequence <= reader->last_sequence &&
        is_found(reader, reader->store->ops->next_message(reader->read, reader->number,
                                                          sequence - 1, &message)) &&
        !message->is_deleted) {
        return message;
    }
    message_unref(message);
    return NULL;
}

/* Copies a list of sequences to reader->list, and returns their number. */
static size_t load_list(struct channel_reader *reader, struct record_key key)
{
    const struct bytes value = get_record(reader, key);
    buf_reset(&reader->list);
    buf_append(&reader->list, value.data, value.size);
    reader_check_memory(reader->source, !buf_failed(&reader->list));
    return reader->list.size / sizeof(uint64_t);
}

static struct message *get_listed(struct channel_reader *reader, size_t index)
{
    return get_message(reader, load_u64(reader->list.data + index * sizeof(uint64_t)));
}

/* Calls `visit` for each record of a type below a prefix. */
static void walk(struct channel_reader *reader, const struct record_type *type,
                 struct record_key prefix,
                 void (*visit)(struct channel_reader *reader, struct bytes value))
{
    struct record_key last = prefix;
    struct bytes key;
    struct bytes value;
    for (bool is_exclusive = false;
         is_found(reader, reader->store->ops->seek_value(reader->read, record_key_bytes(&last),
                                                         is_exclusive, &key, &value)) &&
         bytes_has_prefix(key, record_key_bytes(&prefix)) &&
         is_found(reader, record_key_copy(key, &last));
         is_exclusive = true) {
        struct key_parts parts;
        if (record_key_parse(type, record_key_bytes(&last), &parts)) {
            visit(reader, value);
        }
    }
}

static char *copy_text(struct bytes text, char *out, size_t out_size)
{
    (void)snprintf(out, out_size, "%.*s", (int)text.size,
                   text.size > 0 ? (const char *)text.data : "");
    return out;
}

static const char *keep(struct channel_reader *reader, struct bytes text)
{
    char copy[READER_NAME_BYTES_MAX + 1];
    return reader_keep(reader->source, copy_text(text, copy, sizeof(copy)));
}

/* ---- people ---- */

/* Returns whether the backup has them as erased already. */
static bool describe_person(struct channel_reader *reader, struct source_person *person)
{
    const struct bytes id = bytes_of_text(person->name);
    const struct bytes value =
        account_is_id(id) ? get_record(reader, RECORD_KEY(account_record, id)) : (struct bytes){0};
    struct account account;
    if (value.size == 0 || !is_found(reader, RECORD_DECODE(account_record, value, &account))) {
        return false;
    }
    /* An erased account is never made again. */
    person->is_unlisted = (account.flags & ACCOUNT_IS_ERASED) != 0;
    person->has_id = true;
    person->qualifier = reader->qualifier;
    person->display_name = keep(reader, account.name);
    person->email = keep(reader, account.email);
    person->is_bot = (account.flags & ACCOUNT_IS_BOT) != 0;
    person->has_left = (account.flags & ACCOUNT_IS_DISABLED) != 0;
    person->is_guest = (account.flags & ACCOUNT_IS_GUEST) != 0;
    person->is_of_other_team = account.roles.size == 0;
    person->guest_until_ms = account.guest_until_ms;
    return (account.flags & ACCOUNT_IS_ERASED) != 0;
}

/* Returns NULL if they are erased. */
static const struct source_person *find_person(struct channel_reader *reader, struct bytes id)
{
    char text[STORE_ID_BYTES_MAX + 1];
    struct source_person *person = reader_person(reader->source, copy_text(id, text, sizeof(text)));
    if (person != NULL && person->index == reader->erased.size) {
        const struct channel_query *query = reader->query;
        bool is_erased = false;
        person->name = reader_keep(reader->source, text); /* a key may be shortened */
        const int rc = query->find_erased(query->context, text, &is_erased);
        if (rc != 0) {
            reader_fail(reader->source, rc, "the reading was stopped");
        }
        buf_append_byte(&reader->erased, describe_person(reader, person) || is_erased);
        reader_check_memory(reader->source, !buf_failed(&reader->erased));
    }
    return person == NULL || reader_has_failed(reader->source) || reader->erased.data[person->index]
               ? NULL
               : person;
}

/* Returns NULL if the author is erased, or whoever wrote it under that id. */
static const struct source_person *find_author(struct channel_reader *reader,
                                               const struct message *message)
{
    return message->sender_size > 0 && find_person(reader, message_sender_id(message)) == NULL
               ? NULL
               : find_person(reader, message_author_id(message));
}

/* ---- members ---- */

static const struct source_person *add_member(struct channel_reader *reader, struct bytes id)
{
    const struct source_person *person = find_person(reader, id);
    if (person == NULL) {
        reader_skip(reader->source, "members who were erased", reader->conversation->name);
    } else if (reader->query->has_left(reader->query->context, id, reader->trimmed_sequence + 1)) {
        reader_skip(reader->source, "members who have left the channel since", person->name);
        return NULL;
    }
    reader_add_member(reader->source, reader->conversation, person);
    return person;
}

static void visit_member(struct channel_reader *reader, struct bytes value)
{
    struct channel_member member;
    if (!is_found(reader, RECORD_DECODE(member_record, value, &member))) {
        return;
    }
    if (member.floor > reader->trimmed_sequence + 1) {
        account_list_add(&reader->limited, member.subject);
    } else {
        (void)add_member(reader, member.subject);
    }
}

/* Older releases have no index of who has joined, and only accounts can be imported anyway. A
 * guest's join is not access: only their membership is. */
static void visit_account(struct channel_reader *reader, struct bytes value)
{
    struct account account;
    if (!is_found(reader, RECORD_DECODE(account_record, value, &account))) {
        return;
    }
    char text[ACCOUNT_ID_BYTES_MAX + 1];
    const struct bytes id = bytes_of_text(copy_text(account.id, text, sizeof(text)));
    const struct reader_key key = reader_key_of(id);
    struct channel_settings settings = {0};
    if ((account.flags & ACCOUNT_IS_GUEST) != 0) {
        uint8_t subject[ACCOUNT_KEY_BYTES];
        account_subject_key(id, subject);
        if (get_record(reader, RECORD_KEY(guest_member_record, reader->life, subject)).size > 0) {
            (void)add_member(reader, id);
        }
        return;
    }
    value = get_record(reader, RECORD_KEY(channel_settings_record, reader->life, &key));
    if (is_found(reader, RECORD_DECODE(channel_settings_record, value, &settings)) &&
        settings.state == JOIN_CURRENT) {
        (void)add_member(reader, id);
    }
}

static void read_members(struct channel_reader *reader, const uint8_t owner[ACCOUNT_KEY_BYTES])
{
    struct source_conversation *conversation = reader->conversation;
    if (conversation->kind == SOURCE_PUBLIC) {
        walk(reader, &account_record, RECORD_PREFIX(account_record), visit_account);
    } else if (reader->facts.was_public) {
        struct bytes list = reader->move.member_ids;
        for (struct bytes id; account_list_next(&list, &id);) {
            const struct source_person *person = add_member(reader, id);
            conversation->creator = conversation->creator != NULL ? conversation->creator : person;
        }
    } else {
        walk(reader, &member_record, RECORD_PREFIX(member_record, reader->life), visit_member);
        struct channel_member member;
        const struct bytes value =
            get_record(reader, RECORD_KEY(member_record, reader->life, owner));
        if (value.size > 0 && is_found(reader, RECORD_DECODE(member_record, value, &member))) {
            conversation->creator = find_person(reader, member.subject);
        }
    }
    reader_check_memory(reader->source, !buf_failed(&reader->limited));
}

/* ---- messages ---- */

static char *write_key(uint64_t sequence, char out[KEY_BYTES])
{
    (void)snprintf(out, KEY_BYTES, "%020" PRIu64, sequence);
    return out;
}

/* Names a message in the report. */
static const char *label(const struct message *message, char out[2 * KEY_BYTES])
{
    (void)snprintf(out, 2 * (size_t)KEY_BYTES, "sequence %" PRIu64, message->sequence);
    return out;
}

/* Returns a new reference to what has the current text. An erased person's edit does not count. */
static struct message *find_current(struct channel_reader *reader, struct message *message)
{
    for (size_t i =
             load_list(reader, RECORD_KEY(edit_list_record, reader->life, message->sequence));
         i > 0; i--) {
        struct message *edit = get_listed(reader, i - 1);
        if (edit != NULL && find_author(reader, edit) != NULL) {
            return edit;
        }
        message_unref(edit);
    }
    return message_ref(message);
}

static void add_reactions(struct channel_reader *reader, const struct message *message)
{
    const size_t count =
        load_list(reader, RECORD_KEY(reaction_list_record, reader->life, message->sequence));
    for (size_t i = 0; i < count; i++) {
        struct message *reaction = get_listed(reader, i);
        const struct source_person *author =
            reaction != NULL ? find_author(reader, reaction) : NULL;
        char example[2 * KEY_BYTES];
        if (author != NULL) {
            reader_add_emoji(reader->source, author, message_payload(reaction));
        } else if (reaction != NULL) {
            reader_skip(reader->source, "reactions of people who were erased",
                        label(reaction, example));
        }
        message_unref(reaction);
    }
}

/* A path is the message's sequence and the file's place in it. */
static void add_files(struct channel_reader *reader, const struct message *message)
{
    struct bytes list = message_files(message);
    struct message_file file;
    for (unsigned i = 0; message_files_next(&list, &file); i++) {
        const struct file record = backup_files_find(reader->store, reader->read, file.id);
        char name[FILE_TEXT_BYTES_MAX + 1];
        char type[FILE_TEXT_BYTES_MAX + 1];
        char path[2 * KEY_BYTES];
        (void)snprintf(path, sizeof(path), "%" PRIu64 "/%u", message->sequence, i);
        reader_add_file(
            reader->source,
            &(struct source_file){.name = copy_text(file.name, name, sizeof(name)),
                                  .content_type = copy_text(file.content_type, type, sizeof(type)),
                                  .path = record.state != FILE_DISCARDED ? path : "",
                                  .url = "",
                                  .link = "",
                                  .duration_ms = file.duration_ms,
                                  .size_bytes = file.size_bytes});
    }
}

static bool comes_back(struct channel_reader *reader, uint64_t sequence)
{
    struct message *message = get_message(reader, sequence);
    const bool does =
        message != NULL && message->kind == MESSAGE_PLAIN && find_author(reader, message) != NULL;
    message_unref(message);
    return does;
}

/* An import has only replies in threads. Any other keeps its target as one that is also in the
 * channel. */
static uint64_t find_parent(struct channel_reader *reader, const struct message *message)
{
    char example[2 * KEY_BYTES];
    if (!comes_back(reader, message->target_sequence)) {
        return message->thread_sequence;
    }
    if (message->thread_sequence == 0) {
        reader_note(reader->source, "replies outside a thread, which are now in one too",
                    label(message, example));
    }
    return message->target_sequence;
}

static void add_message(struct channel_reader *reader, struct message *message)
{
    char example[2 * KEY_BYTES];
    char key[KEY_BYTES];
    char parent_key[KEY_BYTES];
    struct reader_message added = {.conversation = reader->conversation,
                                   .author = find_author(reader, message),
                                   .key = write_key(message->sequence, key),
                                   .unix_us = (uint64_t)message->timestamp_ms * 1000,
                                   .is_key_unique = true,
                                   .is_verbatim = true,
                                   .is_broadcast = !message->is_thread_only};
    if (added.author == NULL) {
        reader_skip(reader->source, "messages of people who were erased", label(message, example));
        return;
    }
    const uint64_t parent = find_parent(reader, message);
    added.parent_key = parent != 0 ? write_key(parent, parent_key) : "";
    for (size_t i = 0; i < reader->pin_count; i++) {
        added.is_pinned = added.is_pinned || reader->pins[i] == message->sequence;
    }
    struct message *current = find_current(reader, message);
    if (message->is_from_hook || message->sender_size > 0 ||
        !bytes_equal(message_author_id(current), message_author_id(message))) {
        reader_note(reader->source,
                    "messages that no longer show that a hook or somebody else wrote the text",
                    label(message, example));
    }
    if (current != message) {
        reader_note(reader->source, "messages that no longer show that they were edited",
                    label(message, example));
    }
    const struct bytes extras = message_extras(current);
    added.metadata = message_extras_metadata(extras);
    added.link_previews = message_extras_link_previews(extras);
    if ((extras.size > 0 && !message_extras_begin_with(extras, EXTRA_LINK_PREVIEWS) &&
         !message_extras_begin_with(extras, EXTRA_METADATA)) ||
        message_is_aside(message)) {
        reader_note(
            reader->source,
            "messages with blocks or buttons, interactions and private answers, of which only the "
            "text is kept",
            label(message, example));
    }
    const struct source_person *mentions[SOURCE_MENTIONS_MAX];
    struct bytes list = message_mentions(current).user_ids;
    for (struct bytes id;
         added.mention_count < SOURCE_MENTIONS_MAX && account_list_next(&list, &id);) {
        mentions[added.mention_count] = account_is_id(id) ? find_person(reader, id) : NULL;
        added.mention_count += mentions[added.mention_count] != NULL;
    }
    added.mentions = mentions;
    buf_append(reader_text(reader->source), message_payload(current).data, current->payload_size);
    add_reactions(reader, message);
    add_files(reader, message);
    (void)reader_add_message(reader->source, &added);
    message_unref(current);
}

static void read_messages(struct channel_reader *reader)
{
    struct bytes pins = get_record(reader, RECORD_KEY(pin_list_record, reader->life));
    for (struct pin pin; reader->pin_count < ATTENTION_PINS_MAX && pin_list_next(&pins, &pin);) {
        reader->pins[reader->pin_count++] = pin.sequence;
    }
    struct progress progress;
    progress_begin_count(&progress, "reading", reader->last_sequence - reader->trimmed_sequence);
    for (uint64_t sequence = reader->trimmed_sequence + 1;
         sequence <= reader->last_sequence && !reader_has_failed(reader->source); sequence++) {
        struct message *message = get_message(reader, sequence);
        if (message != NULL && message->kind == MESSAGE_PLAIN) {
            add_message(reader, message);
        }
        message_unref(message);
        progress_advance(&progress, 1);
    }
    progress_end(&progress);
}

/* ---- the channel ---- */

/* An id from before the channel was made private finds it too: its tombstone is named by the new
 * one. Other deleted channels have no name. `out->id` is not valid afterwards. */
static bool find_channel(struct channel_reader *reader, struct store_channel *out)
{
    const struct store_ops *ops = reader->store->ops;
    struct bytes id = bytes_of_text(reader->query->channel_id);
    char moved[PRIVATE_ID_BYTES + 1];
    if (id.size <= STORE_ID_BYTES_MAX && bytes_is_utf8(id) &&
        is_found(reader, ops->get_channel(reader->read, id, out))) {
        if (!out->state.is_deleted) {
            reader->facts.was_public = true;
            return true;
        }
        id = out->name.size > 0 ? bytes_of_text(copy_text(out->name, moved, sizeof(moved))) : id;
    }
    struct private_id memory;
    return conversation_may_be_private(id) &&
           is_found(reader,
                    ops->get_channel(reader->read, conversation_mark_id(id, &memory), out)) &&
           !out->state.is_deleted;
}

/* People know a private channel by its name, and a deleted one is listed nowhere else. */
static void refuse_unknown(struct channel_reader *reader)
{
    const char *wanted = reader->query->channel_id;
    SCOPED(buf) last = {}, ids = {};
    struct store_channel channel;
    size_t count = 0;
    while (count < NAMESAKES_MAX && !buf_failed(&last) &&
           is_found(reader, reader->store->ops->seek_channel(reader->read, buf_bytes(&last),
                                                             last.size > 0, &channel))) {
        buf_reset(&last);
        buf_append(&last, channel.id.data, channel.id.size);
        if (channel.name.size > 0 && bytes_equal(channel.name, bytes_of_text(wanted))) {
            const struct bytes id = conversation_plain_id(channel.id);
            buf_printf(&ids, "%s%.*s", count++ > 0 ? " or " : "", (int)id.size,
                       (const char *)id.data);
        }
    }
    if (count > 0) {
        reader_fail(reader->source, ERR_NOT_FOUND, "%s is a name; give -channel its id, %s", wanted,
                    buf_text(&ids));
    } else {
        reader_fail(reader->source, ERR_NOT_FOUND,
                    "it has no channel %s; `raftogramctl backup export` lists its channels",
                    wanted);
    }
}

/* Another backup or another name is another channel, and the same ones continue it. */
static void add_conversation(struct channel_reader *reader, const struct store_channel *channel)
{
    const struct channel_query *query = reader->query;
    const struct store_retention *retention = &channel->state.retention;
    reader->number = channel->number;
    reader->life = channel_life(channel->number, channel->state.created_index);
    reader->trimmed_sequence = channel->state.trimmed_sequence;
    reader->last_sequence = channel->state.last_sequence;
    reader->facts.has_own_rules =
        retention->max_messages != 0 || retention->max_bytes != 0 || retention->max_age_ms != 0;
    const int rc =
        query->find_present(query->context, reader->life, reader->facts.was_public, &reader->move);
    if (rc != 0) {
        reader_fail(reader->source, rc, "the reading was stopped");
        return;
    }
    SCOPED(buf) key = {};
    buf_printf(&key, "%016" PRIx64 "/%" PRIu64 "/%s", reader->backup.info.state_hash, reader->life,
               query->new_name);
    reader->conversation = reader_conversation(
        reader->source, buf_text(&key),
        reader->facts.was_public && !reader->move.has_become_private ? SOURCE_PUBLIC
                                                                     : SOURCE_PRIVATE);
    reader_check_memory(reader->source, !buf_failed(&key));
    if (reader->conversation != NULL) {
        reader->conversation->has_id = true;
        reader->conversation->name = reader_keep(reader->source, query->channel_id);
        reader->conversation->display_name = keep(reader, channel->name);
    }
}

static void read_channel(struct source *source, void *context)
{
    struct channel_reader *reader = context;
    struct store_channel channel;
    char cluster_id[2 * CLUSTER_ID_BYTES + 1];
    hex_write(reader->backup.info.cluster_id, CLUSTER_ID_BYTES, cluster_id);
    reader->source = source;
    reader->qualifier = reader_keep(source, cluster_id);
    if (!find_channel(reader, &channel)) {
        refuse_unknown(reader);
        return;
    }
    add_conversation(reader, &channel);
    struct conversation record;
    const struct bytes value = get_record(reader, RECORD_KEY(conversation_record, reader->life));
    if (!is_found(reader, RECORD_DECODE(conversation_record, value, &record))) {
        return;
    }
    if ((record.flags & CONVERSATION_IS_DIRECT) != 0) {
        reader_fail(source, ERR_INVALID, "%s is a direct channel, which cannot be imported",
                    reader->query->channel_id);
        return;
    }
    uint8_t owner[ACCOUNT_KEY_BYTES] = {0};
    if (record.owner.size == sizeof(owner)) {
        memcpy(owner, record.owner.data, sizeof(owner));
    }
    reader->facts.has_own_rules |=
        record.rules != 0 || (record.flags & CONVERSATION_SINCE_JOIN) != 0;
    reader->conversation->is_archived = (record.flags & CONVERSATION_IS_ARCHIVED) != 0;
    reader->conversation->topic = keep(reader, record.topic);
    reader->conversation->shares_reads = (record.flags & CONVERSATION_SHARES_READS) != 0;
    reader_set_metadata(source, reader->conversation, record.metadata);
    read_members(reader, owner);
    read_messages(reader);
}

/* The errors of backup.h begin with the path, and those of a source do not. */
static int open_store(struct channel_reader *reader, const char *path, struct export_error *error)
{
    char text[BACKUP_ERROR_BYTES_MAX + PATH_MAX] = "";
    int rc = backup_open(fs_posix(), path, &reader->backup, text, sizeof(text));
    rc = rc == 0 ? backup_check_chunks(&reader->backup, NULL, text, sizeof(text)) : rc;
    rc = rc == 0 ? backup_open_store(&reader->backup, &reader->store, text, sizeof(text)) : rc;
    rc = rc == 0 ? reader->store->ops->read_begin(reader->store, &reader->read) : rc;
    if (rc != 0) {
        const size_t size = strlen(path);
        const char *cause = strncmp(text, path, size) == 0 && text[size] == ':' ? text + size + 2
                            : text[0] != '\0'                                   ? text
                                                                                : error_text(rc);
        (void)snprintf(error->text, sizeof(error->text), "%.500s", cause);
    }
    return rc;
}

int channel_reader_open(const char *path, const struct channel_query *query,
                        struct channel_reader **out, struct source **source,
                        struct export_error *error)
{
    struct channel_reader *reader = NEW(struct channel_reader);
    reader->query = query;
    int rc = open_store(reader, path, error);
    rc = rc == 0 ? reader_open(read_channel, reader, source, error) : rc;
    if (rc != 0) {
        channel_reader_close(reader);
        return rc;
    }
    reader->query = NULL;
    reader->source = NULL;
    *out = reader;
    return 0;
}

void channel_reader_close(struct channel_reader *reader)
{
    if (reader == NULL) {
        return;
    }
    if (reader->read != NULL) {
        reader->store->ops->read_end(reader->read);
    }
    if (reader->store != NULL) {
        reader->store->ops->close(reader->store);
    }
    if (reader->backup.file != NULL) {
        backup_close(&reader->backup);
    }
    buf_finish(&reader->erased);
    buf_finish(&reader->list);
    buf_finish(&reader->limited);
    free(reader);
}

struct channel_facts channel_reader_facts(const struct channel_reader *reader)
{
    struct channel_facts facts = reader->facts;
    facts.taken_ms = reader->backup.info.taken_ms;
    facts.limited_ids = buf_bytes(&reader->limited);
    return facts;
}

int channel_reader_copy_file(struct channel_reader *reader, const struct source_file *file,
                             FILE *out)
{
    char *end;
    const uint64_t sequence = strtoull(file->path, &end, 10);
    struct message *message;
    int rc = reader->store->ops->next_message(reader->read, reader->number, sequence - 1, &message);
    if (rc != 0) {
        return rc;
    }
    struct bytes list = message_files(message);
    struct message_file stored;
    for (uint64_t left = strtoull(end + 1, NULL, 10) + 1; left > 0 && rc == 0; left--) {
        rc = message_files_next(&list, &stored) ? 0 : ERR_CORRUPT;
    }
    rc = rc == 0 ? backup_files_copy(&reader->backup, reader->store, reader->read, &stored, out)
                 : rc;
    message_unref(message);
    return rc;
}
