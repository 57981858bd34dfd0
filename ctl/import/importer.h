/* `raftogramctl import` copies an export of another chat system (source.h) into a cluster. This is
 * the state that the steps of one run share: accounts.h, channels.h, restrictions.h and history.h,
 * in this order. Nothing is kept between runs, because the cluster knows what it has imported.
 *
 * In the importer, a function that returns an int returns 0, or prints a line on stderr and returns
 * an exit code. */
#ifndef RAFTOGRAM_CTL_IMPORT_IMPORTER_H
#define RAFTOGRAM_CTL_IMPORT_IMPORTER_H

#include "accounts/roles.h"
#include "cli/arguments.h"
#include "import/report.h"
#include "import/source.h"
#include "retention/policy.h"

#define IMPORT_USER_ID_BYTES_MAX 32
#define IMPORT_DISPLAY_NAME_BYTES_MAX 128
/* Fits a key of the source, prefixed with the format's name or followed by the name of a part. */
#define IMPORT_KEY_BYTES (SOURCE_KEY_BYTES_MAX + 48)
#define IMPORT_FINGERPRINTS_MAX 7
/* A name for look-ups that must find nothing: no imported key or channel begins with a control
 * character. */
#define IMPORT_UNUSED_NAME "\traftogramctl"

struct import_account {
    char id[IMPORT_USER_ID_BYTES_MAX + 1]; /* empty: an author in a backup who has no account */
    char holder_id[IMPORT_USER_ID_BYTES_MAX + 1]; /* who has the plain key (identity.h) */
    bool has_keys;                                /* an earlier run stored their keys */
    bool is_namesake;                             /* the holder is somebody else */
    bool is_assumed;                              /* taken to be the holder, in this run only */
    bool is_new;                                  /* this run creates it */
    bool is_newly_mapped;                         /* this run follows a -user for it */
    bool is_erased;
    bool is_guest_only_here; /* a guest here but not in the source, so gets no public channel */
    bool has_own_key;        /* identity_key() has its account already */
};

struct import_channel {
    const char *new_name; /* from -rename; else NULL */
    char *id;             /* NULL: its messages are not imported */
    unsigned variant;     /* of its key: see earlier.h */
    bool is_key_free;     /* that variant had no channel */
    bool is_merged;       /* into a channel with other messages */
    bool is_shared;       /* may hold messages of another server with the same key */
    bool is_public;
    enum retention_kind kind;
    bool is_refused;  /* rejected during the run: somebody wrote to it or deleted it */
    bool is_new;      /* this run creates it */
    bool is_busy;     /* one of its batches is in flight */
    bool was_private; /* these two: of a public conversation, as an earlier run imported it */
    bool was_public;
    struct buf exposing_id; /* a public channel that would expose it: see exposure.h */
    uint64_t pin_count;
    /* *Late* messages are older than the channel's last message, and get its time instead of their
     * own. These are their number and their original times. */
    uint64_t late_count;
    uint64_t late_first_ms;
    uint64_t late_last_ms;
    bool is_time_hidden; /* see FindImportedResponse; the count is then an upper limit */
};

struct importer {
    struct cluster *cluster;
    struct overlap *overlap; /* NULL outside overlap_run() */
    const struct arguments *arguments;
    const char *format;
    bool is_dry_run;
    bool is_rehearsal; /* a dry run before a real one, which prints no warnings */
    bool is_partial;   /* that rehearsal only finds the late messages */
    struct roles roles;
    struct source *source;
    struct comeback *comeback; /* NULL unless the source is a backup */
    const struct source_contents *contents;
    struct import_account *accounts; /* one for each person */
    struct import_channel *channels; /* one for each conversation */
    uint32_t payload_bytes_max;
    uint64_t file_bytes_max;  /* 0: files are off */
    uint64_t file_bytes_left; /* of the quota; only in a dry run */
    struct buf web_url;       /* empty: unknown */
    bool may_be_other_server; /* an older release may have imported a different server */
    uint64_t fingerprints[IMPORT_FINGERPRINTS_MAX]; /* of the server: see identity.h */
    size_t fingerprint_count;
    bool needs_mapping; /* only -user can tell who somebody is */
    bool is_exposing;   /* see exposure.h */
    bool is_history_checked;
    bool has_history; /* the cluster has a message of this export */
    struct retention_view policy;
    struct report report;
};

/* Returns EXIT_REFUSED. */
[[nodiscard]] int importer_fail_without_memory(void);

/* Writes the key of a person or a conversation for the cluster. Returns `out`. */
char *importer_key(const struct importer *importer, const char *key, char out[IMPORT_KEY_BYTES]);

/* Copies as many whole characters as fit, with blanks for control characters. Returns `out`. */
char *importer_fit(const char *text, char *out, size_t out_size);

/* Writes the name for a new account. Returns `out`. */
char *importer_display_name(const struct source_person *person,
                            char out[IMPORT_DISPLAY_NAME_BYTES_MAX + 1]);

/* Splits FROM=TO at its last equals sign. Returns TO. */
const char *importer_split_mapping(const char *mapping, struct bytes *from);

#endif
