/* What the reader of a format is written against. To add a format, define a `struct reader_format`
 * in one file, and list it in source.c.
 *
 * A reader reports people, conversations and messages in any order. Sorting, counting and resolving
 * references are done for it. A failure that ends the run, such as a full disk, is kept in the
 * source: later calls do nothing, and may return NULL. Every function accepts that NULL. */
#ifndef RAFTOGRAM_CTL_IMPORT_READ_READER_H
#define RAFTOGRAM_CTL_IMPORT_READ_READER_H

#include "import/read/records.h"
#include "import/source.h"
#include "markup/markup.h"

#define READER_NAME_BYTES_MAX 4096 /* of names, topics and addresses; the rest is cut */
#define READER_REACTIONS_MAX 10000 /* of one message */
#define READER_SAME_KEYS_MAX 1000  /* messages of one author in one millisecond */

struct reader_format {
    const char *name;           /* on the command line */
    const char *title;          /* in messages */
    const char *const *markers; /* files that show the export's root: see export_find_root() */
    bool may_be_single_file;
    bool has_teams;
    bool has_ids; /* for people */
    /* `marker` is the file that was found. `team` is that of source_options. */
    void (*read)(struct source *source, const char *marker, const char *team);
};

extern const struct reader_format slack_format;
extern const struct reader_format mattermost_format;

/* As source_open(), for a source that is no archive. The paths of its files are its own affair. */
[[nodiscard]] int reader_open(void (*read)(struct source *source, void *context), void *context,
                              struct source **out, struct export_error *error);

/* ---- files and records ---- */

struct export_archive *reader_archive(struct source *source);
/* Passes each record of a file to `visit`, and reports the bad ones. If the file is damaged, that
 * ends the run if it `is_required`, and is reported otherwise. Calls may be nested. */
void reader_read(struct source *source, const char *path, enum records_layout layout,
                 bool is_required, void (*visit)(void *context, const json_t *record),
                 void *context);
/* Reports something of the current record as left out. `reason` is static, and in the plural. The
 * example is the record's place and `detail`, which may be empty. */
