/* Reads the store inside a backup. */
#include "export/source.h"

#include "base/array.h"
#include "base/hex.h"
#include "base/progress.h"
#include "base/sha256.h"
#include "base/utf8.h"
#include "chat/attention/attention.h"
#include "chat/channels/conversation.h"
#include "chat/chat.h"
#include "chat/guests/guest.h"
#include "cli/complain.h"
#include "cli/stop.h"

#include <ctype.h>
#include <limits.h>

#define STEPS_BETWEEN_STOP_CHECKS 1024

/* ---- failures ---- */

void export_source_fail(struct export_source *source, const char *format, ...)
{
    if (source->has_failed) {
        return;
    }
    char text[BACKUP_ERROR_BYTES_MAX + PATH_MAX];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    complain("%s", text);
    source->has_failed = true;
}

bool export_source_ok(struct export_source *source, int rc)
{
    if (rc != 0 && rc != ERR_NOT_FOUND) {
        export_source_fail(source, "cannot read the backup: %s", error_text(rc));
    }
    return rc == 0 && !source->has_failed;
}

bool export_source_has_memory(struct export_source *source, bool has_memory)
{
    if (!has_memory) {
        export_source_fail(source, "out of memory");
    }
    return has_memory && !source->has_failed;
}

void export_source_check_stop(struct export_source *source)
{
    if (stop_is_wanted()) {
        export_source_fail(source, "interrupted: nothing was exported");
    }
}

void export_source_omit(struct export_source *source, enum export_omission kind, const char *format,
                        ...)
{
    struct export_omitted *omitted = &source->omitted[kind];
    if (omitted->count++ >= EXPORT_OMITTED_ITEMS_MAX) {
        return;
    }
    va_list arguments;
    va_start(arguments, format);
    json_t *item = json_vsprintf(format, arguments);
    va_end(arguments);
    omitted->items = omitted->items != NULL ? omitted->items : json_array();
    (void)export_source_has_memory(source, json_array_append_new(omitted->items, item) == 0);
}

/* ---- texts ---- */

char *export_keep_text(struct export_source *source, struct bytes text)
{
    SCOPED(buf) repaired = {};
    utf8_append_repaired(&repaired, text);
    char *copy = arena_text(&source->arena, buf_bytes(&repaired));
    (void)export_source_has_memory(source, !source->arena.has_failed && !buf_failed(&repaired));
    return copy;
}

void export_make_key(const struct export_source *source, struct bytes name,
                     char out[EXPORT_KEY_BYTES + 1])
{
    uint8_t digest[SHA256_DIGEST_LENGTH];
    SHA256_CTX context;
    sha256_begin(&context);
    sha256_add(&context, (struct bytes){source->backup.info.cluster_id, CLUSTER_ID_BYTES});
    sha256_add(&context, name);
    sha256_end(&context, digest);
    (void)hex_write(digest, EXPORT_KEY_BYTES / 2, out);
    for (size_t i = 0; i < EXPORT_KEY_BYTES; i++) {
        out[i] = (char)toupper((uint8_t)out[i]);
    }
}

/* ---- the store ---- */

struct bytes export_source_get(struct export_source *source, struct record_key key)
{
    struct bytes value;
    const int rc = source->store->ops->get_value(source->read, record_key_bytes(&key), &value);
    return export_source_ok(source, rc) ? value : (struct bytes){0};
}

struct message *export_source_read_row(struct export_source *source,
                                       const struct export_conversation *conversation,
                                       uint64_t sequence)
{
    if (++source->steps % STEPS_BETWEEN_STOP_CHECKS == 0) {
        export_source_check_stop(source);
    }
    if (source->has_failed) {
        return NULL;
    }
    struct message *row = NULL;
    const int rc =
        source->store->ops->next_message(source->read, conversation->number, sequence - 1, &row);
    return export_source_ok(source, rc == ERR_NOT_FOUND ? ERR_CORRUPT : rc) ? row : NULL;
}

