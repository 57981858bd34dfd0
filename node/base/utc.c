/* No program here sets LC_TIME, so days and months have the English names that protocols need. */
#include "base/utc.h"

#include <stdio.h>
#include <time.h>

#define HTTP_FORMAT "%a, %d %b %Y %H:%M:%S GMT"

struct utc_text utc_format(int64_t unix_ms, enum utc_form form)
{
    const int ms = (int)((unix_ms % 1000 + 1000) % 1000);
    const time_t seconds = (time_t)(unix_ms / 1000 - (unix_ms % 1000 < 0));
    struct tm parts = {0};
    (void)gmtime_r(&seconds, &parts); /* the year of any int64_t of milliseconds fits */
    struct utc_text out = {""};
    const size_t size_max = sizeof(out.text);
    switch (form) {
    case UTC_MINUTES:
        (void)strftime(out.text, size_max, "%Y-%m-%d %H:%M UTC", &parts);
        break;
    case UTC_SECONDS:
        (void)strftime(out.text, size_max, "%Y-%m-%dT%H:%M:%SZ", &parts);
        break;
    case UTC_MILLISECONDS: {
        const size_t size = strftime(out.text, size_max, "%Y-%m-%dT%H:%M:%S", &parts);
        (void)snprintf(out.text + size, size_max - size, ".%03dZ", ms);
        break;
    }
    case UTC_HTTP:
        (void)strftime(out.text, size_max, HTTP_FORMAT, &parts);
        break;
    case UTC_MAIL:
        (void)strftime(out.text, size_max, "%a, %d %b %Y %H:%M:%S +0000", &parts);
        break;
    }
    return out;
}

int64_t utc_parse_http_ms(const char *text)
{
    struct tm parts = {0};
    const char *end = strptime(text, HTTP_FORMAT, &parts);
    const int64_t seconds = end != NULL && *end == '\0' ? timegm(&parts) : 0;
    return seconds > 0 ? seconds * 1000 : 0;
}
