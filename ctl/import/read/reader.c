/* Collects the people, conversations and skipped records that a reader reports. */
#include "import/read/source_internal.h"

#include "base/ascii.h"
#include "base/check.h"
#include "base/checksum.h"
#include "base/errors.h"
#include "base/text_file.h"
#include "base/utf8.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define HASH_TEXT_BYTES 17                            /* "~" and 16 digits */
#define TIME_US_MAX (UINT64_C(32503680000) * 1000000) /* the year 3000 */
#define SECOND_US UINT64_C(1000000)
/* The years 2000 to 2099. The range is narrower than a factor of 1000, so at most one unit fits. */
#define PLAUSIBLE_US_MIN (946684800 * SECOND_US)
#define PLAUSIBLE_US_MAX (4102444800 * SECOND_US)
#define DETAIL_BYTES_MAX 200
#define EXCERPT_BYTES 20 /* before and after an invalid byte */
#define STRING_OVERHEAD_BYTES 32

/* ---- failures and skipped records ---- */

void reader_fail(struct source *source, int code, const char *format, ...)
{
    if (source->failure == 0) {
        va_list arguments;
        va_start(arguments, format);
        vsnprintf(source->error.text, sizeof(source->error.text), format, arguments);
        va_end(arguments);
        source->failure = code;
    }
}

void reader_check_memory(struct source *source, bool is_allocated)
{
    if (!is_allocated) {
        reader_fail(source, ERR_NOMEM, "%s", error_text(ERR_NOMEM));
    }
}

bool reader_has_failed(const struct source *source)
{
    return source->failure != 0;
}

static const char *unit_of(const struct place *place)
{
    return place->layout == RECORDS_LINES ? "line" : "record";
}

static void report(struct source *source, const char *reason, const char *detail, bool is_altered)
{
    struct source_skip *skip = source->skips;
    while (skip->reason != NULL && strcmp(skip->reason, reason) != 0) {
        skip++;
    }
    CHECK(skip < source->skips + SOURCE_REASONS_MAX - 1);
    if (skip->count++ > 0) {
        return;
    }
    const struct place *place = &source->place;
    SCOPED(buf) example = {};
    if (place->path != NULL) {
        buf_printf(&example, "%s, %s %" PRIu64 "%s", place->path, unit_of(place), place->number,
                   detail[0] != '\0' ? ": " : "");
    }
    buf_printf(&example, "%.*s", DETAIL_BYTES_MAX, detail);
    skip->reason = reason;
    skip->is_altered = is_altered;
    skip->example = reader_keep(source, buf_text(&example));
    source->contents.skip_count++;
}

void reader_skip(struct source *source, const char *reason, const char *detail)
{
    report(source, reason, detail, false);
}

void reader_note(struct source *source, const char *reason, const char *detail)
{
    report(source, reason, detail, true);
}

/* ---- files and records ---- */

struct visit {
    struct source *source;
    void (*visit)(void *context, const json_t *record);
    void *context;
    bool is_invalid;
    bool has_unicode;
    struct source_invalid_file *listed; /* NULL if it is not, or the list was full */
};

static int on_record(void *context, uint64_t number, const json_t *record, const char *problem)
{
    const struct visit *visit = context;
    visit->source->place.number = number;
    if (problem != NULL) {
        report(visit->source, problem, "", record != NULL);
    }
    if (record != NULL) {
        visit->visit(visit->context, record);
    }
    return visit->source->failure;
}

/* Appends the surroundings of the first byte that is not UTF-8, with such bytes as \xNN. */
static void append_excerpt(struct buf *out, struct bytes text)
{
    const uint8_t *data = text.data;
    size_t first = 0;
    for (size_t size; (size = bytes_utf8_character(ascii_skip(text, first))) > 0;) {
        first += size;
    }
    size_t at = utf8_fit(text, first > EXCERPT_BYTES ? first - EXCERPT_BYTES : 0);
    while (at < text.size && at <= first + EXCERPT_BYTES) {
        const size_t size = bytes_utf8_character(ascii_skip(text, at));
        if (size > 0) {
            buf_append(out, data[at] < ' ' ? (const uint8_t *)" " : data + at, size);
            at += size;
        } else {
            buf_printf(out, "\\x%02x", data[at++]);
        }
    }
}

