#include "base/device.h"

#include <stdio.h>
#include <string.h>

/* The first row whose sign the header has counts, because agents also name their ancestors. The
 * numbers are stored. */
struct product {
    const char *sign;
    uint8_t number;
    const char *name;
};

static const struct product browsers[] = {
    {"Edg", 1, "Edge"},
    {"OPR/", 2, "Opera"},
    {"SamsungBrowser/", 3, "Samsung Internet"},
    {"Firefox/", 4, "Firefox"},
    {"FxiOS/", 4, "Firefox"},
    {"Chrome/", 5, "Chrome"},
    {"CriOS/", 5, "Chrome"},
    {"AppleWebKit/", 6, "Safari"},
    {"curl/", 7, "curl"},
    {NULL, 0, ""},
};

static const struct product systems[] = {
    {"iPhone", 1, "iPhone"},   {"iPad", 2, "iPad"},
    {"Android", 3, "Android"}, {"CrOS", 4, "ChromeOS"},
    {"Windows", 5, "Windows"}, {"Macintosh", 6, "macOS"},
    {"Linux", 7, "Linux"},     {NULL, 0, ""},
};

static unsigned find_number(const struct product *row, struct bytes agent)
{
    while (row->sign != NULL &&
           memmem(agent.data, agent.size, row->sign, strlen(row->sign)) == NULL) {
        row++;
    }
    return row->number;
}

static const char *find_name(const struct product *row, uint64_t number)
{
    while (row->sign != NULL && row->number != number) {
        row++;
    }
    return row->name;
}

uint16_t device_of_agent(struct bytes user_agent)
{
    if (user_agent.size == 0) {
        return 0;
    }
    return (uint16_t)(find_number(browsers, user_agent) << 8 | find_number(systems, user_agent));
}

char *device_name(uint64_t device, char out[DEVICE_NAME_BYTES])
{
    const char *browser = find_name(browsers, device >> 8);
    const char *system = find_name(systems, device & UINT8_MAX);
    (void)snprintf(out, DEVICE_NAME_BYTES, "%s%s%s", browser,
                   browser[0] != '\0' && system[0] != '\0' ? " on " : "", system);
    return out;
}
