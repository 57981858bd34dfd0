/* Reads a JSON file of any size record by record, so that a bad record spoils only itself.
 *
 * The file is UTF-8, or UTF-16 with a byte order mark. Other bytes, and halves of surrogate pairs,
 * become U+FFFD. Raw control characters in strings count as escaped ones. */
#ifndef RAFTOGRAM_CTL_IMPORT_READ_RECORDS_H
#define RAFTOGRAM_CTL_IMPORT_READ_RECORDS_H

#include "import/archive.h"

#include <jansson.h>

#define RECORD_BYTES_MAX (16u << 20)
#define RECORD_VALUES_MAX 500000 /* jansson needs up to 250 bytes for each */

enum records_layout {
    RECORDS_ARRAY, /* the elements of one array */
    RECORDS_LINES, /* one on each line */
};

/* A result other than 0 ends the reading with that result. */
struct records_handler {
    /* `number` is that of the element or the line, from 1. `record` is an object, or NULL with a
     * static phrase in `problem`. An object has a `problem` if its text was repaired. */
    int (*on_record)(void *context, uint64_t number, const json_t *record, const char *problem);
    /* A record's `text` is not UTF-8, whether or not it is valid JSON. Or the whole file is
     * unreadable, with a `problem` of text_decoder_feed(). */
    void (*on_invalid)(void *context, uint64_t number, struct bytes text, const char *problem);
    /* The file is UTF-16, or has a record of valid UTF-8 that is not all ASCII. Once at most. */
    void (*on_unicode)(void *context);
    int (*on_input)(void *context, size_t size_bytes);
    void *context;
    bool keeps_earlier_names; /* see earlier_names.h */
};

/* The records before an error have been delivered.
 * Errors: those of export_file_open(); ERR_CORRUPT also if an array is cut off or there is none. */
[[nodiscard]] int records_read(struct export_archive *archive, const char *path,
                               enum records_layout layout, const struct records_handler *handler,
                               struct export_error *error);

#endif