/* Other types may have keys with the same prefix. */
bool export_source_next(struct export_source *source, struct export_walk *walk)
{
    do {
        struct bytes key;
        const bool has_begun = walk->key.size > 0;
        const int rc = source->store->ops->seek_value(
            source->read, record_key_bytes(has_begun ? &walk->key : &walk->prefix), has_begun, &key,
            &walk->value);
        if (!export_source_ok(source, rc) ||
            !bytes_has_prefix(key, record_key_bytes(&walk->prefix)) ||
            !export_source_ok(source, record_key_copy(key, &walk->key))) {
            return false;
        }
    } while (!record_key_parse(walk->type, record_key_bytes(&walk->key), &walk->parts));
    return true;
}

/* ---- people ---- */

struct export_person *export_source_find_person(const struct export_source *source, struct bytes id)
{
    const json_t *place =
        json_object_getn(source->person_places, id.size > 0 ? id.data : "", id.size);
    return place != NULL ? source->people[json_integer_value(place)] : NULL;
}

static struct export_person *add_person(struct export_source *source, const struct account *account)
{
    const struct bytes id = account->id.size > 0 ? account->id : bytes_of_text("");
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): the elements are pointers */
    const int rc = ARRAY_RESERVE(&source->people, source->person_count, &source->person_capacity);
    if (rc != 0) {
        (void)export_source_has_memory(source, false);
        return NULL;
    }
    struct export_person *person = ARENA_NEW(&source->arena, struct export_person);
    json_t *place = json_integer((json_int_t)source->person_count);
    source->people[source->person_count++] = person;
    person->id = export_keep_text(source, id);
    person->name = export_keep_text(source, account->name.size > 0 ? account->name : id);
    person->email = export_keep_text(source, account->email);
    person->flags = account->flags;
    person->guest_until_ms = account->guest_until_ms;
    export_make_key(source, id, person->key);
    const bool is_added =
        json_object_setn_new_nocheck(source->person_places, id.data, id.size, place) == 0 &&
        backup_names_add_user(&source->digests, id) == 0;
    return export_source_has_memory(source, is_added) ? person : NULL;
}

struct export_person *export_source_person(struct export_source *source, struct bytes id)
{
    struct export_person *person = export_source_find_person(source, id);
    return person != NULL ? person : add_person(source, &(struct account){.id = id});
}

static void read_accounts(struct export_source *source)
{
    struct export_walk walk = {.type = &account_record, .prefix = RECORD_PREFIX(account_record)};
    struct account account;
    while (export_source_next(source, &walk) &&
           export_source_ok(source, RECORD_DECODE(account_record, walk.value, &account))) {
        struct export_person *person = add_person(source, &account);
        if (person != NULL) {
            person->has_account = true;
        }
    }
}

/* ---- members ---- */

static void add_member(struct export_source *source, struct export_person *person, bool is_limited)
{
    const int rc = ARRAY_RESERVE(&source->members, source->member_count, &source->member_capacity);
    if (export_source_has_memory(source, rc == 0) && person != NULL) {
        source->members[source->member_count++] = (struct export_member){person, is_limited};
    }
}

/* Returns the person whose digest ends the key, or NULL. */
static struct export_person *person_of_key(struct export_source *source,
                                           const struct record_key *key, size_t digest_bytes)
{
    const struct bytes bytes = record_key_bytes(key);
    const struct bytes digest = {(const char *)bytes.data + bytes.size - digest_bytes,
                                 digest_bytes};
    const char *id = json_string_value(backup_names_find_user(&source->digests, digest));
    return id != NULL ? export_source_find_person(source, bytes_of_text(id)) : NULL;
}

