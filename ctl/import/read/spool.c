/* Keeps messages in a temporary table, which sorts them, and reads them back.
 *
 * A row's contents are the author, the flags, the parent's key, the reactions, the files, the
 * mentions and the text. Numbers are little-endian, and strings end with NUL. */
#include "import/read/source_internal.h"

#include "base/bytes_reader.h"
#include "base/check.h"
#include "base/clock.h"
#include "base/errors.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* `position` is twice the time, plus one for a reply, which thus follows a parent of its time.
 * `number` tells messages with one key apart. For a repeated record it is that of the original,
 * negated. `parent` is a rowid, or 0. */
#define SCHEMA "CREATE TABLE messages (conversation, position, key, contents, parent, number)"
/* Made at the end, by a merge sort. Random inserts would slow down as the table grows. */
#define INDEX                                                                              \
    "CREATE INDEX sorted ON messages (conversation, position, key); CREATE INDEX keys ON " \
    "messages (key, conversation)"
#define ORDER " ORDER BY conversation, position, key, rowid"
#define EMOJI_BYTES_MAX 64
#define CLOCK_SKEW_MS_MAX (UINT64_C(10) * 60 * 1000)

enum { IS_PINNED = 1, IS_EDITED = 2, IS_BROADCAST = 4, IS_KEY_UNIQUE = 8, IS_VERBATIM = 16 };

/* SQLite prepares them again once there is an index. */
static const char *const query_texts[SPOOL_QUERY_COUNT] = {
    [SPOOL_ADD] = "INSERT INTO messages VALUES (?, ?, ?, ?, ?, 1)",
    [SPOOL_KEYS] = "SELECT conversation, position, key, rowid FROM messages" ORDER,
    [SPOOL_GET] = "SELECT number, contents FROM messages WHERE rowid = ?",
    [SPOOL_ORIGINAL] = "SELECT b.number FROM messages a CROSS JOIN messages b "
                       "USING (conversation, position, key) "
                       "WHERE a.rowid = ? AND b.rowid < a.rowid AND b.contents = a.contents",
    [SPOOL_NUMBER] = "UPDATE messages SET number = ?2 WHERE rowid = ?1",
    [SPOOL_LIST] = "SELECT position, key, contents, parent, number, rowid FROM messages "
                   "WHERE conversation = ? AND position >= ? AND number > 0" ORDER,
    [SPOOL_FIND] = "SELECT position, contents FROM messages "
                   "WHERE conversation = ? AND key = ? AND number > 0",
};

struct draft_reaction {
    uint32_t person;
    char emoji[EMOJI_BYTES_MAX + 1];
};

int spool_init(struct spool *spool, struct export_error *error)
{
    spool->is_at_end = true;
    spool->now_ms = (uint64_t)clock_wall_ms(clock_system());
    return scratch_open(SCHEMA, query_texts, SPOOL_QUERY_COUNT, &spool->database, spool->queries,
                        error);
}

void spool_finish(struct spool *spool)
{
    scratch_close(spool->database);
    buf_finish(&spool->text);
    buf_finish(&spool->reactions);
    buf_finish(&spool->files);
    buf_finish(&spool->links);
    buf_finish(&spool->row);
}

static void clear_message(struct spool *spool)
{
    buf_reset(&spool->text);
    buf_reset(&spool->reactions);
    buf_reset(&spool->files);
    buf_reset(&spool->links);
    spool->file_count = 0;
    spool->file_bytes = 0;
}

static bool is_out_of_memory(const struct spool *spool)
{
    return buf_failed(&spool->text) || buf_failed(&spool->reactions) || buf_failed(&spool->files) ||
           buf_failed(&spool->links) || buf_failed(&spool->row);
}

/* Such a time would become the present, and so would that of everything which a later export adds.
 * So the message gets the last plausible time of its conversation. */
