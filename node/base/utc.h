/* Writes and reads times in UTC. Threads: any. */
#ifndef RAFTOGRAM_BASE_UTC_H
#define RAFTOGRAM_BASE_UTC_H

#include <stdint.h>

enum utc_form {
    UTC_MINUTES,      /* for people: 2026-01-31 23:59 UTC */
    UTC_SECONDS,      /* RFC 3339: 2026-01-31T23:59:59Z */
    UTC_MILLISECONDS, /* RFC 3339: 2026-01-31T23:59:59.123Z */
    UTC_HTTP,         /* RFC 9110, 5.6.7: Sat, 31 Jan 2026 23:59:59 GMT */
    UTC_MAIL,         /* RFC 5322, 3.3: Sat, 31 Jan 2026 23:59:59 +0000 */
};

struct utc_text {
    char text[48];
};

struct utc_text utc_format(int64_t unix_ms, enum utc_form form);

/* Reads the form UTC_HTTP. Returns 0 for any other text, and for a time before 1970. */
int64_t utc_parse_http_ms(const char *text);

#endif
