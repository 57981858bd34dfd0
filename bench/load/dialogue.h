/* How bench/run drives a program that holds many connections: one command a line on standard input,
 * "NAME SECONDS NUMBER", and one JSON object a line in return. */
#ifndef RAFTOGRAM_BENCH_DIALOGUE_H
#define RAFTOGRAM_BENCH_DIALOGUE_H

#include <jansson.h>
#include <stddef.h>
#include <stdint.h>

struct dialogue_step {
    uint64_t begin_ns; /* monotonic */
    uint64_t end_ns;
    uint32_t argument;
};

struct dialogue_command {
    const char *name;
    /* Returns whether it finished in time. */
    bool (*run)(void *context, const struct dialogue_step *step);
    uint32_t min, max; /* of the argument */
};

struct dialogue {
    const struct dialogue_command *commands;
    size_t command_count;
    void (*poll)(void *context, uint64_t timeout_ns); /* serves the connections between commands */
    void (*reset)(void *context);                     /* before each command */
    json_t *(*result)(void *context); /* a new object; gains "finished" and "seconds" */
    void *context;
};

/* Returns true at the end of the input, and false after an invalid command. */
bool dialogue_run(const struct dialogue *dialogue);
/* Explains on standard error why `text`, which may be NULL, is not a number in the range. */
bool dialogue_read_count(const char *text, uint32_t min, uint32_t max, uint32_t *out);

#endif
