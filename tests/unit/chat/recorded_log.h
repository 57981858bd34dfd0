/* Reads the logs in tests/compat/recorded/. */
#ifndef RAFTOGRAM_TESTS_RECORDED_LOG_H
#define RAFTOGRAM_TESTS_RECORDED_LOG_H

#include "base/hex.h"
#include "base/text_file.h"
#include "compat/recorded/format.h"
#include "lib/scratch.h"

#include <ftw.h>

#define RECORDED_BYTES_MAX (4u << 20)

struct recorded_log {
    struct buf text;
    const char *next;
    struct bytes lines; /* of the current entry */
    struct buf entry;
    bool is_ok; /* its outcome is COMMAND_OK */
    uint64_t state_hash;
};

static inline void recorded_log_open(struct recorded_log *log, const char *path)
{
    char error[512];
    *log = (struct recorded_log){0};
    if (text_file_read(path, RECORDED_BYTES_MAX, &log->text, error, sizeof(error)) != 0) {
        fail_msg("%s", error);
    }
    log->next = buf_text(&log->text);
}

static inline void recorded_log_close(struct recorded_log *log)
{
    buf_finish(&log->text);
    buf_finish(&log->entry);
}

/* Moves to the next entry. Returns false at the end. */
static inline bool recorded_log_next(struct recorded_log *log)
{
    if (*log->next == '\0') {
        return false;
    }
    const char *at = strstr(log->next, "\n> ");
    CHECK(at != NULL);
    buf_reset(&log->entry);
    for (at += 3; hex_byte(at) >= 0; at += 2) {
        buf_append_byte(&log->entry, (uint8_t)hex_byte(at));
    }
    const char *end = strchr(at + 1, '\n');
    CHECK(end != NULL);
    /* A result begins with its format, its kind and its outcome. The configuration has none. */
    const char *result = at + strlen("\n< ");
    log->is_ok = *result == ' ' || hex_byte(result + 4) == COMMAND_OK;
    log->state_hash = strtoull(end - 2 * sizeof(log->state_hash), NULL, 16);
    log->lines = (struct bytes){log->next, (size_t)(end + 1 - log->next)};
    log->next = end + 1;
    return true;
}

static inline int recorded_remove_entry(const char *path, const struct stat *stat, int type,
                                        struct FTW *walk)
{
    return remove(path);
}

static inline void recorded_remove_dir(const char *dir)
{
    assert_int_equal(nftw(dir, recorded_remove_entry, 8, FTW_DEPTH | FTW_PHYS), 0);
}

#endif
