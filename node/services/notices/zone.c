/* Reads the system's time zones (RFC 9636). The C library has one zone for the whole process. */
#include "base/bytes_reader.h"
#include "base/errors.h"
#include "base/table_hash.h"
#include "base/text_file.h"
#include "services/notices/notices.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define ZONE_DIRECTORY "/usr/share/zoneinfo" /* unless $TZDIR is set, as for the C library */
#define ZONE_FILE_BYTES_MAX (1u << 20)
#define HEADER_BYTES 44
#define TYPE_BYTES 6
#define RULE_BYTES_MAX 128
#define HOUR_S 3600
#define DAY_S 86400
#define CACHE_SLOTS 16

/* ---- the rule for times after the last transition, such as "CET-1CEST,M3.5.0,M10.5.0/3" ---- */

static bool skip(const char **at, char wanted)
{
    const bool is_there = **at == wanted;
    *at += is_there;
    return is_there;
}

static bool skip_name(const char **at)
{
    const char *start = *at;
    if (skip(at, '<')) {
        *at += strcspn(*at, ">");
        return skip(at, '>');
    }
    while (isalpha((unsigned char)**at)) {
        ++*at;
    }
    return *at > start;
}

static bool read_number(const char **at, int min, int max, int *out)
{
    const char *start = *at;
    for (*out = 0; isdigit((unsigned char)**at) && *out <= max; ++*at) {
        *out = *out * 10 + (**at - '0');
    }
    return *at > start && *out >= min && *out <= max;
}

/* [+-]hh[:mm[:ss]] */
static bool read_time(const char **at, int32_t *out_s)
{
    const int sign = !skip(at, '+') && skip(at, '-') ? -1 : 1;
    int hours = 0;
    int minutes = 0;
    int seconds = 0;
    const bool is_valid = read_number(at, 0, 167, &hours) &&
                          (!skip(at, ':') || read_number(at, 0, 59, &minutes)) &&
                          (!skip(at, ':') || read_number(at, 0, 59, &seconds));
    *out_s = sign * (hours * HOUR_S + minutes * 60 + seconds);
    return is_valid;
}

/* Mm.w.d is weekday d (0 is Sunday) of week w (5 is the last). Jn never counts February 29, and a
 * plain n does, from 0. */
static bool read_day(const char **at, int year, struct tm *out)
{
    int number = 0;
    int week = 0;
    int weekday = 0;
    *out = (struct tm){.tm_year = year, .tm_mday = 1};
    if (!skip(at, 'M')) {
        const bool is_julian = skip(at, 'J');
        const bool is_valid = read_number(at, is_julian, 365, &number);
        out->tm_mon = is_julian && number >= 60 ? 2 : 0;
        out->tm_mday = !is_julian ? number + 1 : number >= 60 ? number - 59 : number;
        return is_valid;
    }
    if (!read_number(at, 1, 12, &number) || !skip(at, '.') || !read_number(at, 1, 5, &week) ||
        !skip(at, '.') || !read_number(at, 0, 6, &weekday)) {
        return false;
    }
    out->tm_mon = week == 5 ? number : number - 1;
    (void)timegm(out);
    out->tm_mday += (weekday - out->tm_wday + 7) % 7 + (week == 5 ? -7 : 7 * (week - 1));
    return true;
}

/* ",DAY[/TIME]", in the local time that has `offset_s`. */
static bool read_change(const char **at, int year, int32_t offset_s, int64_t *out_unix_s)
{
    struct tm day;
    int32_t time_s = 2 * HOUR_S;
    if (!skip(at, ',') || !read_day(at, year, &day) || (skip(at, '/') && !read_time(at, &time_s))) {
        return false;
    }
    *out_unix_s = (int64_t)timegm(&day) + time_s - offset_s;
    return true;
}

/* A rule's offsets count westward. */
static int apply_rule(const char *at, int64_t unix_s, int32_t *out_s)
{
    int32_t standard_s;
    if (!skip_name(&at) || !read_time(&at, &standard_s)) {
        return ERR_CORRUPT;
    }
    if (*at == '\0') {
        *out_s = -standard_s;
        return 0;
    }
    int32_t summer_s = standard_s - HOUR_S;
    const time_t local_s = (time_t)(unix_s - standard_s);
    struct tm local;
    int64_t begin_s;
    int64_t end_s;
    if (!skip_name(&at) || (*at != ',' && !read_time(&at, &summer_s)) ||
        gmtime_r(&local_s, &local) == NULL ||
        !read_change(&at, local.tm_year, -standard_s, &begin_s) ||
        !read_change(&at, local.tm_year, -summer_s, &end_s)) {
        return ERR_CORRUPT;
    }
    const bool is_summer =
        begin_s < end_s ? unix_s >= begin_s && unix_s < end_s : unix_s >= begin_s || unix_s < end_s;
    *out_s = is_summer ? -summer_s : -standard_s;
    return 0;
}

/* ---- the file ---- */

struct block {
    const uint8_t *times;
    uint64_t time_count;
    uint64_t type_count;
};

static uint64_t load_u32_be(const uint8_t *at)
{
    return (uint64_t)at[0] << 24 | (uint64_t)at[1] << 16 | (uint64_t)at[2] << 8 | at[3];
}

