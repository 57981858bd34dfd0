/* Parses and prints ages. */
#include "cli/age.h"

#include "base/decimal.h"
#include "cli/complain.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define MINUTE_MS 60000
#define MONTH_DAYS 30

static const struct unit {
    uint64_t ms;
    const char *suffix;
    const char *name; /* NULL: it is only parsed */
} units[] = {
    {AGE_YEAR_MS, "y", "year"}, {7 * AGE_DAY_MS, "w", NULL},  {AGE_DAY_MS, "d", "day"},
    {3600000, "h", "hour"},     {MINUTE_MS, "min", "minute"}, {1000, "s", "second"},
    {1, "ms", "millisecond"},
};

struct reading {
    uint64_t ms;
    uint64_t unclear_count; /* of an "m" that may stand for months; 0: there is none */
    int minutes_offset;     /* in the text, of that count */
};

static bool scan(const char *text, struct reading *out)
{
    const char *rest = text;
    bool has_short_unit = false;
    *out = (struct reading){0};
    for (size_t i = 0; i < sizeof(units) / sizeof(units[0]); i++) {
        const struct bytes digits = {rest, strspn(rest, "0123456789")};
        const struct bytes suffix = {rest + digits.size, strcspn(rest + digits.size, "0123456789")};
        const bool is_m = units[i].ms == MINUTE_MS && bytes_equal(suffix, bytes_of_text("m"));
        if (!is_m && !bytes_equal(suffix, bytes_of_text(units[i].suffix))) {
            continue;
        }
        uint64_t count;
        if (!decimal_parse(digits, (AGE_MS_MAX - out->ms) / units[i].ms, &count)) {
            return false;
        }
        out->ms += count * units[i].ms;
        if (is_m) {
            out->unclear_count = count;
            out->minutes_offset = (int)(rest - text);
        }
        has_short_unit |= !is_m && units[i].ms <= AGE_DAY_MS;
        rest += digits.size + suffix.size;
    }
    if (has_short_unit) {
        out->unclear_count = 0;
    }
    return strcmp(text, "0") == 0 || (rest != text && *rest == '\0');
}

bool age_parse(const char *text, uint64_t *out_ms)
{
    struct reading reading;
    if (!scan(text, &reading) || reading.unclear_count > 0) {
        return false;
    }
    *out_ms = reading.ms;
    return true;
}

bool age_parse_short(const char *text, uint64_t *out_ms)
{
    struct reading reading;
    if (!scan(text, &reading) || (reading.unclear_count > 0 && reading.minutes_offset > 0)) {
        return false;
    }
    *out_ms = reading.ms;
    return true;
}

int age_complain(const char *name, const char *expected, const char *text)
{
    struct reading reading;
    if (scan(text, &reading) && reading.unclear_count > 0) {
        const uint64_t count = reading.unclear_count;
        complain("%s: %s is ambiguous; write %.*s%" PRIu64 "min for minutes, or %.*s%" PRIu64
                 "d for months",
                 name, text, reading.minutes_offset, text, count, reading.minutes_offset, text,
                 count * MONTH_DAYS);
    } else {
        complain("%s is %s, not %s", name, expected, text);
    }
    return EXIT_USAGE;
}

const char *age_format(uint64_t ms, char out[AGE_TEXT_BYTES])
{
    const struct unit *unit = units;
    while (unit->name == NULL || ms % unit->ms != 0) {
        unit++;
    }
    if (ms == 0) {
        (void)snprintf(out, AGE_TEXT_BYTES, "forever");
    } else {
        (void)snprintf(out, AGE_TEXT_BYTES, "%" PRIu64 " %s%s", ms / unit->ms, unit->name,
                       ms == unit->ms ? "" : "s");
    }
    return out;
}