static void on_invalid(void *context, uint64_t number, struct bytes text, const char *problem)
{
    struct visit *visit = context;
    struct source *source = visit->source;
    struct source_contents *contents = &source->contents;
    if (!visit->is_invalid && contents->invalid_file_count < SOURCE_INVALID_FILES_MAX) {
        SCOPED(buf) place = {};
        if (problem != NULL) {
            buf_printf(&place, "which would be left out, since it %s", problem);
        } else {
            buf_printf(&place, "%s %" PRIu64 ": ", unit_of(&source->place), number);
            append_excerpt(&place, text);
        }
        visit->listed = &contents->invalid_files[contents->invalid_file_count];
        visit->listed->path = reader_keep(source, source->place.path);
        visit->listed->place = reader_keep(source, buf_text(&place));
        reader_check_memory(source, !buf_failed(&place));
    }
    contents->invalid_file_count += !visit->is_invalid;
    visit->is_invalid = true;
    if (visit->listed != NULL) {
        visit->listed->record_count++;
    }
}

static void on_unicode(void *context)
{
    ((struct visit *)context)->has_unicode = true;
}

static int on_input(void *context, size_t size_bytes)
{
    struct source *source = ((const struct visit *)context)->source;
    const struct source_options *options = &source->options;
    const uint64_t total = export_summary(source->contents.archive)->json_bytes;
    source->done_bytes += size_bytes;
    if (options->on_progress != NULL) {
        uint64_t done = source->done_bytes < total ? source->done_bytes : total;
        int rc = options->on_progress(options->context, done, total);
        if (rc != 0) {
            reader_fail(source, rc, "the reading was stopped");
        }
    }
    return source->failure;
}

struct export_archive *reader_archive(struct source *source)
{
    return source->contents.archive;
}

void reader_read(struct source *source, const char *path, enum records_layout layout,
                 bool is_required, void (*visit)(void *context, const json_t *record),
                 void *context)
{
    if (source->failure != 0) {
        return;
    }
    const struct place outer = source->place;
    struct visit state = {.source = source, .visit = visit, .context = context};
    const struct records_handler handler = {
        .on_record = on_record,
        .on_invalid = on_invalid,
        .on_unicode = on_unicode,
        .on_input = on_input,
        .context = &state,
        .keeps_earlier_names = source->options.keeps_earlier_names,
    };
    struct export_error error = {{0}};
    source->place = (struct place){path, layout, 0};
    int rc = records_read(source->contents.archive, path, layout, &handler, &error);
    if (state.listed != NULL) {
        state.listed->has_unicode = state.has_unicode;
    }
    if (rc != 0 && (is_required || rc == ERR_NOMEM)) {
        reader_fail(source, rc, "%s: %s", path, error.text);
    } else if (rc != 0) {
        source->place.number++;
        reader_skip(source, "the rest of files that are cut off, damaged or unreadable",
                    error.text);
    }
    source->place = outer;
}

const char *reader_string(const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));
    return text != NULL ? text : "";
}

const char *reader_either(const char *first, const char *second)
{
    return first[0] != '\0' ? first : second;
}

bool reader_is_set(const json_t *object, const char *name)
{
    const json_t *value = json_object_get(object, name);
    const char *text = reader_string(object, name);
    return json_is_true(value) || json_integer_value(value) == 1 || strcasecmp(text, "true") == 0 ||
           strcmp(text, "1") == 0;
}

const json_t *reader_list(struct source *source, const json_t *object, const char *name)
{
    const json_t *value = json_object_get(object, name);
    if (value != NULL && !json_is_null(value) && !json_is_array(value)) {
        reader_skip(source, "fields that are not lists, as they should be", name);
    }
    return json_is_array(value) ? value : NULL;
}

uint64_t reader_literal_time(const json_t *object, const char *name, uint64_t unit_us)
{
    const json_t *value = json_object_get(object, name);
    const uint64_t whole_max = TIME_US_MAX / unit_us;
    if (!json_is_string(value)) {
        const json_int_t whole = json_integer_value(value);
        return whole > 0 && (uint64_t)whole <= whole_max ? (uint64_t)whole * unit_us : 0;
    }
    const char *at = json_string_value(value) + (json_is_written_number(value) ? 1 : 0);
    uint64_t time_us = 0;
    for (; *at >= '0' && *at <= '9' && time_us <= TIME_US_MAX; at++) {
        time_us = 10 * time_us + (uint64_t)(*at - '0') * unit_us;
    }
    if (*at == '.') {
        for (at++; *at >= '0' && *at <= '9'; at++) {
            unit_us /= 10;
            time_us += (uint64_t)(*at - '0') * unit_us;
        }
    }
    return *at == '\0' && time_us >= 1000 && time_us <= TIME_US_MAX ? time_us : 0;
}

