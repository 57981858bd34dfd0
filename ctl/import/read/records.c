/* Splits a JSON file into records, and parses each. */
#include "import/read/records.h"

#include "base/errors.h"
#include "base/text_decoder.h"
#include "base/text_file.h"
#include "base/utf8.h"
#include "import/read/earlier_names.h"
#include "import/read/scratch.h"
#include "json/json_repair.h"

#include <stdlib.h>
#include <string.h>

/* Most files fit, so that their checksum is verified before their first record counts. */
#define CHUNK_BYTES (256u << 10)
#define ESCAPE_BYTES 6 /* \uXXXX */
#define WITH_REPLACEMENTS "records with invalid characters, which became U+FFFD"

struct splitter {
    enum records_layout layout;
    const struct records_handler *handler;
    struct export_error *error;
    struct buf record;
    bool is_too_large;
    bool has_unicode;
    uint64_t number;
    /* For an array: */
    size_t depth; /* 1 between its elements */
    bool has_array;
    bool is_in_string;
    bool is_escaped;
};

/* ---- one record ---- */

static bool has_nul(struct bytes text)
{
    const char *end = (const char *)text.data + text.size;
    for (const char *at = text.data; end - at >= ESCAPE_BYTES; at += 2) {
        at = memchr(at, '\\', (size_t)(end - at) - (ESCAPE_BYTES - 1));
        if (at == NULL) {
            break;
        }
        if (memcmp(at, "\\u0000", ESCAPE_BYTES) == 0) {
            return true;
        }
    }
    return memchr(text.data, '\0', text.size) != NULL;
}

/* `text` is UTF-8. Leaves `*out` NULL for a bad record. */
static int parse(struct bytes text, json_t **out, bool *is_too_large, bool *has_replaced)
{
    *has_replaced |= has_nul(text); /* markup_value() replaces it */
    int rc = json_parse(text, out, NULL);
    if (rc != ERR_INVALID) {
        return rc;
    }
    SCOPED(buf) repaired = {};
    const struct json_repairs repairs = json_repair(text, &repaired);
    *has_replaced |= repairs.has_replaced;
    *is_too_large = repairs.values_max > RECORD_VALUES_MAX;
    if (buf_failed(&repaired)) {
        return ERR_NOMEM;
    }
    if (repairs.values_max <= JSON_VALUES_MAX) {
        rc = json_parse(buf_bytes(&repaired), out, NULL);
    } else if (!*is_too_large) { /* Mattermost has a whole thread in one record */
        *out = json_loadb((const char *)repaired.data, repaired.size, JSON_ALLOW_NUL, NULL);
    }
    return rc == ERR_NOMEM ? rc : 0;
}

/* As parse(), after `repair` has made UTF-8 of the text. */
static int parse_invalid(struct bytes text, void (*repair)(struct buf *out, struct bytes text),
                         json_t **out, bool *is_too_large)
{
    SCOPED(buf) valid = {};
    bool has_replaced = true;
    repair(&valid, text);
    return buf_failed(&valid) ? ERR_NOMEM
                              : parse(buf_bytes(&valid), out, is_too_large, &has_replaced);
}

static void note_unicode(struct splitter *splitter)
{
    if (!splitter->has_unicode) {
        splitter->has_unicode = true;
        splitter->handler->on_unicode(splitter->handler->context);
    }
}

static int parse_record(struct splitter *splitter, struct bytes text, json_t **out,
                        bool *has_replaced)
{
    if (bytes_is_utf8(text)) {
        if (!splitter->has_unicode && utf8_count(text) < text.size) {
            note_unicode(splitter);
        }
        return parse(text, out, &splitter->is_too_large, has_replaced);
    }
    *has_replaced = true;
    int rc = parse_invalid(text, utf8_append_repaired, out, &splitter->is_too_large);
    if (rc != 0 || *out == NULL || !splitter->handler->keeps_earlier_names) {
        return rc;
    }
    json_auto_t *earlier = NULL;
    rc = parse_invalid(text, earlier_names_decode, &earlier, &splitter->is_too_large);
    return rc != 0 ? rc : earlier_names_restore(*out, earlier);
}