/* A guest's join is not access: only their membership is. */
static void read_public_members(struct export_source *source, uint64_t life)
{
    struct export_walk walk = {.type = &channel_settings_record,
                               .prefix = RECORD_PREFIX(channel_settings_record, life)};
    struct channel_settings settings;
    while (
        export_source_next(source, &walk) &&
        export_source_ok(source, RECORD_DECODE(channel_settings_record, walk.value, &settings))) {
        struct export_person *person = person_of_key(source, &walk.key, sizeof(struct reader_key));
        if (person == NULL && settings.reader_id.size > 0) {
            person = export_source_person(source, settings.reader_id);
        }
        if (settings.state == JOIN_CURRENT && person != NULL &&
            (person->flags & ACCOUNT_IS_GUEST) == 0) {
            add_member(source, person, false);
        }
    }
    walk = (struct export_walk){.type = &guest_member_record,
                                .prefix = RECORD_PREFIX(guest_member_record, life)};
    while (export_source_next(source, &walk)) {
        add_member(source, person_of_key(source, &walk.key, ACCOUNT_KEY_BYTES), false);
    }
}

void export_source_read_members(struct export_source *source,
                                const struct export_conversation *conversation)
{
    source->member_count = 0;
    if (conversation->kind == EXPORT_PUBLIC) {
        read_public_members(source, conversation->life);
        return;
    }
    if (conversation->kind == EXPORT_DIRECT) {
        struct conversation record = {0};
        const struct bytes value =
            export_source_get(source, RECORD_KEY(conversation_record, conversation->life));
        (void)export_source_ok(source, RECORD_DECODE(conversation_record, value, &record));
        for (struct bytes id; account_list_next(&record.people, &id);) {
            add_member(source, export_source_person(source, id), false);
        }
        return;
    }
    struct export_walk walk = {.type = &member_record,
                               .prefix = RECORD_PREFIX(member_record, conversation->life)};
    struct channel_member member;
    while (export_source_next(source, &walk) &&
           export_source_ok(source, RECORD_DECODE(member_record, walk.value, &member))) {
        add_member(source, export_source_person(source, member.subject),
                   member.floor > conversation->trimmed_sequence + 1);
    }
}

/* ---- the backup ---- */

static int look(void *context)
{
    progress_advance(context, SNAPSHOT_CHUNK_BYTES);
    return stop_is_wanted() ? ERR_CLOSED : 0;
}

static int open_store(struct export_source *source, const char *path, char *error, size_t size)
{
    int rc = backup_open(fs_posix(), path, &source->backup, error, size);
    if (rc != 0) {
        return rc;
    }
    struct progress progress = {0};
    const struct backup_watch watch = {.look = look, .context = &progress};
    progress_begin(&progress, "checking", source->backup.bytes);
    rc = backup_check_chunks(&source->backup, &watch, error, size);
    progress_end(&progress);
    if (rc != 0) {
        return rc;
    }
    rc = backup_open_store(&source->backup, &source->store, error, size);
    if (rc == 0) {
        rc = chat_create(source->store, &source->chat);
    }
    return rc == 0 ? source->store->ops->read_begin(source->store, &source->read) : rc;
}

void export_source_open(struct export_source *source, const char *path)
{
    char error[BACKUP_ERROR_BYTES_MAX] = "";
    const int rc = open_store(source, path, error, sizeof(error));
    if (rc != 0) {
        export_source_check_stop(source);
        export_source_fail(source, "%s", error[0] != '\0' ? error : error_text(rc));
        return;
    }
    source->person_places = json_object();
    source->conversation_places = json_object();
    read_accounts(source);
}

void export_source_close(struct export_source *source)
{
    arena_finish(&source->arena);
    for (size_t i = 0; i < OMISSION_COUNT; i++) {
        json_decref(source->omitted[i].items);
    }
    free((void *)source->people);
    free(source->conversations);
    free(source->members);
    json_decref(source->person_places);
    json_decref(source->conversation_places);
    backup_names_finish(&source->digests);
    if (source->read != NULL) {
        source->store->ops->read_end(source->read);
    }
    chat_destroy(source->chat);
    if (source->store != NULL) {
        source->store->ops->close(source->store);
    }
    if (source->backup.file != NULL) {
        backup_close(&source->backup);
    }
}