uint64_t reader_time(const json_t *object, const char *name, uint64_t unit_us)
{
    const uint64_t literal_us = reader_literal_time(object, name, unit_us);
    for (uint64_t unit = SECOND_US; unit > 0 && literal_us < PLAUSIBLE_US_MIN; unit /= 1000) {
        const uint64_t time_us = reader_literal_time(object, name, unit);
        if (time_us >= PLAUSIBLE_US_MIN && time_us < PLAUSIBLE_US_MAX) {
            return time_us;
        }
    }
    return literal_us;
}

uint64_t reader_message_time(struct source *source, const json_t *object, const char *name,
                             uint64_t unit_us, uint64_t parent_us, uint64_t *sorted_us)
{
    const uint64_t unix_us = reader_time(object, name, unit_us);
    if (unix_us != reader_literal_time(object, name, unit_us)) {
        reader_note(source, "times in another unit than the format's, which were converted", name);
    }
    *sorted_us = unix_us != 0 && parent_us > unix_us ? parent_us : unix_us;
    if (*sorted_us != unix_us) {
        reader_note(source, "replies dated before their thread, which get its time", "");
    }
    return unix_us;
}

/* ---- strings, keys and lists of pointers ---- */

static size_t count_of(const struct buf *list)
{
    return list->size / sizeof(void *);
}

static void *item_at(const struct buf *list, size_t index)
{
    CHECK(index < count_of(list));
    return ((void **)list->data)[index];
}

/* Takes ownership of `item`, which may be NULL. Returns NULL on failure. */
static void *push(struct source *source, struct buf *list, void *item)
{
    if (item != NULL) {
        buf_append(list, (const void *)&item, sizeof(item));
    }
    if (item == NULL || buf_failed(list)) {
        reader_check_memory(source, false);
        free(item);
        return NULL;
    }
    return item;
}

void reader_hold(struct source *source, size_t size_bytes)
{
    const size_t given = source->options.held_mib_max;
    const size_t mib_max = given != 0 ? given : SOURCE_HELD_MIB_MAX;
    source->held_bytes += size_bytes;
    if (source->held_bytes > (uint64_t)mib_max << 20) {
        reader_fail(source, ERR_FULL,
                    "the export has more than %zu MiB of names, topics and memberships", mib_max);
    }
}

const char *reader_keep(struct source *source, const char *text)
{
    const size_t size = strnlen(text, READER_NAME_BYTES_MAX);
    reader_hold(source, size > 0 ? size + STRING_OVERHEAD_BYTES : 0);
    char *copy =
        size > 0 ? push(source, &source->strings, strndup(text, READER_NAME_BYTES_MAX)) : NULL;
    /* Paths may be in any encoding, and a cut may split a character. */
    for (char *at = copy; at != NULL && *at != '\0';) {
        size_t count = bytes_utf8_character((struct bytes){at, strnlen(at, 4)});
        if (count == 0) {
            *at = '?';
        }
        at += count > 0 ? count : 1;
    }
    return copy != NULL ? copy : "";
}

const char *reader_keep_name(struct source *source, const char *text)
{
    const struct bytes name = text_trim(bytes_of_text(text));
    char copy[READER_NAME_BYTES_MAX + 1];
    snprintf(copy, sizeof(copy), "%.*s", (int)name.size,
             name.size > 0 ? (const char *)name.data : "");
    return reader_keep(source, copy);
}

void reader_fit_key(struct bytes key, char *out)
{
    const char *text = key.size > 0 ? key.data : "";
    size_t size = key.size;
    if (size > SOURCE_KEY_BYTES_MAX) {
        size = utf8_fit(key, SOURCE_KEY_BYTES_MAX - HASH_TEXT_BYTES);
    }
    memcpy(out, text, size);
    out[size] = '\0';
    if (size < key.size) {
        snprintf(out + size, HASH_TEXT_BYTES + 1, "~%016" PRIx64, checksum64(text, key.size));
    }
}

void source_garble(const char *text, struct buf *out)
{
    for (const uint8_t *at = (const uint8_t *)text; *at != '\0'; at++) {
        if (*at < 0x80) {
            buf_append_byte(out, *at);
        } else if (*at >= 0xc0) {
            buf_append_text(out, "\uFFFD");
        }
    }
}