static bool is_in_future(const struct spool *spool, uint64_t unix_ms)
{
    return unix_ms > spool->now_ms + CLOCK_SKEW_MS_MAX;
}

/* ---- writing ---- */

static void append_string(struct buf *out, const char *text)
{
    buf_append(out, text, strlen(text) + 1);
}

struct buf *reader_text(struct source *source)
{
    return &source->spool.text;
}

void reader_add_emoji(struct source *source, const struct source_person *person, struct bytes emoji)
{
    struct buf *reactions = &source->spool.reactions;
    struct draft_reaction added = {0};
    const size_t count = reactions->size / sizeof(added);
    if (count == READER_REACTIONS_MAX) {
        reader_skip(source, "reactions beyond 10,000 to one message", "");
        return;
    }
    added.person = (uint32_t)person->index;
    snprintf(added.emoji, sizeof(added.emoji), "%.*s", (int)emoji.size, (const char *)emoji.data);
    /* Two short codes may stand for one emoji. */
    const struct draft_reaction *others = (const struct draft_reaction *)reactions->data;
    for (size_t i = 0; i < count; i++) {
        if (others[i].person == added.person && strcmp(others[i].emoji, added.emoji) == 0) {
            return;
        }
    }
    buf_append(reactions, &added, sizeof(added));
}

void reader_add_reaction(struct source *source, const struct source_person *person,
                         const char *short_code)
{
    const struct bytes emoji = markup_find_emoji(bytes_of_text(short_code));
    const bool is_custom = short_code[0] != '\0' && strlen(short_code) + 2 <= EMOJI_BYTES_MAX;
    if (person == NULL || (emoji.size == 0 && !is_custom)) {
        reader_skip(source, "reactions without a valid person or emoji", short_code);
        return;
    }
    char custom[EMOJI_BYTES_MAX + 1];
    snprintf(custom, sizeof(custom), ":%.*s:", EMOJI_BYTES_MAX - 2, short_code);
    reader_add_emoji(source, person, emoji.size > 0 ? emoji : bytes_of_text(custom));
}

void reader_add_file(struct source *source, const struct source_file *file)
{
    struct spool *spool = &source->spool;
    uint64_t size_bytes = file->size_bytes;
    struct export_archive *archive = source->contents.archive;
    bool has_path =
        archive != NULL ? export_find(archive, file->path, &size_bytes) : file->path[0] != '\0';
    if (has_path && file->size_bytes != 0 && size_bytes == 0) { /* its download has failed */
        has_path = false;
        size_bytes = file->size_bytes;
    } else if (has_path && file->size_bytes != 0 && size_bytes != file->size_bytes) {
        reader_note(source, "files whose size is not that in their record; they may be damaged",
                    file->name);
    }
    buf_append_u64(&spool->files, size_bytes);
    buf_append_u32(&spool->files, file->duration_ms);
    append_string(&spool->files, reader_either(file->name, "file"));
    append_string(&spool->files, file->content_type);
    append_string(&spool->files, has_path ? file->path : "");
    append_string(&spool->files, file->url);
    append_string(&spool->files, file->link);
    spool->file_count++;
    spool->file_bytes += has_path || file->url[0] != '\0' ? size_bytes : 0;
}

