/* Parses by hand, because strptime() accepts 26-3-1 and February 31. */
#include "cli/moment.h"

#include <ctype.h>
#include <string.h>
#include <time.h>

/* Each take_*() advances `*at` past what it has read. */
static bool take_one_of(const char **at, const char *characters)
{
    bool is_found = **at != '\0' && strchr(characters, **at) != NULL;
    *at += is_found;
    return is_found;
}

static bool take_number(const char **at, int digits, int max, int *out)
{
    *out = 0;
    for (int i = 0; i < digits; i++, (*at)++) {
        if (!isdigit((unsigned char)**at)) {
            return false;
        }
        *out = *out * 10 + (**at - '0');
    }
    return *out <= max;
}

static bool take_date(const char **at, int64_t *ms)
{
    int year;
    int month;
    int day;
    if (!take_number(at, 4, 9999, &year) || !take_one_of(at, "-") ||
        !take_number(at, 2, 12, &month) || !take_one_of(at, "-") || !take_number(at, 2, 31, &day)) {
        return false;
    }
    struct tm date = {.tm_year = year - 1900, .tm_mon = month - 1, .tm_mday = day};
    *ms = (int64_t)timegm(&date) * 1000;
    /* timegm() moves a day that does not exist into another month. */
    return date.tm_mon == month - 1;
}

static bool take_time(const char **at, int64_t *ms)
{
    int hour;
    int minute;
    int second = 0;
    if (!take_number(at, 2, 23, &hour) || !take_one_of(at, ":") ||
        !take_number(at, 2, 59, &minute) ||
        (take_one_of(at, ":") && !take_number(at, 2, 60, &second))) {
        return false;
    }
    *ms += (int64_t)((hour * 60 + minute) * 60 + second) * 1000;
    if (take_one_of(at, ".,")) {
        for (int64_t unit = 100; isdigit((unsigned char)**at); unit /= 10, (*at)++) {
            *ms += unit * (**at - '0');
        }
    }
    return true;
}

static bool take_offset(const char **at, int64_t *ms)
{
    (void)take_one_of(at, " ");
    int64_t sign = **at == '-' ? -1 : 1;
    int hours;
    int minutes = 0;
    if (**at == '\0' || take_one_of(at, "Zz")) {
        return true;
    }
    if (!take_one_of(at, "+-") || !take_number(at, 2, 23, &hours)) {
        return false;
    }
    if ((take_one_of(at, ":") || **at != '\0') && !take_number(at, 2, 59, &minutes)) {
        return false;
    }
    *ms -= sign * (hours * 60 + minutes) * 60000;
    return true;
}

bool moment_parse(const char *text, int64_t *out_unix_ms)
{
    int64_t ms;
    if (!take_date(&text, &ms) ||
        (take_one_of(&text, "Tt ") && !(take_time(&text, &ms) && take_offset(&text, &ms))) ||
        *text != '\0') {
        return false;
    }
    *out_unix_ms = ms;
    return true;
}
