/* Parses durations. */
#include "base/duration.h"

#include "base/clock.h"
#include "base/errors.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

static const struct {
    const char *name;
    uint64_t ns;
} units[] = {
    {"d", 86400 * NS_PER_S}, {"h", 3600 * NS_PER_S}, {"m", 60 * NS_PER_S},
    {"s", NS_PER_S},         {"ms", NS_PER_MS},
};

int duration_parse(const char *text, uint64_t *out_ns)
{
    uint64_t total = 0;
    const char *rest = text;
    for (size_t i = 0; i < sizeof(units) / sizeof(units[0]); i++) {
        size_t digits = strspn(rest, "0123456789");
        size_t letters = strcspn(rest + digits, "0123456789");
        if (digits == 0 || letters != strlen(units[i].name) ||
            memcmp(rest + digits, units[i].name, letters) != 0) {
            continue;
        }
        errno = 0;
        uint64_t count = strtoull(rest, NULL, 10);
        if (errno != 0 || count > (UINT64_MAX - total) / units[i].ns) {
            return ERR_INVALID;
        }
        total += count * units[i].ns;
        rest += digits + letters;
    }
    if (rest == text || *rest != '\0') {
        return ERR_INVALID;
    }
    *out_ns = total;
    return 0;
}
