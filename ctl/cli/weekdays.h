/* Days of the week on the command line. They count from 1 for Monday, as in the API. */
#ifndef RAFTOGRAM_CTL_WEEKDAYS_H
#define RAFTOGRAM_CTL_WEEKDAYS_H

#include <stddef.h>
#include <stdint.h>

#define WEEKDAYS 7

const char *weekdays_name(uint32_t weekday);
/* Reads DAY or DAY-DAY, such as "fri-mon", and moves `*at` past it. Returns how many days that is;
 * 0 if the text has none. */
size_t weekdays_read(const char **at, uint32_t out[static WEEKDAYS]);

#endif
