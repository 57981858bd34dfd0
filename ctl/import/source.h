/* An export of another chat system, as the importer sees it: people, conversations, and each
 * conversation's messages in time order. Nothing here uses the network.
 *
 * source_open() reads the whole export once. Afterwards all people, conversations and totals are
 * known, so the importer can plan before it writes. The messages wait in an unlinked temporary
 * file, already converted, so reading them is cheap and can be repeated. Memory depends only on the
 * numbers of people and conversations.
 *
 * All strings are UTF-8 without NUL, and never NULL: "" means none. They come from the export, so
 * escape them for a terminal. The cluster's limits are left to the importer: ids, the lengths of
 * names, topics and texts, and the numbers of files and members.
 *
 * One thread at a time may use a source. To add a format, see read/reader.h. */
#ifndef RAFTOGRAM_CTL_IMPORT_SOURCE_H
#define RAFTOGRAM_CTL_IMPORT_SOURCE_H

#include "archive.h"

/* A key identifies a record in this export and in later ones of the same workspace. */
#define SOURCE_KEY_BYTES_MAX 120
#define SOURCE_PEOPLE_MAX 200000        /* an export with more is rejected */
#define SOURCE_CONVERSATIONS_MAX 200000 /* the same */
#define SOURCE_HELD_MIB_MAX 256         /* the same limit on memory for names, topics and members */
#define SOURCE_MENTIONS_MAX 64          /* of one message; later ones are only text */
#define SOURCE_INVALID_FILES_MAX 100    /* further ones are only counted */
#define SOURCE_LINKS_MAX 1000           /* of one message; later ones stay as they are */

struct source_person {
    size_t index;             /* in source_contents.people */
    const char *key;          /* Slack's id, or Mattermost's username */
    const char *name;         /* the login name, from which to make an id; never empty */
    const char *display_name; /* the full name */
    const char *email;
    /* Tells apart people of different servers who have the same key: the workspace for an id, and
     * otherwise the address, or what the source has in its place. */
    const char *qualifier;
    bool has_id; /* the key is one that the source has generated, not a name */
    bool is_bot;
    bool has_left;   /* deactivated, erased, removed or never admitted */
    bool is_guest;   /* or of another organization */
    bool is_foreign; /* restricted only in this team or workspace, and may be a member of another */
    bool is_of_other_team;   /* or of no team; their account may still have a role */
    uint64_t guest_until_ms; /* when a guest's access ends; 0: never */
    /* The export has no record of them, but they wrote, reacted or are a member. Unless they are a
     * bot or a guest, `has_left` is set too. */
    bool is_unlisted;
};

enum source_kind {
    SOURCE_PUBLIC,
    SOURCE_PRIVATE,
    SOURCE_DIRECT, /* of any number of members, also one; no two have the same members */
};

struct source_conversation {
    size_t index; /* in source_contents.conversations */
    enum source_kind kind;
    const char *key;          /* survives a new name where the source has ids */
    const char *name;         /* as in #name; may be empty only for SOURCE_DIRECT */
    const char *display_name; /* if the source has one besides the name */
    const char *topic;        /* in markup: the topic and the purpose, joined */
    bool has_id;              /* the source has generated the key, which is not a name */
    bool is_archived;
    /* For a public channel in an export of several workspaces: which one lists it, from 1. Those of
     * one workspace follow each other. Otherwise 0. */
    size_t workspace_number;
    bool shares_reads;                          /* from a backup */
    struct bytes metadata;                      /* the same: chat/metadata/metadata.h */
    const struct source_person *creator;        /* NULL: unknown */
    const struct source_person *const *members; /* distinct; authors need not be among them */
    size_t member_count;
    uint64_t created_unix_ms; /* 0: unknown */

    /* What source_next() delivers: */
    uint64_t message_count; /* includes the replies */
    uint64_t reply_count;
    uint64_t reaction_count;
    uint64_t file_count;
    uint64_t text_bytes;    /* approximate */
    uint64_t file_bytes;    /* of the files that have a path or a URL */
    uint64_t first_unix_ms; /* 0 without messages */
    uint64_t last_unix_ms;
    bool is_undated; /* all its times lie in the future, so the two above are the present */
};

struct source_reaction {
    const struct source_person *person;
    const char *emoji; /* as the web UI sends it, or ":name:" for a custom one; at most 64 bytes */
};

/* With no path, URL or link, the file cannot be had: it was deleted, hidden by Slack's limit
 * or left out of the export. The importer reports that, and leaves a line with the name. */
struct source_file {
    const char *name;         /* never empty; may contain anything, also slashes */
    const char *content_type; /* as the source claims */
    const char *path;         /* only for export_file_open(); set if the export has the file */
    const char *url;          /* unchecked, and may contain a secret: never store or print it */
    const char *link;         /* for a document of another service: a line of markup, to show */
    uint32_t duration_ms;     /* of a recording in a backup */
    uint64_t size_bytes;      /* exact with a path; else as the source claims, or 0 */
};

/* A URL in a message's text that points to a message or a conversation of the source. */
struct source_link {
    size_t offset;
    size_t size;
    const struct source_conversation *conversation; /* NULL: the export does not have it */
    char key[SOURCE_KEY_BYTES_MAX + 1];             /* empty for a link to the conversation */
    char parent_key[SOURCE_KEY_BYTES_MAX + 1];      /* if the address names one */
};

/* Where a message is in its conversation. Zeroed memory is the beginning. */
struct source_position {
    int64_t order;
    int64_t row;
};