void reader_skip(struct source *source, const char *reason, const char *detail);
/* The same for something that is delivered, but not as it was written. */
void reader_note(struct source *source, const char *reason, const char *detail);
/* Ends the run. */
void reader_fail(struct source *source, int code, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Ends the run for lack of memory, unless `is_allocated`. */
void reader_check_memory(struct source *source, bool is_allocated);
bool reader_has_failed(const struct source *source);

/* Returns a member that is a string, up to its first NUL; otherwise "". */
const char *reader_string(const json_t *object, const char *name);
/* Returns `first`, or `second` if that is empty. */
const char *reader_either(const char *first, const char *second);
/* Returns whether a member is true, also if a tool has written that as a string or as 1. */
bool reader_is_set(const json_t *object, const char *name);
/* Returns a member that is an array; otherwise NULL, and reports any other value but null. */
const json_t *reader_list(struct source *source, const json_t *object, const char *name);
/* Reads a member that is a time, as a number or a string, in units of `unit_us`. Returns
 * microseconds since 1970; 0 if it is missing or implausible. */
uint64_t reader_literal_time(const json_t *object, const char *name, uint64_t unit_us);
/* The same, but takes seconds, milliseconds or microseconds if only that gives a plausible time. */
uint64_t reader_time(const json_t *object, const char *name, uint64_t unit_us);
/* Reads a message's own time, and reports another unit. A reply gets at least `parent_us` in
 * `*sorted_us`, which is reported too. */
uint64_t reader_message_time(struct source *source, const json_t *object, const char *name,
                             uint64_t unit_us, uint64_t parent_us, uint64_t *sorted_us);

/* ---- people and conversations ----
 * A key may have any length. Set their strings only to results of reader_keep(). */

/* Counts bytes from the export that stay in memory, and fails the reading beyond their limit. */
void reader_hold(struct source *source, size_t size_bytes);
/* Returns a copy that lives as long as the source. */
const char *reader_keep(struct source *source, const char *text);
/* The same without the white space around it. */
const char *reader_keep_name(struct source *source, const char *text);

struct source_person *reader_find_person(struct source *source, const char *key);
/* Finds a person, or adds one who is unlisted, has left, and is named by the key. Returns NULL for
 * an empty key. */
struct source_person *reader_person(struct source *source, const char *key);
/* Makes `key` find that person too, unless it is taken. */
void reader_alias_person(struct source *source, const char *key,
                         const struct source_person *person);

struct source_conversation *reader_find_conversation(struct source *source, const char *key);
/* Finds or adds a conversation. Returns NULL for an empty key. */
struct source_conversation *reader_conversation(struct source *source, const char *key,
                                                enum source_kind kind);
/* Finds or adds the direct conversation of these people, which it sorts. Without a `key`, one is
 * made from theirs. Returns NULL if there are none. */
struct source_conversation *reader_direct(struct source *source, const char *key,
                                          const struct source_person **people, size_t count);
void reader_add_member(struct source *source, struct source_conversation *conversation,
                       const struct source_person *person);
void reader_set_topic(struct source *source, struct source_conversation *conversation,
                      const char *topic, const char *purpose);
/* Copies it. */
void reader_set_metadata(struct source *source, struct source_conversation *conversation,
                         struct bytes metadata);

/* Copies both. */
void reader_add_custom_emoji(struct source *source, const char *name, const char *path);

/* ---- messages ----
 * Write the text, add reactions and files, and then call reader_add_message(). */

/* The text of the next message, in the web UI's markup. Emoji may still be short codes. */
struct buf *reader_text(struct source *source);
/* Writes a reference to the person ('@') or the conversation ('#') with this key into a text. If
 * the export turns out to have none, `name` is shown. It fits struct markup_dialect. */
void reader_append_reference(void *unused, char sign, struct bytes key, struct bytes name,
                             struct buf *out);
/* The same within somebody else's words: it mentions nobody. */
void reader_append_quoted_reference(void *unused, char sign, struct bytes key, struct bytes name,
                                    struct buf *out);
/* Writes a link to a message, or with an empty `key` to a conversation, which is named by its key
 * or its name. Neither has a slash. `address` is shown unless the importer replaces it. */
void reader_append_link(struct bytes conversation, const char *key, const char *parent_key,
                        struct bytes address, struct buf *out);
void reader_add_reaction(struct source *source, const struct source_person *person,
                         const char *short_code);
/* The same for a reaction as the cluster stores it. */
void reader_add_emoji(struct source *source, const struct source_person *person,
                      struct bytes emoji);
/* Copies the file. Its size is looked up if it has a path, and a path that is not there is dropped.
 */
void reader_add_file(struct source *source, const struct source_file *file);

struct reader_message {
    struct source_conversation *conversation;
    const struct source_person *author;
    const char *key;
    const char *parent_key; /* "": none */
    int64_t parent_id;      /* needed only if keys are not unique */
    uint64_t unix_us;       /* for a reply, at least that of its parent */
    /* Another message with this key is the same one. Otherwise it is only if its contents are equal
     * too, and else its key gets a number. */
    bool is_key_unique;
    bool is_pinned;
    bool is_edited;
    bool is_broadcast;
    /* It comes from a cluster: the text may be any bytes, and stays as it is. Among messages of one
     * time, only the keys decide the order. */
    bool is_verbatim;
    const struct source_person *const *mentions; /* of such a one: at most SOURCE_MENTIONS_MAX */
    size_t mention_count;
    struct bytes metadata;      /* of such a one: chat/metadata/metadata.h */
    struct bytes link_previews; /* of such a one: chat/link_previews/cards.h */
    /* Optional, for formats that write references as plain words. It gets the text from an "@" or a
     * "~" at the start of a word, outside code and addresses. It returns how many bytes it has
     * replaced by appending to `out`, or 0. */
    size_t (*take_reference)(void *context, const char *text, struct buf *out);
    /* Optional. The same for an address that begins with "https://", outside code. */
    size_t (*take_link)(void *context, const char *address, struct buf *out);
    void *context;
};

/* Returns the `parent_id` for its replies; 0 if it was skipped. */
int64_t reader_add_message(struct source *source, const struct reader_message *message);

#endif
