/* Ages as people write them: how long something lasts, or how long ago it happened. */
#ifndef RAFTOGRAM_CTL_AGE_H
#define RAFTOGRAM_CTL_AGE_H

#include <stdint.h>

#define AGE_DAY_MS UINT64_C(86400000)
#define AGE_YEAR_MS (365 * AGE_DAY_MS)
#define AGE_MS_MAX (36525 * AGE_DAY_MS) /* 100 calendar years, the limit of a retention policy */
#define AGE_TEXT_BYTES 40

/* Parses whole numbers with the units y (365 days), w, d, h, min, s and ms, largest unit first and
 * each at most once: 90d, 1h30min. 0 needs no unit. "m" is accepted for minutes only beside d, h, s
 * or ms, as in 1h30m: whoever writes 6m or 1y6m may mean months, and would lose messages.
 *
 * Returns false for anything else, and above AGE_MS_MAX. */
bool age_parse(const char *text, uint64_t *out_ms);
/* The same for a time that is usually short, such as a timeout: 15m alone is also minutes. */
bool age_parse_short(const char *text, uint64_t *out_ms);
/* Says why `text` is not a value of `name`. `expected` continues "NAME is ", and is not used if the
 * text is an ambiguous age. Returns EXIT_USAGE. */
[[nodiscard]] int age_complain(const char *name, const char *expected, const char *text);
/* Spells out the largest exact unit, as in "90 days", or "forever" for 0. Returns `out`. */
const char *age_format(uint64_t ms, char out[AGE_TEXT_BYTES]);

#endif