/* Returns the size of the text. */
static size_t encode(struct source *source, const struct reader_message *message)
{
    struct spool *spool = &source->spool;
    const struct draft_reaction *reactions = (const struct draft_reaction *)spool->reactions.data;
    const size_t reaction_count = spool->reactions.size / sizeof(*reactions);
    struct buf *row = &spool->row;
    char parent_key[SOURCE_KEY_BYTES_MAX + 1];
    reader_spell_key(source, message->parent_key, parent_key);
    buf_reset(row);
    buf_append_u32(row, (uint32_t)message->author->index);
    buf_append_u32(row, (message->is_pinned ? IS_PINNED : 0) |
                            (message->is_edited ? IS_EDITED : 0) |
                            (message->is_broadcast ? IS_BROADCAST : 0) |
                            (message->is_key_unique ? IS_KEY_UNIQUE : 0) |
                            (message->is_verbatim ? IS_VERBATIM : 0));
    append_string(row, parent_key);
    buf_append_u32(row, (uint32_t)reaction_count);
    for (size_t i = 0; i < reaction_count; i++) {
        buf_append_u32(row, reactions[i].person);
        append_string(row, reactions[i].emoji);
    }
    buf_append_u32(row, spool->file_count);
    buf_append(row, spool->files.data, spool->files.size);
    CHECK(message->mention_count <= SOURCE_MENTIONS_MAX);
    buf_append_u32(row, (uint32_t)message->mention_count);
    for (size_t i = 0; i < message->mention_count; i++) {
        buf_append_u32(row, (uint32_t)message->mentions[i]->index);
    }
    buf_append_u32(row, (uint32_t)message->metadata.size);
    buf_append(row, message->metadata.data, message->metadata.size);
    buf_append_u32(row, (uint32_t)message->link_previews.size);
    buf_append(row, message->link_previews.data, message->link_previews.size);
    const size_t start = row->size;
    if (message->is_verbatim) {
        buf_append(row, spool->text.data, spool->text.size);
    } else {
        prose_append(buf_text(&spool->text), message, row);
    }
    const size_t size = row->size - start;
    buf_append_byte(row, 0);
    return size;
}

/* Returns whether there is a row. */
static bool step(struct source *source, sqlite3_stmt *query)
{
    const int result = sqlite3_step(query);
    if (result != SQLITE_ROW && result != SQLITE_DONE && source->failure == 0) {
        source->failure = scratch_fail(result, &source->error);
    }
    return result == SQLITE_ROW;
}

/* Returns the query, with `value` as its first parameter. */
static sqlite3_stmt *begin(struct spool *spool, enum spool_query which, int64_t value)
{
    sqlite3_reset(spool->queries[which]);
    sqlite3_bind_int64(spool->queries[which], 1, value);
    return spool->queries[which];
}

static int64_t insert(struct source *source, const struct reader_message *message)
{
    struct spool *spool = &source->spool;
    sqlite3_stmt *query = begin(spool, SPOOL_ADD, (int64_t)message->conversation->index);
    reader_spell_key(source, message->key, spool->key);
    const bool is_after_others = message->parent_key[0] != '\0' && !message->is_verbatim;
    sqlite3_bind_int64(query, 2, (int64_t)(2 * message->unix_us + is_after_others));
    scratch_bind(query, 3, bytes_of_text(spool->key));
    scratch_bind(query, 4, buf_bytes(&spool->row));
    sqlite3_bind_int64(query, 5, message->parent_id);
    (void)step(source, query);
    return sqlite3_last_insert_rowid(spool->database);
}

static void add_to_totals(const struct spool *spool, const struct reader_message *message,
                          size_t text_bytes)
{
    struct source_conversation *totals = message->conversation;
    const uint64_t unix_ms = message->unix_us / 1000;
    if (!is_in_future(spool, unix_ms)) {
        if (totals->first_unix_ms == 0 || unix_ms < totals->first_unix_ms) {
            totals->first_unix_ms = unix_ms;
        }
        totals->last_unix_ms = unix_ms > totals->last_unix_ms ? unix_ms : totals->last_unix_ms;
    }
    totals->message_count++;
    totals->reply_count += message->parent_key[0] != '\0';
    totals->reaction_count += spool->reactions.size / sizeof(struct draft_reaction);
    totals->file_count += spool->file_count;
    totals->file_bytes += spool->file_bytes;
    totals->text_bytes += text_bytes;
}