struct source_message {
    struct source_position position;
    const char *key; /* unique in its conversation; an edit does not change it */
    /* The first message of its thread; "" if it is no reply. If the export has that message, it was
     * delivered before. It may be absent, as in an export of a range of dates. */
    const char *parent_key;
    const struct source_person *author;
    uint64_t unix_ms; /* above 0; never less than that of the previous message */
    /* In the web UI's markup, of any length; from a backup, any bytes. Empty only with files or
     * metadata. */
    struct bytes text;
    struct bytes metadata;      /* from a backup: chat/metadata/metadata.h */
    struct bytes link_previews; /* from a backup: chat/link_previews/cards.h */
    /* For ImportedMessage.mentioned: distinct, at most SOURCE_MENTIONS_MAX. The text has "@" and
     * the id from source_names for each. Any other "@name", also "@channel", is only text. */
    const struct source_person *const *mentions;
    size_t mention_count;
    bool is_pinned;
    bool is_edited;
    bool is_broadcast;                       /* a reply that was also sent to the channel */
    const struct source_reaction *reactions; /* distinct */
    size_t reaction_count;
    const struct source_file *files;
    size_t file_count;
    const struct source_link *links; /* in the order of the text */
    size_t link_count;
};

struct source_emoji {
    const char *name;
    const char *path; /* for export_file_open(); the file may be missing */
};

/* Records that were left out for one reason, or not taken as they were written. */
struct source_skip {
    const char *reason; /* a short phrase, such as "join and leave notices" */
    uint64_t count;
    const char *example; /* where the first one is: "general/2024-05-01.json, record 3" */
    bool is_altered;     /* they were altered and delivered, not left out */
};

/* A file with bytes that are neither UTF-8, nor UTF-16 after a byte order mark. */
struct source_invalid_file {
    const char *path;
    const char *place;     /* of the first ones, with the text around them */
    uint64_t record_count; /* that have such bytes */
    bool has_unicode;      /* it is UTF-16, or other records have UTF-8 beyond ASCII */
};

/* Valid until source_close(). The order is the same for each run on the same export. */
struct source_contents {
    const struct source_person *const *people; /* in the order of the export */
    size_t person_count;
    const struct source_conversation *const *conversations;
    size_t conversation_count;
    uint64_t message_count; /* of all conversations: the measure of the import's progress */
    const struct source_emoji *emoji;
    size_t emoji_count;
    const struct source_skip *skips;
    size_t skip_count;
    struct source_invalid_file invalid_files[SOURCE_INVALID_FILES_MAX];
    size_t invalid_file_count;      /* may be above SOURCE_INVALID_FILES_MAX */
    struct export_archive *archive; /* for the paths of files; NULL for a backup */
};

struct source_options {
    const char *format; /* "slack" or "mattermost" */
    const char *path;   /* a zip, a folder, or Mattermost's import.jsonl */
    const char *team;   /* the value of -team; NULL: the only one */
    /* Optional, and called often. `done` and `total` are bytes. A result other than 0 ends
     * source_open() with that result. */
    int (*on_progress)(void *context, uint64_t done, uint64_t total);
    void *context;
    bool makes_private;       /* no conversation is public */
    bool garbles_keys;        /* all keys are as source_garble() spells them */
    bool keeps_earlier_names; /* see read/earlier_names.h */
    size_t held_mib_max;      /* for names, topics and memberships; 0: SOURCE_HELD_MIB_MAX */
};

/* Maps the source's people and conversations to their ids in the cluster, for mentions in texts.
 * Each function returns an id that stays valid during the call of source_next(), or NULL if there
 * is none. The text then keeps the name from the source, which refers to nothing in the cluster. */
struct source_names {
    const char *(*user_id)(void *context, const struct source_person *person);
    const char *(*channel_id)(void *context, const struct source_conversation *conversation);
    void *context;
};

struct source;

/* Reads the whole export. Invalid records and invalid files of messages are skipped, so it fails
 * only if the export as a whole is unusable.
 * Errors: those of export_open(); ERR_INVALID also for an unknown format, an export of another
 * format, and a missing or unknown team; ERR_FULL for too many people or conversations. */
[[nodiscard]] int source_open(const struct source_options *options, struct source **out,
                              struct export_error *error);
void source_close(struct source *source);
const struct source_contents *source_contents(const struct source *source);

/* Moves to the first message of a conversation. Conversations may be read in any order, one at a
 * time, and more than once. `names` is copied. */
void source_seek(struct source *source, const struct source_conversation *conversation,
                 const struct source_names *names);
/* The same, to a message that was delivered before. */
void source_seek_to(struct source *source, const struct source_conversation *conversation,
                    struct source_position position, const struct source_names *names);
/* `*out` is NULL after the last message, and otherwise valid until the next call.
 * Errors: ERR_IO, ERR_NOMEM. */
[[nodiscard]] int source_next(struct source *source, const struct source_message **out,
                              struct export_error *error);

/* Appends `text` with U+FFFD for each character that is not ASCII. The importer of commit 85894dbe
 * read Latin-1 exports that way, so this finds the keys that it stored. */
void source_garble(const char *text, struct buf *out);

struct source_match {
    const struct source_person *author; /* NULL: the export has no such message */
    uint64_t unix_ms;
    char parent_key[SOURCE_KEY_BYTES_MAX + 1];
};
/* Looks up a message by its key, without disturbing source_next(). If the look-up fails,
 * source_next() reports the error. */
struct source_match source_find(struct source *source,
                                const struct source_conversation *conversation, const char *key);

#endif
