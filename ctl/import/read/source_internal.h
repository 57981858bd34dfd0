/* The state of a source, which reader.c and spool.c fill. */
#ifndef RAFTOGRAM_CTL_IMPORT_READ_SOURCE_INTERNAL_H
#define RAFTOGRAM_CTL_IMPORT_READ_SOURCE_INTERNAL_H

#include "import/read/reader.h"
#include "import/read/scratch.h"

#define SOURCE_REASONS_MAX 64 /* more than the readers have */

struct conversation {
    struct source_conversation shown; /* first, so that a pointer to it converts */
    struct buf members;               /* pointers to people */
};

/* The record that is being read. */
struct place {
    const char *path; /* NULL: none */
    enum records_layout layout;
    uint64_t number;
};

enum spool_query {
    SPOOL_ADD,
    SPOOL_KEYS,
    SPOOL_GET,
    SPOOL_ORIGINAL,
    SPOOL_NUMBER,
    SPOOL_LIST,
    SPOOL_FIND,
    SPOOL_QUERY_COUNT
};

struct spool {
    sqlite3 *database;
    sqlite3_stmt *queries[SPOOL_QUERY_COUNT];
    /* The message that is being written or read. While it is written, `files` is encoded. */
    struct buf text;
    struct buf reactions; /* struct draft_reaction, or struct source_reaction */
    struct buf files;
    uint32_t file_count;
    uint64_t file_bytes;
    struct buf links; /* struct source_link */
    struct buf row;
    char key[SOURCE_KEY_BYTES_MAX + 1];
    char parent_key[SOURCE_KEY_BYTES_MAX + 1];
    bool has_numbers; /* some messages share a key */
    uint64_t now_ms;
    const struct source_conversation *conversation; /* that is being read */
    int64_t first_row;                              /* that is to be delivered; 0: any */
    struct source_names names;
    const struct source_person *mentions[SOURCE_MENTIONS_MAX];
    struct source_message message;
    bool is_at_end;
};

struct source {
    struct source_options options;
    struct source_contents contents;
    bool has_ids; /* as its format */
    int failure;
    struct export_error error;
    struct place place;
    uint64_t done_bytes;
    uint64_t held_bytes;
    struct buf people;         /* pointers to struct source_person */
    struct buf conversations;  /* pointers to struct conversation */
    struct buf emoji;          /* struct source_emoji */
    struct buf strings;        /* pointers to what reader_keep() has returned */
    json_t *person_keys;       /* key -> index */
    json_t *conversation_keys; /* key -> index */
    json_t *direct_members;    /* the members' indexes -> index */
    struct source_skip skips[SOURCE_REASONS_MAX];
    struct spool spool;
};

/* ---- reader.c ---- */

/* Copies a key into SOURCE_KEY_BYTES_MAX + 1 bytes. The end of a longer one becomes a hash. */
void reader_fit_key(struct bytes key, char *out);
/* The same for a key as the export has it, which source_options.garbles_keys may change. */
void reader_spell_key(struct source *source, const char *key, char *out);
struct source_person *reader_person_at(const struct source *source, size_t index);
struct source_conversation *reader_conversation_at(const struct source *source, size_t index);
/* Fills source->contents, once the reader has returned. */
void reader_conclude(struct source *source);
void reader_finish(struct source *source);

/* ---- spool.c ---- */

[[nodiscard]] int spool_init(struct spool *spool, struct export_error *error);
/* Sorts the messages, once the reader has returned, and removes repeated ones. */
void spool_sort(struct source *source);
void spool_finish(struct spool *spool);

/* ---- prose.c ---- */

/* Appends a message's text with emoji for short codes, the message's plain references taken, and
 * without control characters and Slack's tokens. */
void prose_append(const char *text, const struct reader_message *message, struct buf *out);
/* Appends a text of prose_append() with its references resolved, and adds its mentions and
 * links to source->spool. */
void prose_resolve(struct source *source, const char *text, struct buf *out);

#endif