int64_t reader_add_message(struct source *source, const struct reader_message *message)
{
    struct spool *spool = &source->spool;
    int64_t id = 0;
    if (message->unix_us == 0) {
        reader_skip(source, "messages without a valid time", "");
    } else if (message->author == NULL) {
        reader_skip(source, "messages without an author", "");
    } else if (message->conversation != NULL) {
        const size_t text_bytes = encode(source, message);
        reader_check_memory(source, !is_out_of_memory(spool));
        if (text_bytes == 0 && spool->file_count == 0 && message->metadata.size == 0) {
            reader_skip(source, "messages without text or files", "");
        } else if (source->failure == 0) {
            id = insert(source, message);
            add_to_totals(spool, message, text_bytes);
        }
        if (id != 0 && is_in_future(spool, message->unix_us / 1000)) {
            reader_note(source, "messages dated in the future, which get their channel's last time",
                        "");
        }
    }
    clear_message(spool);
    return id;
}

/* ---- reading ---- */

static const uint8_t *take(struct bytes_reader *row, size_t size)
{
    const uint8_t *data = bytes_reader_take(row, size);
    CHECK(data != NULL);
    return data;
}

static uint32_t take_u32(struct bytes_reader *row)
{
    return load_u32(take(row, sizeof(uint32_t)));
}

static const char *take_string(struct bytes_reader *row)
{
    return (const char *)take(row, strnlen((const char *)row->at, bytes_reader_left(row)) + 1);
}

/* Fills spool->message, with its references still unresolved. Returns the flags. */
static uint32_t decode(struct source *source, struct bytes contents)
{
    struct spool *spool = &source->spool;
    struct source_message *message = &spool->message;
    struct bytes_reader row = bytes_reader_of(contents);
    clear_message(spool);
    *message = (struct source_message){0};
    message->author = reader_person_at(source, take_u32(&row));
    const uint32_t flags = take_u32(&row);
    message->is_pinned = (flags & IS_PINNED) != 0;
    message->is_edited = (flags & IS_EDITED) != 0;
    message->is_broadcast = (flags & IS_BROADCAST) != 0;
    message->parent_key = take_string(&row);
    message->reaction_count = take_u32(&row);
    for (size_t i = 0; i < message->reaction_count; i++) {
        struct source_reaction reaction = {.person = reader_person_at(source, take_u32(&row))};
        reaction.emoji = take_string(&row);
        buf_append(&spool->reactions, &reaction, sizeof(reaction));
    }
    message->file_count = take_u32(&row);
    for (size_t i = 0; i < message->file_count; i++) {
        struct source_file file = {.size_bytes = load_u64(take(&row, sizeof(uint64_t)))};
        file.duration_ms = take_u32(&row);
        file.name = take_string(&row);
        file.content_type = take_string(&row);
        file.path = take_string(&row);
        file.url = take_string(&row);
        file.link = take_string(&row);
        buf_append(&spool->files, &file, sizeof(file));
    }
    message->mention_count = take_u32(&row);
    for (size_t i = 0; i < message->mention_count; i++) {
        spool->mentions[i] = reader_person_at(source, take_u32(&row));
    }
    message->metadata.size = take_u32(&row);
    message->metadata.data = take(&row, message->metadata.size);
    message->link_previews.size = take_u32(&row);
    message->link_previews.data = take(&row, message->link_previews.size);
    message->text = (struct bytes){row.at, bytes_reader_left(&row) - 1};
    message->reactions = (const struct source_reaction *)spool->reactions.data;
    message->files = (const struct source_file *)spool->files.data;
    message->mentions = spool->mentions;
    return flags;
}

/* Takes spool->message back. */
static void subtract_from_totals(const struct spool *spool, struct source_conversation *totals)
{
    const struct source_message *message = &spool->message;
    totals->message_count--;
    totals->reply_count -= message->parent_key[0] != '\0';
    totals->reaction_count -= message->reaction_count;
    totals->file_count -= message->file_count;
    totals->text_bytes -= message->text.size;
    for (size_t i = 0; i < message->file_count; i++) {
        const struct source_file *file = &message->files[i];
        totals->file_bytes -= file->path[0] != '\0' || file->url[0] != '\0' ? file->size_bytes : 0;
    }
}

