/* Reads and names days of the week. */
#include "cli/weekdays.h"

#include <strings.h>

static const char *const names[WEEKDAYS] = {"mon", "tue", "wed", "thu", "fri", "sat", "sun"};

const char *weekdays_name(uint32_t weekday)
{
    return names[(weekday + WEEKDAYS - 1) % WEEKDAYS];
}

static bool read_day(const char **at, uint32_t *out)
{
    for (*out = 0; *out < WEEKDAYS; ++*out) {
        if (strncasecmp(*at, names[*out], 3) == 0) {
            *at += 3;
            return true;
        }
    }
    return false;
}

size_t weekdays_read(const char **at, uint32_t out[static WEEKDAYS])
{
    uint32_t first;
    if (!read_day(at, &first)) {
        return 0;
    }
    uint32_t last = first;
    if (**at == '-') {
        ++*at;
        if (!read_day(at, &last)) {
            return 0;
        }
    }
    const uint32_t count = (last + WEEKDAYS - first) % WEEKDAYS + 1;
    for (uint32_t i = 0; i < count; i++) {
        out[i] = (first + i) % WEEKDAYS + 1;
    }
    return count;
}
