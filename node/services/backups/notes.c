/* Encodes notes and the file `backups.state`. */
#include "services/backups/notes.h"

#include "base/checksum.h"
#include "base/errors.h"
#include "driver/snapshots/backup_source.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define FILE_NAME "backups.state" /* backups.dir may well be data_dir/backups */
#define WORD sizeof(uint64_t)
#define SUCCESS_BYTES (3 * WORD + BACKUPS_ID_BYTES)
#define VERIFICATION_BYTES (3 * WORD)
#define MEMORY_BYTES_MIN (6 * WORD + SUCCESS_BYTES)
#define MEMORY_BYTES (MEMORY_BYTES_MIN + VERIFICATION_BYTES + 3 * WORD + SUCCESS_BYTES)
#define OWNER_BYTES (5 * WORD)
#define SCHEDULE_BYTES_MIN (3 * WORD + SUCCESS_BYTES)
#define SCHEDULE_BYTES (SCHEDULE_BYTES_MIN + VERIFICATION_BYTES)

static uint8_t *put(uint8_t *at, uint64_t value)
{
    store_u64(at, value);
    return at + WORD;
}

static uint64_t take(const uint8_t **at)
{
    *at += WORD;
    return load_u64(*at - WORD);
}

static void put_success(uint8_t *at, const struct backup_success *success)
{
    at = put(at, (uint64_t)success->unix_ms);
    at = put(at, success->index);
    at = put(at, success->missing_file_count);
    memcpy(at, success->id, BACKUPS_ID_BYTES);
}

static void take_success(const uint8_t *at, struct backup_success *out)
{
    out->unix_ms = (int64_t)(take(&at) & INT64_MAX);
    out->index = take(&at);
    out->missing_file_count = take(&at);
    memcpy(out->id, at, BACKUPS_ID_BYTES);
    out->id[BACKUPS_ID_BYTES - 1] = '\0';
    out->id[strspn(out->id, "0123456789abcdef-")] = '\0';
}

static void put_verification(uint8_t *at, const struct verification *verification)
{
    at = put(at, verification->slice);
    at = put(at, (uint64_t)verification->planned_ms);
    (void)put(at, (uint64_t)verification->completed_ms);
}

static void take_verification(const uint8_t *at, struct verification *out)
{
    out->slice = take(&at) % BACKUPS_SLICES;
    out->planned_ms = (int64_t)(take(&at) & INT64_MAX);
    out->completed_ms = (int64_t)(take(&at) & INT64_MAX);
}

/* ---- the file ---- */

void notes_load_memory(struct dispatch *dispatch, struct backup_memory *out)
{
    uint8_t data[BACKUPS_NOTE_BYTES_MAX] = {0};
    const uint8_t *at = data;
    size_t size = 0;
    *out = (struct backup_memory){0};
    if (data_dir_read_file(dispatch->options.backups->dir, FILE_NAME, (char *)data, sizeof(data),
                           &size) != 0 ||
        size < MEMORY_BYTES_MIN || take(&at) != checksum64(data + WORD, size - WORD)) {
        return;
    }
    out->series = take(&at);
    out->tokens[0] = take(&at);
    out->tokens[1] = take(&at);
    out->is_confirmed = take(&at) != 0;
    out->attempt_ms = (int64_t)take(&at);
    take_success(at, &out->success);
    take_verification(at + SUCCESS_BYTES, &out->verification);
    at += SUCCESS_BYTES + VERIFICATION_BYTES;
    out->key = take(&at);
    out->tag = take(&at);
    take_success(at, &out->own);
    out->has_former_series = load_u64(at + SUCCESS_BYTES) != 0;
}

int notes_save_memory(struct dispatch *dispatch, const struct backup_memory *memory)
{
    uint8_t data[MEMORY_BYTES];
    uint8_t *at = put(data + WORD, memory->series);
    at = put(at, memory->tokens[0]);
    at = put(at, memory->tokens[1]);
    at = put(at, memory->is_confirmed);
    at = put(at, (uint64_t)memory->attempt_ms);
    put_success(at, &memory->success);
    put_verification(at + SUCCESS_BYTES, &memory->verification);
    at = put(at + SUCCESS_BYTES + VERIFICATION_BYTES, memory->key);
    at = put(at, memory->tag);
    put_success(at, &memory->own);
    (void)put(at + SUCCESS_BYTES, memory->has_former_series);
    store_u64(data, checksum64(data + WORD, sizeof(data) - WORD));
    return data_dir_write_file(dispatch->options.backups->dir, FILE_NAME,
                               (struct bytes){data, sizeof(data)});
}

/* ---- notes ---- */