/* Numbers the row at `keys`, which follows `count` distinct messages with its key, or marks it as
 * left out. Returns whether it is one more. */
static bool tell_apart(struct source *source, sqlite3_stmt *keys, int64_t count)
{
    struct spool *spool = &source->spool;
    const int64_t id = sqlite3_column_int64(keys, 3);
    sqlite3_stmt *row = begin(spool, SPOOL_GET, id);
    sqlite3_stmt *original = begin(spool, SPOOL_ORIGINAL, id);
    if (!step(source, row)) {
        return false;
    }
    const bool is_key_unique = (decode(source, scratch_column(row, 1)) & IS_KEY_UNIQUE) != 0;
    const bool is_full = count == READER_SAME_KEYS_MAX;
    const int64_t number = is_key_unique || is_full ? -1
                           : step(source, original) ? -llabs(sqlite3_column_int64(original, 0))
                                                    : count + 1;
    reader_check_memory(source, !is_out_of_memory(spool));
    if (number < 0 && source->failure == 0) {
        struct source_conversation *conversation =
            reader_conversation_at(source, (size_t)sqlite3_column_int64(keys, 0));
        const struct bytes key = scratch_column(keys, 2);
        char place[2 * SOURCE_KEY_BYTES_MAX];
        snprintf(place, sizeof(place), "%s, message %.*s",
                 reader_either(conversation->name, conversation->key), (int)key.size,
                 (const char *)key.data);
        reader_skip(source,
                    is_full ? "messages beyond 1000 of one author in one millisecond"
                            : "repeated records of a message",
                    place);
        subtract_from_totals(spool, conversation);
    }
    sqlite3_reset(row);
    sqlite3_reset(original);
    sqlite3_stmt *update = begin(spool, SPOOL_NUMBER, id);
    sqlite3_bind_int64(update, 2, number);
    (void)step(source, update);
    spool->has_numbers |= number > 0;
    return number > 0;
}

void spool_sort(struct source *source)
{
    struct spool *spool = &source->spool;
    sqlite3_stmt *keys = spool->queries[SPOOL_KEYS];
    const int result = sqlite3_exec(spool->database, INDEX, NULL, NULL, NULL);
    if (result != SQLITE_OK) {
        source->failure = scratch_fail(result, &source->error);
    }
    for (size_t i = 0; i < source->conversations.size / sizeof(void *); i++) {
        struct source_conversation *totals = reader_conversation_at(source, i);
        if (totals->message_count > 0 && totals->first_unix_ms == 0) {
            totals->first_unix_ms = totals->last_unix_ms = spool->now_ms;
            totals->is_undated = true;
        }
    }
    struct buf *last = &spool->row;
    int64_t conversation = -1;
    int64_t position = -1;
    int64_t count = 0;
    while (source->failure == 0 && step(source, keys)) {
        const struct bytes key = scratch_column(keys, 2);
        if (sqlite3_column_int64(keys, 0) == conversation &&
            sqlite3_column_int64(keys, 1) == position && bytes_equal(key, buf_bytes(last))) {
            count += tell_apart(source, keys, count);
        } else {
            conversation = sqlite3_column_int64(keys, 0);
            position = sqlite3_column_int64(keys, 1);
            count = 1;
            buf_reset(last);
            buf_append(last, key.data, key.size);
        }
    }
}

void source_seek_to(struct source *source, const struct source_conversation *conversation,
                    struct source_position position, const struct source_names *names)
{
    struct spool *spool = &source->spool;
    spool->conversation = conversation;
    spool->first_row = position.row;
    spool->names = *names;
    spool->is_at_end = false;
    sqlite3_bind_int64(begin(spool, SPOOL_LIST, (int64_t)conversation->index), 2, position.order);
}