void reader_spell_key(struct source *source, const char *key, char *out)
{
    SCOPED(buf) garbled = {};
    if (source->options.garbles_keys) {
        source_garble(key, &garbled);
        reader_check_memory(source, !buf_failed(&garbled));
    }
    reader_fit_key(source->options.garbles_keys ? buf_bytes(&garbled) : bytes_of_text(key), out);
}

static void *find(struct source *source, const json_t *keys, const struct buf *list,
                  const char *key)
{
    char fitted[SOURCE_KEY_BYTES_MAX + 1];
    reader_spell_key(source, key, fitted);
    const json_t *index = json_object_get(keys, fitted);
    return index != NULL ? item_at(list, (size_t)json_integer_value(index)) : NULL;
}

/* Returns the key as it is shown. */
static const char *enter(struct source *source, json_t *keys, const char *key, size_t index)
{
    char fitted[SOURCE_KEY_BYTES_MAX + 1];
    reader_spell_key(source, key, fitted);
    reader_check_memory(
        source, json_object_set_new_nocheck(keys, fitted, json_integer((json_int_t)index)) == 0);
    return reader_keep(source, fitted);
}

/* Appends `size` zeroed bytes to a list of at most `count_max` `things`. */
static void *add(struct source *source, struct buf *list, size_t size, size_t count_max,
                 const char *things)
{
    if (count_of(list) >= count_max) {
        reader_fail(source, ERR_FULL, "the export has more than %zu %s", count_max, things);
    }
    return source->failure == 0 ? push(source, list, calloc(1, size)) : NULL;
}

/* ---- people ---- */

struct source_person *reader_person_at(const struct source *source, size_t index)
{
    return item_at(&source->people, index);
}

struct source_person *reader_find_person(struct source *source, const char *key)
{
    return find(source, source->person_keys, &source->people, key);
}

struct source_person *reader_person(struct source *source, const char *key)
{
    struct source_person *person = reader_find_person(source, key);
    if (person != NULL || key[0] == '\0') {
        return person;
    }
    const size_t index = count_of(&source->people);
    person = add(source, &source->people, sizeof(*person), SOURCE_PEOPLE_MAX, "people");
    if (person != NULL) {
        const char *shown = enter(source, source->person_keys, key, index);
        const bool is_garbled = source->options.garbles_keys && strcmp(shown, key) != 0;
        *person = (struct source_person){.index = index,
                                         .key = shown,
                                         .name = is_garbled ? reader_keep_name(source, key) : shown,
                                         .display_name = "",
                                         .email = "",
                                         .qualifier = "",
                                         .has_id = source->has_ids,
                                         .has_left = true,
                                         .is_unlisted = true};
    }
    return person;
}

void reader_alias_person(struct source *source, const char *key, const struct source_person *person)
{
    if (person != NULL && key[0] != '\0' && reader_find_person(source, key) == NULL) {
        (void)enter(source, source->person_keys, key, person->index);
    }
}

static int compare_people(const void *a, const void *b)
{
    return strcmp((*(const struct source_person *const *)a)->key,
                  (*(const struct source_person *const *)b)->key);
}

/* Sorts them by key, and removes repeated ones. Returns how many are left. */
static size_t sort_people(const struct source_person **people, size_t count)
{
    size_t kept = 0;
    if (count > 0) {
        qsort((void *)people, count, sizeof(void *), compare_people);
    }
    for (size_t i = 0; i < count; i++) {
        if (kept == 0 || people[kept - 1] != people[i]) {
            people[kept++] = people[i];
        }
    }
    return kept;
}

/* ---- conversations ---- */

struct source_conversation *reader_conversation_at(const struct source *source, size_t index)
{
    return item_at(&source->conversations, index);
}

struct source_conversation *reader_find_conversation(struct source *source, const char *key)
{
    return find(source, source->conversation_keys, &source->conversations, key);
}

struct source_conversation *reader_conversation(struct source *source, const char *key,
                                                enum source_kind kind)
{
    struct source_conversation *conversation = reader_find_conversation(source, key);
    if (conversation != NULL || key[0] == '\0') {
        return conversation;
    }
    const size_t index = count_of(&source->conversations);
    conversation = add(source, &source->conversations, sizeof(struct conversation),
                       SOURCE_CONVERSATIONS_MAX, "conversations");
    if (conversation != NULL) {
        *conversation = (struct source_conversation){
            .index = index,
            .kind = kind == SOURCE_PUBLIC && source->options.makes_private ? SOURCE_PRIVATE : kind,
            .key = enter(source, source->conversation_keys, key, index),
            .name = "",
            .display_name = "",
            .topic = ""};
    }
    return conversation;
}

