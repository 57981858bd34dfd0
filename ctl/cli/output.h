/* Prints the results of verbs on stdout: tables for people, JSON for scripts. */
#ifndef RAFTOGRAM_CTL_OUTPUT_H
#define RAFTOGRAM_CTL_OUTPUT_H

#include "base/buf.h"

#include <protobuf-c/protobuf-c.h>
#include <stdbool.h>
#include <stdint.h>

#define TABLE_COLUMNS_MAX 16

/* Collects rows until table_print(). Later batches are never narrower, so that all pages of one
 * listing fit one header. Zeroed memory with `headers` and `columns` set is a valid empty table. */
struct table {
    const char *const *headers;
    size_t columns;
    size_t widths[TABLE_COLUMNS_MAX];
    bool is_header_printed;
    size_t cells;
    struct buf text; /* the cells, each ended by NUL */
};

/* Initializes a table with these headers, which last until the end of the block. */
#define TABLE(...)                                  \
    {.headers = (const char *const[]){__VA_ARGS__}, \
     .columns = sizeof((const char *const[]){__VA_ARGS__}) / sizeof(char *)}

void table_add(struct table *table, struct bytes text);
void table_add_text(struct table *table, const char *text);
void table_add_number(struct table *table, uint64_t value);
/* Prints the rows so far, after the header at the first call. Without memory it complains and
 * prints nothing. */
void table_print(struct table *table);
void table_finish(struct table *table);

/* Prints a JSON text, or a part of one, with control characters beyond ASCII escaped: the same
 * JSON, fit for a terminal. */
void output_json_text(const char *text);
/* Prints a message as JSON on one line. `before` is JSON text of members that come first, and ends
 * with a comma. It may be NULL. */
void output_json(const ProtobufCMessage *message, const char *before);

/* Call before printing a secret: if stdout is a regular file, takes away the access of others. A
 * group that the file was given on purpose keeps its access. Warns if that fails. */
void output_make_private(void);

/* Writes a time in UTC, to the second. */
void output_format_time(uint64_t unix_ms, char *out, size_t size);
/* Writes a duration in its two largest units, such as "3h20m". */
void output_format_seconds(uint64_t seconds, char *out, size_t size);

#endif