void source_seek(struct source *source, const struct source_conversation *conversation,
                 const struct source_names *names)
{
    source_seek_to(source, conversation, (struct source_position){0}, names);
}

static uint64_t time_of(const struct spool *spool, const struct source_conversation *conversation,
                        int64_t position)
{
    const uint64_t unix_ms = (uint64_t)position / 2 / 1000;
    return is_in_future(spool, unix_ms) ? conversation->last_unix_ms : unix_ms;
}

struct source_match source_find(struct source *source,
                                const struct source_conversation *conversation, const char *key)
{
    struct source_match match = {0};
    sqlite3_stmt *query = begin(&source->spool, SPOOL_FIND, (int64_t)conversation->index);
    /* The table has the keys without the number of write_key(). */
    const char *number = source->spool.has_numbers ? strrchr(key, '#') : NULL;
    scratch_bind(query, 2,
                 (struct bytes){key, number != NULL ? (size_t)(number - key) : strlen(key)});
    if (step(source, query)) {
        struct bytes_reader row = bytes_reader_of(scratch_column(query, 1));
        match.unix_ms = time_of(&source->spool, conversation, sqlite3_column_int64(query, 0));
        match.author = reader_person_at(source, take_u32(&row));
        (void)take_u32(&row);
        snprintf(match.parent_key, sizeof(match.parent_key), "%s", take_string(&row));
    }
    sqlite3_reset(query);
    return match;
}

/* `out` has SOURCE_KEY_BYTES_MAX + 1 bytes. */
static const char *write_key(struct bytes key, int64_t number, char *out)
{
    char numbered[SOURCE_KEY_BYTES_MAX + 32];
    if (number > 1) {
        snprintf(numbered, sizeof(numbered), "%.*s#%d", (int)key.size, (const char *)key.data,
                 (int)number);
        key = bytes_of_text(numbered);
    }
    reader_fit_key(key, out);
    return out;
}

static void read_message(struct source *source, sqlite3_stmt *row)
{
    struct spool *spool = &source->spool;
    struct source_message *message = &spool->message;
    const int64_t parent_id = sqlite3_column_int64(row, 3);
    const uint32_t flags = decode(source, scratch_column(row, 2));
    message->position =
        (struct source_position){sqlite3_column_int64(row, 0), sqlite3_column_int64(row, 5)};
    message->unix_ms = time_of(spool, spool->conversation, message->position.order);
    message->key = write_key(scratch_column(row, 1), sqlite3_column_int64(row, 4), spool->key);
    if (parent_id != 0 && spool->has_numbers && step(source, begin(spool, SPOOL_GET, parent_id))) {
        message->parent_key =
            write_key(bytes_of_text(message->parent_key),
                      llabs(sqlite3_column_int64(spool->queries[SPOOL_GET], 0)), spool->parent_key);
    }
    if ((flags & IS_VERBATIM) != 0) {
        buf_append(&spool->text, message->text.data, message->text.size);
    } else {
        prose_resolve(source, message->text.data, &spool->text);
    }
    message->text.data = buf_text(&spool->text);
    message->text.size = spool->text.size;
    message->links = (const struct source_link *)spool->links.data;
    message->link_count = spool->links.size / sizeof(struct source_link);
    reader_check_memory(source, !is_out_of_memory(spool));
}

int source_next(struct source *source, const struct source_message **out,
                struct export_error *error)
{
    struct spool *spool = &source->spool;
    sqlite3_stmt *row = spool->queries[SPOOL_LIST];
    do {
        spool->is_at_end = spool->is_at_end || !step(source, row);
    } while (!spool->is_at_end && spool->first_row != 0 &&
             sqlite3_column_int64(row, 5) != spool->first_row);
    spool->first_row = 0;
    if (!spool->is_at_end) {
        read_message(source, row);
    }
    if (source->failure != 0) {
        *error = source->error;
        return source->failure;
    }
    *out = spool->is_at_end ? NULL : &spool->message;
    return 0;
}