struct source_conversation *reader_direct(struct source *source, const char *key,
                                          const struct source_person **people, size_t count)
{
    SCOPED(buf) members = {};
    count = sort_people(people, count);
    for (size_t i = 0; i < count; i++) {
        /* The lengths keep two lists apart whatever the keys contain. */
        buf_printf(&members, "%zu:%s ", strlen(people[i]->key), people[i]->key);
    }
    const char *list = buf_text(&members);
    reader_check_memory(source, !buf_failed(&members));
    struct source_conversation *direct =
        find(source, source->direct_members, &source->conversations, list);
    key = reader_either(key, list);
    if (direct == NULL && count > 0 && reader_find_conversation(source, key) == NULL) {
        direct = reader_conversation(source, key, SOURCE_DIRECT);
        if (direct != NULL) {
            (void)enter(source, source->direct_members, list, direct->index);
        }
        for (size_t i = 0; i < count; i++) {
            reader_add_member(source, direct, people[i]);
        }
    }
    return direct;
}

void reader_add_member(struct source *source, struct source_conversation *conversation,
                       const struct source_person *person)
{
    if (conversation != NULL && person != NULL) {
        struct buf *members = &((struct conversation *)conversation)->members;
        buf_append(members, (const void *)&person, sizeof(void *));
        reader_hold(source, sizeof(void *));
        reader_check_memory(source, !buf_failed(members));
    }
}

void reader_set_metadata(struct source *source, struct source_conversation *conversation,
                         struct bytes metadata)
{
    reader_hold(source, metadata.size);
    void *copy = metadata.size > 0 ? push(source, &source->strings, malloc(metadata.size)) : NULL;
    if (copy != NULL) {
        conversation->metadata =
            (struct bytes){memcpy(copy, metadata.data, metadata.size), metadata.size};
    }
}

void reader_set_topic(struct source *source, struct source_conversation *conversation,
                      const char *topic, const char *purpose)
{
    SCOPED(buf) both = {};
    purpose = strcmp(topic, purpose) == 0 ? "" : purpose;
    buf_printf(&both, "%s%s%s", topic, topic[0] != '\0' && purpose[0] != '\0' ? " · " : "",
               purpose);
    markup_join_lines(0, &both);
    SCOPED(buf) prose = {};
    prose_append(buf_text(&both), &(struct reader_message){0}, &prose);
    if (conversation != NULL && prose.size > 0) {
        conversation->topic = reader_keep(source, buf_text(&prose));
    }
    reader_check_memory(source, !buf_failed(&both) && !buf_failed(&prose));
}

/* ---- the end ---- */

void reader_add_custom_emoji(struct source *source, const char *name, const char *path)
{
    const struct source_emoji emoji = {reader_keep_name(source, name), reader_keep(source, path)};
    reader_hold(source, sizeof(emoji));
    buf_append(&source->emoji, &emoji, sizeof(emoji));
    reader_check_memory(source, !buf_failed(&source->emoji));
}

void reader_conclude(struct source *source)
{
    struct source_contents *contents = &source->contents;
    contents->people = (const struct source_person *const *)source->people.data;
    contents->person_count = count_of(&source->people);
    contents->conversations = (const struct source_conversation *const *)source->conversations.data;
    contents->conversation_count = count_of(&source->conversations);
    contents->emoji = (const struct source_emoji *)source->emoji.data;
    contents->emoji_count = source->emoji.size / sizeof(struct source_emoji);
    contents->skips = source->skips;
    for (size_t i = 0; i < contents->conversation_count; i++) {
        struct conversation *conversation = item_at(&source->conversations, i);
        const struct source_person **members =
            (const struct source_person **)conversation->members.data;
        conversation->shown.members = members;
        conversation->shown.member_count = sort_people(members, count_of(&conversation->members));
        contents->message_count += conversation->shown.message_count;
    }
}

static void free_items(struct buf *list)
{
    for (size_t i = 0; i < count_of(list); i++) {
        free(item_at(list, i));
    }
    buf_finish(list);
}

void reader_finish(struct source *source)
{
    for (size_t i = 0; i < count_of(&source->conversations); i++) {
        buf_finish(&((struct conversation *)item_at(&source->conversations, i))->members);
    }
    free_items(&source->conversations);
    free_items(&source->people);
    free_items(&source->strings);
    buf_finish(&source->emoji);
    json_decref(source->person_keys);
    json_decref(source->conversation_keys);
    json_decref(source->direct_members);
}