static bool take_block(struct bytes_reader *reader, uint64_t time_bytes, struct block *out)
{
    const uint8_t *header = bytes_reader_take(reader, HEADER_BYTES);
    if (header == NULL || memcmp(header, "TZif", 4) != 0) {
        return false;
    }
    const uint64_t indicator_count = load_u32_be(header + 20) + load_u32_be(header + 24);
    const uint64_t leap_count = load_u32_be(header + 28);
    out->time_count = load_u32_be(header + 32);
    out->type_count = load_u32_be(header + 36);
    out->times = bytes_reader_take(
        reader, out->time_count * (time_bytes + 1) + out->type_count * TYPE_BYTES +
                    load_u32_be(header + 40) + leap_count * (time_bytes + 4) + indicator_count);
    return out->times != NULL;
}

int zone_parse_offset(struct bytes file, int64_t unix_s, int32_t *out_s)
{
    struct bytes_reader reader = bytes_reader_of(file);
    struct block block;
    /* The first block is for readers of version 1. */
    if (!take_block(&reader, 4, &block) || !take_block(&reader, 8, &block)) {
        return ERR_CORRUPT;
    }
    uint64_t passed = block.time_count;
    while (passed > 0 && (int64_t)load_u64_be(block.times + 8 * (passed - 1)) > unix_s) {
        passed--;
    }
    const size_t footer_size = bytes_reader_left(&reader); /* the rule, between two newlines */
    if (passed == block.time_count && footer_size > 2) {
        char rule[RULE_BYTES_MAX];
        (void)snprintf(rule, sizeof(rule), "%.*s", (int)footer_size - 2,
                       (const char *)file.data + file.size - footer_size + 1);
        return apply_rule(rule, unix_s, out_s);
    }
    const uint8_t *indexes = block.times + 8 * block.time_count;
    const uint64_t type = passed > 0 ? indexes[passed - 1] : 0;
    if (type >= block.type_count) {
        return ERR_CORRUPT;
    }
    *out_s = (int32_t)(uint32_t)load_u32_be(indexes + block.time_count + type * TYPE_BYTES);
    return 0;
}

/* Without a dot, no name leaves the directory. Its other files, such as the link `localtime`, begin
 * with a lower-case letter. */
static bool is_name(struct bytes name)
{
    const char *text = name.data;
    for (size_t i = 0; i < name.size; i++) {
        const bool is_first = i == 0 || text[i - 1] == '/';
        const bool is_capital = text[i] >= 'A' && text[i] <= 'Z';
        const bool is_other = (text[i] >= 'a' && text[i] <= 'z') ||
                              (text[i] != '\0' && strchr("0123456789/_+-", text[i]) != NULL);
        if (!is_capital && (is_first || !is_other)) {
            return false;
        }
    }
    return name.size > 0 && name.size <= NOTIFICATIONS_ZONE_BYTES_MAX;
}

static int read_file(struct bytes name, struct buf *out)
{
    const char *directory = getenv("TZDIR");
    if (directory == NULL || directory[0] == '\0') {
        directory = ZONE_DIRECTORY;
    }
    char path[PATH_MAX];
    char error[256];
    if (snprintf(path, sizeof(path), "%s/%.*s", directory, (int)name.size,
                 (const char *)name.data) >= PATH_MAX) {
        return ERR_IO;
    }
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return errno == ENOENT || errno == ENOTDIR ? ERR_NOT_FOUND : ERR_IO;
    }
    const int rc = text_file_read_bytes(fd, path, ZONE_FILE_BYTES_MAX, out, error, sizeof(error));
    (void)close(fd);
    return rc == ERR_INVALID ? ERR_NOT_FOUND : rc; /* a directory */
}

/* Browsers report former names such as Asia/Calcutta, whose files Debian and Ubuntu have moved to
 * tzdata-legacy. The source that tzdata ships has each as a line "L TARGET NAME". */
static int read_link(struct bytes name, struct buf *out)
{
    SCOPED(buf) source = {};
    char ending[NOTIFICATIONS_ZONE_BYTES_MAX + 3];
    (void)snprintf(ending, sizeof(ending), " %.*s\n", (int)name.size, (const char *)name.data);
    const int rc = read_file(bytes_of_text("tzdata.zi"), &source);
    const char *links = rc == 0 ? strstr(buf_text(&source), "\nL ") : NULL;
    const char *end = links != NULL ? strstr(links, ending) : NULL;
    if (end == NULL) {
        return rc != 0 ? rc : ERR_NOT_FOUND;
    }
    const char *start = end;
    while (start > links && start[-1] != ' ') {
        start--;
    }
    const struct bytes target = {start, (size_t)(end - start)};
    return is_name(target) ? read_file(target, out) : ERR_NOT_FOUND;
}

/* Offsets change on whole minutes, so a result is reused within its minute. */
int zone_find_offset(struct bytes name, int64_t unix_s, int32_t *out_s)
{
    static _Thread_local struct slot {
        char name[NOTIFICATIONS_ZONE_BYTES_MAX + 1];
        int64_t minute;
        int32_t offset_s;
    } cache[CACHE_SLOTS];
    if (!is_name(name)) {
        return ERR_NOT_FOUND;
    }
    struct slot *slot = &cache[table_hash(name.data, name.size) % CACHE_SLOTS];
    if (slot->minute != unix_s / 60 || !bytes_equal(bytes_of_text(slot->name), name)) {
        SCOPED(buf) file = {};
        struct slot found = {.minute = unix_s / 60};
        int rc = read_file(name, &file);
        rc = rc == ERR_NOT_FOUND ? read_link(name, &file) : rc;
        rc = rc == 0 ? zone_parse_offset(buf_bytes(&file), unix_s, &found.offset_s) : rc;
        if (rc != 0) {
            return rc;
        }
        memcpy(found.name, name.data, name.size);
        *slot = found;
    }
    *out_s = slot->offset_s;
    return 0;
}
