/* Writes and reads times. */
#include "common/timestamp.h"

#include "base/utc.h"

#include <time.h>

#define TIME_MS_MAX INT64_C(253402300799999)

const char *timestamp_format(int64_t unix_ms, char out[TIMESTAMP_SIZE])
{
    const int64_t ms = unix_ms < 0 ? 0 : unix_ms < TIME_MS_MAX ? unix_ms : TIME_MS_MAX;
    memcpy(out, utc_format(ms, UTC_MILLISECONDS).text, TIMESTAMP_SIZE);
    return out;
}

bool timestamp_parse(const char *text, int64_t *unix_ms)
{
    static const char form[TIMESTAMP_SIZE] = "0000-00-00T00:00:00.000Z";
    int fields[7] = {0};
    for (size_t i = 0, field = 0; i < sizeof(form); i++) {
        if (form[i] == '0' && text[i] >= '0' && text[i] <= '9') {
            fields[field] = fields[field] * 10 + (text[i] - '0');
        } else if (form[i] == text[i]) {
            field++;
        } else {
            return false;
        }
    }
    struct tm date = {.tm_year = fields[0] - 1900, .tm_mon = fields[1] - 1, .tm_mday = fields[2]};
    int64_t day_s = timegm(&date);
    /* timegm() moves a day that does not exist into another month. */
    if (date.tm_mon != fields[1] - 1 || fields[3] > 23 || fields[4] > 59 || fields[5] > 60) {
        return false;
    }
    int time_s = fields[3] * 3600 + fields[4] * 60 + fields[5];
    *unix_ms = (day_s + time_s) * 1000 + fields[6];
    return true;
}
