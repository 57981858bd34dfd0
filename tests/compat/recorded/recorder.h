/* The log that is being recorded: each command is applied, and printed with its result. */
#ifndef RAFTOGRAM_TESTS_RECORDER_H
#define RAFTOGRAM_TESTS_RECORDER_H

#include "format.h"

#define DAY_MS (INT64_C(24) * 3600 * 1000)

/* The command must have this outcome. Both return the result's sequence. */
#define EXPECT(outcome, ...) submit(__FILE__, __LINE__, COMMAND_##outcome, (__VA_ARGS__))
#define DO(...) EXPECT(OK, __VA_ARGS__)

extern struct chat *chat;
extern int64_t log_time_ms; /* of the last command */

void recorder_open(const char *dir);
void recorder_close(void);

struct command_result append(struct bytes entry);
/* Stamps the command, and finishes `entry`. */
struct command_result append_encoded(struct buf *entry);
uint64_t submit(const char *file, int line, enum command_outcome expected, struct command command);

/* Finishes `value`, and returns a copy that lasts until the program ends. */
struct bytes keep(struct buf *value);

#endif
