/* Links the rows of a conversation. */
#include "export/timeline.h"

#include "base/unnamed_file.h"
#include "base/utf8.h"
#include "chat/holds/hold_queries.h"
#include "chat/streams/stream.h"
#include "export/files.h"
#include "store/message_extras.h"
#include "store/row.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#define MS_US 1000

/* The space is allocated first, because a full disk would otherwise end the program with SIGBUS. */
static void map_entries(struct timeline *timeline, const char *directory, size_t size_bytes)
{
    const int fd = unnamed_file_create(directory);
    int error = fd < 0 ? errno : posix_fallocate(fd, 0, (off_t)size_bytes);
    if (error == 0) {
        void *memory = mmap(NULL, size_bytes, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
        error = memory == MAP_FAILED ? errno : 0;
        timeline->entries = memory == MAP_FAILED ? NULL : memory;
        timeline->mapped_bytes = size_bytes;
    }
    if (error != 0) {
        export_source_fail(timeline->source, "cannot write a temporary file in %s: %s", directory,
                           strerror(error));
    }
    if (fd >= 0) {
        (void)close(fd);
    }
}

void timeline_open(struct timeline *timeline, struct export_source *source, const char *directory)
{
    *timeline = (struct timeline){.source = source, .gone_places = json_object()};
    uint64_t total = 0;
    uint64_t longest = 0;
    for (size_t i = 0; i < source->conversation_count; i++) {
        const struct export_conversation *conversation = &source->conversations[i];
        const uint64_t count = conversation->last_sequence - conversation->gone_sequence;
        if (count > TIMELINE_ROWS_MAX) {
            export_source_fail(source, "%s has too many messages for an export", conversation->id);
            return;
        }
        total += count;
        /* Each row refers to at most one message that is gone. */
        const uint64_t gone = conversation->gone_sequence;
        const uint64_t entry_count = count + (gone < count ? gone : count);
        longest = entry_count > longest ? entry_count : longest;
    }
    map_entries(timeline, directory, (longest + 1) * sizeof(struct timeline_entry));
    progress_begin_count(&timeline->progress, "exporting", total);
}

void timeline_close(struct timeline *timeline)
{
    progress_end(&timeline->progress);
    json_decref(timeline->gone_places);
    if (timeline->entries != NULL) {
        (void)munmap(timeline->entries, timeline->mapped_bytes);
    }
}

uint64_t timeline_sequence(const struct timeline *timeline, const struct timeline_entry *entry)
{
    return entry->is_gone
               ? entry->gone_sequence
               : timeline->conversation->gone_sequence + (uint64_t)(entry - timeline->entries);
}

/* Returns the index of an entry, or 0. */
static uint32_t find(const struct timeline *timeline, uint64_t sequence)
{
    const uint64_t gone = timeline->conversation->gone_sequence;
    if (sequence > gone) {
        return sequence - gone <= timeline->count ? (uint32_t)(sequence - gone) : 0;
    }
    return sequence == 0 ? 0
                         : (uint32_t)json_integer_value(json_object_getn(
                               timeline->gone_places, (const char *)&sequence, sizeof(sequence)));
}

const struct timeline_entry *timeline_find(const struct timeline *timeline, uint64_t sequence)
{
    const uint32_t index = find(timeline, sequence);
    return index != 0 ? &timeline->entries[index] : NULL;
}

/* Returns a new reference, or NULL if no hold has kept the row or it is not wanted. */
static struct message *read_preserved(const struct timeline *timeline, uint64_t sequence)
{
    struct export_source *source = timeline->source;
    if (!source->selection.has_deleted) {
        return NULL;
    }
    const struct bytes body = export_source_get(
        source, RECORD_KEY(preserved_message_record, timeline->conversation->life, sequence));
    struct row_message row;
    if (body.size == 0 || !export_source_ok(source, row_message_decode(body, &row))) {
        return NULL;
    }
    struct message *message = row_message_create(&row);
    (void)export_source_has_memory(source, message != NULL);
    return message;
}

struct message *timeline_read(const struct timeline *timeline, const struct timeline_entry *entry)
{
    const uint64_t sequence = timeline_sequence(timeline, entry);
    return entry->is_preserved
               ? read_preserved(timeline, sequence)
               : export_source_read_row(timeline->source, timeline->conversation, sequence);
}

bool timeline_append_text(const struct message *row, struct buf *out)
{
    const struct bytes payload = message_payload(row);
    struct message_extras extras;
    if (payload.size == 0 && message_extras_decode(message_extras(row), &extras) &&
        extras.has_interaction) {
        const struct message_interaction *sent = &extras.interaction;
        const char *parts[] = {sent->command, sent->text, sent->action_id, sent->value};
        for (size_t i = 0, start = out->size; i < sizeof(parts) / sizeof(parts[0]); i++) {
            if (parts[i] != NULL && parts[i][0] != '\0') {
                buf_append_text(out, out->size > start ? " " : i == 0 ? "/" : "");
                utf8_append_repaired(out, bytes_of_text(parts[i]));
            }
        }
    }
    if (!bytes_is_utf8(payload)) {
        utf8_append_repaired(out, payload);
        return false;
    }
    buf_append(out, payload.data, payload.size);
    return true;
}

/* ---- loading ---- */

static bool stands_alone(uint8_t kind)
{
    return kind == MESSAGE_PLAIN || kind == MESSAGE_JOINED || kind == MESSAGE_LEFT;
}

static bool is_part(uint8_t kind)
{
    return kind == MESSAGE_EDIT || kind == MESSAGE_REACTION;
}

/* As find(), but adds a stand-in for a message that is gone. */
static uint32_t find_or_add(struct timeline *timeline, uint64_t sequence)
{
    const struct export_conversation *conversation = timeline->conversation;
    const uint32_t found = find(timeline, sequence);
    if (found != 0 || sequence == 0 || sequence > conversation->gone_sequence) {
        return found;
    }
    const uint64_t row_count = conversation->last_sequence - conversation->gone_sequence;
    const uint32_t index = (uint32_t)(row_count + ++timeline->gone_count);
    timeline->entries[index] =
        (struct timeline_entry){.gone_sequence = sequence, .is_stand_in = true, .is_gone = true};
    const int rc = json_object_setn_new_nocheck(timeline->gone_places, (const char *)&sequence,
                                                sizeof(sequence), json_integer(index));
    (void)export_source_has_memory(timeline->source, rc == 0);
    return index;
}

static uint32_t find_parent(struct timeline *timeline, const struct message *row)
{
    if (row->kind == MESSAGE_PLAIN && row->thread_sequence != 0) {
        return find_or_add(timeline, row->thread_sequence);
    }
    return is_part(row->kind) && timeline->source->selection.has_deleted
               ? find_or_add(timeline, row->target_sequence)
               : find(timeline, row->target_sequence);
}

static void link_to_parent(struct timeline *timeline, uint32_t index)
{
    struct timeline_entry *parent = &timeline->entries[timeline->entries[index].parent];
    if (parent->last_child != 0) {
        timeline->entries[parent->last_child].next_sibling = index;
    } else {
        parent->first_child = index;
    }
    parent->last_child = index;
}

static void add_entry(struct timeline *timeline, const struct message *row)
{
    struct export_source *source = timeline->source;
    const uint32_t index = (uint32_t)timeline->count + 1;
    const uint64_t earliest_us = timeline->entries[index - 1].unix_us + stands_alone(row->kind);
    const uint64_t own_us = row->timestamp_ms > 0 ? (uint64_t)row->timestamp_ms * MS_US : 0;
    /* A hold also keeps the text of a streamed answer that a moderator's edit has ended. */
    const bool may_be_preserved = row->is_deleted || row->is_rewritten || row->extras_size > 0;
    struct message *preserved = may_be_preserved ? read_preserved(timeline, row->sequence) : NULL;
    const struct message *read = preserved != NULL ? preserved : row;
    const struct timeline_entry entry = {
        .unix_us = own_us > earliest_us ? own_us : earliest_us,
        .author = export_source_person(source, message_author_id(row)),
        .parent = find_parent(timeline, row),
        .kind = row->kind,
        .is_in_range = row->timestamp_ms >= source->selection.since_ms &&
                       row->timestamp_ms < source->selection.before_ms,
        .is_deleted = row->is_deleted,
        .is_expired = row->sequence <= timeline->conversation->trimmed_sequence,
        .is_preserved = preserved != NULL,
        .is_rewritten = read->is_rewritten,
        .is_stand_in = row->is_deleted && preserved == NULL,
        .is_quote = row->kind == MESSAGE_PLAIN && row->thread_sequence == 0,
        .is_thread_only = row->is_thread_only,
        .has_files = read->files_size > 0,
    };
    message_unref(preserved);
    if (row->is_from_hook && entry.author != NULL && !entry.author->has_account) {
        entry.author->flags |= ACCOUNT_IS_BOT;
    }
    timeline->entries[index] = entry;
    timeline->count = index;
    if (entry.parent != 0 && !stands_alone(entry.kind)) {
        link_to_parent(timeline, index);
    }
}

/* ---- what is shown ---- */

/* For an edit, a reaction or a deletion. */
static void decide_about_part(struct timeline *timeline, struct timeline_entry *part)
{
    struct timeline_entry *target = &timeline->entries[part->parent];
    part->is_shown = part->parent != 0 && !part->is_stand_in;
    if (part->parent == 0) {
        return;
    }
    /* A reaction that was taken back in the range is decided later, and passes this on. */
    target->is_in_range |= part->is_in_range;
    if (target->kind != MESSAGE_PLAIN || !is_part(part->kind)) {
        return;
    }
    if (target->is_stand_in) {
        const bool is_kept = part->is_preserved || part->is_expired || target->is_gone;
        part->is_shown &= is_kept && timeline->source->selection.has_deleted;
        target->has_kept_parts |= part->is_shown;
    }
    /* With its message, it has lost its payload without a deletion of its own. */
    if ((target->is_expired || target->is_gone) && part->first_child == 0) {
        part->is_deleted = false;
    }
}

/* For a message or a notice. Its replies have been decided, and may have made it shown. */
static void decide_about_message(struct timeline *timeline, struct timeline_entry *entry)
{
    struct export_source *source = timeline->source;
    const bool has_content = !entry->is_stand_in || entry->has_kept_parts;
    entry->is_shown |= entry->is_in_range && has_content;
    if (entry->kind != MESSAGE_PLAIN) {
        return;
    }
    if (entry->is_shown && entry->parent != 0 && !entry->is_quote) {
        timeline->entries[entry->parent].is_shown = true;
    }
    if (entry->is_stand_in) {
        source->counts.stand_ins += entry->is_shown;
        source->omitted[OMITTED_DELETED_MESSAGES].count +=
            !entry->is_gone && (entry->is_in_range || entry->is_shown);
    } else if (entry->is_shown) {
        source->counts.messages++;
        source->counts.deleted_messages += timeline_is_removed(entry);
        source->counts.expired_messages += entry->is_expired;
        source->omitted[OMITTED_REWRITTEN_TEXTS].count += entry->is_rewritten;
    } else {
        source->omitted[OMITTED_OUTSIDE_RANGE].count++;
    }
}

/* The root has been linked before, and may itself be in a thread if it is a quote. */
static void link_reply(struct timeline *timeline, uint32_t index)
{
    struct timeline_entry *reply = &timeline->entries[index];
    const struct timeline_entry *root = &timeline->entries[reply->parent];
    const bool can_join = timeline->has_only_threads && root->kind == MESSAGE_PLAIN &&
                          root->is_shown && !root->is_stand_in && !timeline_is_removed(root);
    if (reply->is_quote && !can_join) {
        reply->parent = 0;
        return;
    }
    reply->parent = root->parent != 0 ? root->parent : reply->parent;
    link_to_parent(timeline, index);
}

/* An entry is only about earlier ones, so going backwards decides everything in one pass. */
static void decide(struct timeline *timeline)
{
    struct timeline_entry *entries = timeline->entries;
    for (size_t i = timeline->count; i > 0; i--) {
        (stands_alone(entries[i].kind) ? decide_about_message : decide_about_part)(timeline,
                                                                                   &entries[i]);
    }
    /* These are older than all rows. Mattermost sorts by milliseconds. */
    for (size_t i = 1; i <= timeline->gone_count; i++) {
        struct timeline_entry *gone = &entries[timeline->count + i];
        gone->unix_us = entries[1].unix_us - MS_US - (timeline->gone_count - i);
        decide_about_message(timeline, gone);
    }
    for (uint32_t i = 1; i <= timeline->count; i++) {
        if (entries[i].kind == MESSAGE_PLAIN && entries[i].is_shown && entries[i].parent != 0) {
            link_reply(timeline, i);
        }
    }
}

/* The marks of messages that have no entry go to the unused entry 0. */
static void read_marks(struct timeline *timeline)
{
    struct export_source *source = timeline->source;
    const uint64_t life = timeline->conversation->life;
    struct bytes pins = export_source_get(source, RECORD_KEY(pin_list_record, life));
    for (struct pin pin; pin_list_next(&pins, &pin);) {
        struct timeline_entry *entry = &timeline->entries[find(timeline, pin.sequence)];
        entry->is_pinned = !entry->is_stand_in;
    }
    const struct record_type *const logs[] = {&stream_record, &preserved_stream_record};
    for (size_t i = 0; source->selection.has_deleted && i < sizeof(logs) / sizeof(logs[0]); i++) {
        struct export_walk walk = {.type = logs[i], .prefix = RECORD_PREFIX(*logs[i], life)};
        while (export_source_next(source, &walk)) {
            timeline->entries[find(timeline, walk.parts.sequence)].is_streamed = true;
        }
    }
}

static void fetch_files(struct timeline *timeline)
{
    struct export_source *source = timeline->source;
    export_files_forget(source);
    for (size_t i = 1; source->objects != NULL && i <= timeline->count; i++) {
        const struct timeline_entry *entry = &timeline->entries[i];
        struct message *row = timeline_shows_files(entry) ? timeline_read(timeline, entry) : NULL;
        if (row != NULL) {
            export_files_want(source, message_files(row));
        }
        message_unref(row);
    }
    export_files_fetch(source);
}

void timeline_load(struct timeline *timeline, const struct export_conversation *conversation)
{
    struct export_source *source = timeline->source;
    timeline->conversation = conversation;
    timeline->count = 0;
    timeline->gone_count = 0;
    (void)json_object_clear(timeline->gone_places);
    /* Even after rows from 1970, there is time before them for the stand-ins. */
    timeline->entries[0].unix_us =
        MS_US + conversation->last_sequence - conversation->gone_sequence;
    for (uint64_t at = conversation->gone_sequence; at < conversation->last_sequence; at++) {
        struct message *row = export_source_read_row(source, conversation, at + 1);
        if (row == NULL) {
            return;
        }
        add_entry(timeline, row);
        message_unref(row);
    }
    if (conversation->gone_sequence > 0) {
        export_source_omit(source, OMITTED_OLDEST_MESSAGES, "%s", conversation->id);
    }
    read_marks(timeline);
    decide(timeline);
    fetch_files(timeline);
}

/* ---- walking ---- */

static bool is_listed(const struct timeline_entry *entry)
{
    return entry->is_shown && stands_alone(entry->kind);
}

const struct timeline_entry *timeline_next(struct timeline *timeline,
                                           const struct timeline_entry *after)
{
    if (timeline->source->has_failed) {
        return NULL;
    }
    size_t start = after != NULL ? (size_t)(after - timeline->entries) : timeline->count;
    if (after == NULL || after->is_gone) {
        for (size_t i = start + 1; i <= timeline->count + timeline->gone_count; i++) {
            if (is_listed(&timeline->entries[i])) {
                return &timeline->entries[i];
            }
        }
        start = 0;
    }
    size_t index = start + 1;
    while (index <= timeline->count && !is_listed(&timeline->entries[index])) {
        index++;
    }
    const bool is_found = index <= timeline->count;
    progress_advance(&timeline->progress, (is_found ? index : timeline->count) - start);
    return is_found ? &timeline->entries[index] : NULL;
}

const struct timeline_entry *timeline_next_child(const struct timeline *timeline,
                                                 const struct timeline_entry *parent,
                                                 const struct timeline_entry *after,
                                                 enum message_kind kind)
{
    for (uint32_t index = after != NULL ? after->next_sibling : parent->first_child;
         index != 0 && !timeline->source->has_failed;
         index = timeline->entries[index].next_sibling) {
        const struct timeline_entry *child = &timeline->entries[index];
        if (child->kind == kind && child->is_shown) {
            return child;
        }
    }
    return NULL;
}

/* An erasure can delete an edit without its message. The text before it then counts again. */
const struct timeline_entry *timeline_current(const struct timeline *timeline,
                                              const struct timeline_entry *message)
{
    const struct timeline_entry *current = message;
    for (const struct timeline_entry *edit = NULL;
         (edit = timeline_next_child(timeline, message, edit, MESSAGE_EDIT)) != NULL;) {
        current = edit->is_deleted && !message->is_deleted ? current : edit;
    }
    return current;
}

static bool has_text(const struct timeline *timeline, const struct timeline_entry *entry,
                     struct bytes text)
{
    struct message *row =
        entry != NULL && !entry->is_stand_in ? timeline_read(timeline, entry) : NULL;
    const bool is_equal = row != NULL && bytes_equal(message_payload(row), text);
    message_unref(row);
    return is_equal;
}

/* The message has the first piece, and the edit that ends the stream mostly has the last text. */
void timeline_list_streamed(const struct timeline *timeline, const struct timeline_entry *message,
                            struct buf *out)
{
    if (!message->is_streamed) {
        return;
    }
    struct export_source *source = timeline->source;
    const struct timeline_entry *end = timeline_next_child(timeline, message, NULL, MESSAGE_EDIT);
    SCOPED(buf) texts = {};
    (void)export_source_ok(source,
                           chat_list_streamed_texts(source->chat, timeline->conversation->life,
                                                    timeline_sequence(timeline, message), &texts));
    struct bytes rest = buf_bytes(&texts);
    for (struct bytes text; account_list_next(&rest, &text);) {
        if (!has_text(timeline, message, text) && !has_text(timeline, end, text)) {
            utf8_append_repaired(out, text);
            buf_append_byte(out, '\0');
        }
    }
    (void)export_source_has_memory(source, !buf_failed(out));
}