/* A note of 0.2.0 has `size_min` bytes. A longer one ends with a checksum. */
static int read_note_once(struct backups *notes, const char *name, uint8_t *out, size_t size_min,
                          size_t size)
{
    SCOPED(buf) data = {};
    int rc = backups_read_note(notes, name, &data);
    memset(out, 0, size);
    if (rc == 0 && data.size == size_min) {
        memcpy(out, data.data, size_min);
    } else if (rc == 0 && data.size >= size + WORD &&
               load_u64(data.data + data.size - WORD) == checksum64(data.data, data.size - WORD)) {
        memcpy(out, data.data, size);
    } else if (rc == 0) {
        rc = ERR_CORRUPT;
    }
    return rc;
}

/* A damaged note counts as none. Absent ones are usual, so they are not requested again. */
static int read_note(struct backups *notes, const char *name, uint8_t *out, size_t size_min,
                     size_t size)
{
    int rc = ERR_CORRUPT;
    for (int reads = 0; reads < S3_READS_MAX && rc == ERR_CORRUPT; reads++) {
        rc = read_note_once(notes, name, out, size_min, size);
    }
    return rc == ERR_CORRUPT ? ERR_NOT_FOUND : rc;
}

static int write_note(struct backups *notes, const char *name, struct bytes fields)
{
    uint8_t data[BACKUPS_NOTE_BYTES_MAX];
    memcpy(data, fields.data, fields.size);
    store_u64(data + fields.size, checksum64(data, fields.size));
    return backups_write_note(notes, name, (struct bytes){data, fields.size + WORD});
}

struct note_name {
    char text[32];
};

static struct note_name name_of(const char *kind, uint64_t node)
{
    struct note_name name;
    (void)snprintf(name.text, sizeof(name.text), "%s-%016" PRIx64, kind, node);
    return name;
}

static const char *schedule_name(bool is_unowned)
{
    return is_unowned ? "schedule-unowned" : "schedule";
}

int notes_read_owner(struct backups *notes, uint64_t node, struct owner_note *out)
{
    uint8_t data[OWNER_BYTES];
    const uint8_t *at = data;
    const int rc = read_note(notes, name_of("node", node).text, data, OWNER_BYTES, sizeof(data));
    out->token = take(&at);
    out->parent = take(&at);
    out->path = take(&at);
    out->address = take(&at);
    out->poll_ms = take(&at);
    return rc;
}

int notes_write_owner(struct backups *notes, uint64_t node, const struct owner_note *note)
{
    uint8_t data[OWNER_BYTES];
    uint8_t *at = put(data, note->token);
    at = put(at, note->parent);
    at = put(at, note->path);
    at = put(at, note->address);
    (void)put(at, note->poll_ms);
    return write_note(notes, name_of("node", node).text, (struct bytes){data, sizeof(data)});
}

int notes_read_last(struct backups *notes, uint64_t node, struct backup_success *out)
{
    uint8_t data[SUCCESS_BYTES];
    const int rc = read_note(notes, name_of("last", node).text, data, sizeof(data), sizeof(data));
    take_success(data, out);
    return rc;
}

int notes_write_last(struct backups *notes, uint64_t node, const struct backup_success *last)
{
    uint8_t data[SUCCESS_BYTES];
    put_success(data, last);
    return write_note(notes, name_of("last", node).text, (struct bytes){data, sizeof(data)});
}

int notes_read_schedule(struct backups *notes, bool is_unowned, struct schedule_note *out)
{
    uint8_t data[SCHEDULE_BYTES];
    const uint8_t *at = data;
    const int rc =
        read_note(notes, schedule_name(is_unowned), data, SCHEDULE_BYTES_MIN, sizeof(data));
    out->holder = take(&at);
    out->beat = take(&at);
    out->lease_ms = take(&at);
    take_success(at, &out->success);
    take_verification(at + SUCCESS_BYTES, &out->verification);
    return rc;
}

int notes_write_schedule(struct backups *notes, bool is_unowned, const struct schedule_note *note)
{
    uint8_t data[SCHEDULE_BYTES];
    uint8_t *at = put(data, note->holder);
    at = put(at, note->beat);
    at = put(at, note->lease_ms);
    put_success(at, &note->success);
    put_verification(at + SUCCESS_BYTES, &note->verification);
    return write_note(notes, schedule_name(is_unowned), (struct bytes){data, sizeof(data)});
}

int notes_read_former(struct backups *notes, struct former_note *out)
{
    uint8_t data[2 * WORD];
    const uint8_t *at = data;
    const int rc = read_note(notes, "former", data, sizeof(data), sizeof(data));
    out->lineage = take(&at);
    out->marked_ms = (int64_t)(take(&at) & INT64_MAX);
    return rc;
}

int notes_write_former(struct backups *notes, const struct former_note *note)
{
    uint8_t data[2 * WORD];
    (void)put(put(data, note->lineage), (uint64_t)note->marked_ms);
    return write_note(notes, "former", (struct bytes){data, sizeof(data)});
}

int notes_remove_unowned_schedule(struct backups *notes)
{
    const int rc = backups_remove_note(notes, schedule_name(true));
    return rc == ERR_NOT_FOUND ? 0 : rc;
}