/* Reports the record that is being collected if it is not UTF-8. Its last character does not count:
 * if that is incomplete, the file is only cut off. */
static void check_encoding(const struct splitter *splitter)
{
    struct bytes text = buf_bytes(&splitter->record);
    text.size = text.size > 0 ? utf8_fit(text, text.size - 1) : 0;
    if (!bytes_is_utf8(text)) {
        splitter->handler->on_invalid(splitter->handler->context, splitter->number + 1, text, NULL);
    }
}

static void collect(struct splitter *splitter, const char *data, size_t size)
{
    splitter->is_too_large |= splitter->record.size + size > RECORD_BYTES_MAX;
    if (!splitter->is_too_large) {
        buf_append(&splitter->record, data, size);
    }
}

static int end_record(struct splitter *splitter, const char *syntax_problem)
{
    const struct records_handler *handler = splitter->handler;
    const struct bytes text = text_trim(text_skip_bom(buf_bytes(&splitter->record)));
    json_auto_t *record = NULL;
    bool has_replaced = false;
    int rc = buf_failed(&splitter->record) ? ERR_NOMEM : 0;
    check_encoding(splitter);
    splitter->number++;
    if (rc == 0 && text.size > 0 && !splitter->is_too_large) {
        rc = parse_record(splitter, text, &record, &has_replaced);
    }
    if (rc != 0) {
        return scratch_fail(SQLITE_NOMEM, splitter->error);
    }
    if (json_is_object(record)) {
        rc = handler->on_record(handler->context, splitter->number, record,
                                has_replaced ? WITH_REPLACEMENTS : NULL);
    } else if (splitter->is_too_large || text.size > 0) {
        rc = handler->on_record(handler->context, splitter->number, NULL,
                                splitter->is_too_large ? "records over 16 MiB or 500,000 values"
                                : record != NULL       ? "records that are not JSON objects"
                                                       : syntax_problem);
    }
    buf_reset(&splitter->record);
    splitter->is_too_large = false;
    return rc;
}

/* ---- splitting ---- */

#define NOT_JSON "records that are not valid JSON"

static int split_lines(struct splitter *splitter, const char *at, const char *end)
{
    int rc = 0;
    while (rc == 0 && at < end) {
        const char *line_end = memchr(at, '\n', (size_t)(end - at));
        collect(splitter, at, (size_t)((line_end != NULL ? line_end : end) - at));
        if (line_end == NULL) {
            break;
        }
        rc = end_record(splitter, NOT_JSON);
        at = line_end + 1;
    }
    return rc;
}

/* Returns the end of the string that is open, or of the text. */
static const char *skip_string(struct splitter *splitter, const char *at, const char *end)
{
    bool is_escaped = splitter->is_escaped;
    for (; at < end && (is_escaped || *at != '"'); at++) {
        is_escaped = !is_escaped && *at == '\\';
    }
    splitter->is_escaped = is_escaped;
    splitter->is_in_string = at == end;
    return at < end ? at + 1 : end;
}

static bool is_blank(char sign)
{
    return sign == ' ' || sign == '\n' || sign == '\r' || sign == '\t';
}

static int split_array(struct splitter *splitter, const char *at, const char *end)
{
    const char *pending = at; /* not yet collected */
    int rc = 0;
    while (rc == 0 && at < end) {
        if (splitter->is_in_string) {
            at = skip_string(splitter, at, end);
            continue;
        }
        const char sign = *at++;
        if (is_blank(sign) && (sign == '\n' || splitter->depth == 0)) {
            /* Indentation is half of Slack's files, and slow to parse. */
            collect(splitter, pending, (size_t)(at - pending));
            while (at < end && is_blank(*at)) {
                at++;
            }
            pending = at;
        } else if (splitter->depth == 0) {
            if (sign != '[') {
                return export_fail(splitter->error, ERR_CORRUPT, "the file is not a JSON array");
            }
            splitter->depth = 1;
            splitter->has_array = true;
            pending = at;
        } else if (splitter->depth == 1 && (sign == ',' || sign == ']')) {
            collect(splitter, pending, (size_t)(at - 1 - pending));
            pending = at;
            splitter->depth = sign == ',' ? 1 : 0;
            rc = end_record(splitter, NOT_JSON);
        } else if (sign == '[' || sign == '{') {
            splitter->depth++;
        } else if ((sign == ']' || sign == '}') && splitter->depth > 1) {
            splitter->depth--;
        } else {
            splitter->is_in_string = sign == '"';
        }
    }
    collect(splitter, pending, (size_t)(at - pending));
    return rc;
}

static int end_file(struct splitter *splitter)
{
    if (splitter->layout == RECORDS_LINES) {
        return end_record(splitter, "the last line of a file that is cut off");
    }
    if (splitter->depth > 0) {
        check_encoding(splitter); /* in Shift JIS, a character may end in a backslash */
        return export_fail(splitter->error, ERR_CORRUPT, "the file is cut off in record %llu",
                           (unsigned long long)splitter->number + 1);
    }
    return splitter->has_array ? 0 : export_fail(splitter->error, ERR_CORRUPT, "the file is empty");
}

/* ---- the file ---- */

static int read_chunk(struct export_file *file, char *chunk, size_t *size,
                      struct export_error *error)
{
    int rc = 0;
    *size = 0;
    for (size_t count = 1; rc == 0 && count > 0 && *size < CHUNK_BYTES; *size += count) {
        rc = export_file_read(file, chunk + *size, CHUNK_BYTES - *size, &count, error);
    }
    return rc;
}

static int split_file(struct splitter *splitter, struct export_file *file, char *chunk)
{
    struct text_decoder decoder = {.marks_invalid = true};
    SCOPED(buf) text = {};
    int rc = 0;
    for (size_t size = CHUNK_BYTES; rc == 0 && size == CHUNK_BYTES;) {
        rc = read_chunk(file, chunk, &size, splitter->error);
        if (rc != 0) {
            break;
        }
        buf_reset(&text);
        const char *problem =
            text_decoder_feed(&decoder, (struct bytes){chunk, size}, size < CHUNK_BYTES, &text);
        const char *begin = buf_text(&text);
        if (decoder.encoding == TEXT_UTF16_LE || decoder.encoding == TEXT_UTF16_BE) {
            note_unicode(splitter);
        }
        if (buf_failed(&text)) {
            rc = scratch_fail(SQLITE_NOMEM, splitter->error);
        } else if (problem != NULL) {
            splitter->handler->on_invalid(splitter->handler->context, 1, (struct bytes){0},
                                          problem);
            rc = export_fail(splitter->error, ERR_CORRUPT, "the file %s", problem);
        } else {
            rc = splitter->layout == RECORDS_LINES
                     ? split_lines(splitter, begin, begin + text.size)
                     : split_array(splitter, begin, begin + text.size);
        }
        rc = rc != 0 ? rc : splitter->handler->on_input(splitter->handler->context, size);
    }
    return rc != 0 ? rc : end_file(splitter);
}

int records_read(struct export_archive *archive, const char *path, enum records_layout layout,
                 const struct records_handler *handler, struct export_error *error)
{
    struct splitter splitter = {.layout = layout, .handler = handler, .error = error};
    struct export_file *file = NULL;
    char *chunk = malloc(CHUNK_BYTES);
    if (chunk == NULL) {
        return scratch_fail(SQLITE_NOMEM, error);
    }
    int rc = export_file_open(archive, path, &file, error);
    if (rc == 0) {
        rc = split_file(&splitter, file, chunk);
    }
    export_file_close(file);
    buf_finish(&splitter.record);
    free(chunk);
    return rc;
}
