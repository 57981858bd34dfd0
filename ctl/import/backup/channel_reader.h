/* One channel of a backup as a source (import/source.h). A person's key and name are their id. */
#ifndef RAFTOGRAM_CTL_IMPORT_BACKUP_CHANNEL_READER_H
#define RAFTOGRAM_CTL_IMPORT_BACKUP_CHANNEL_READER_H

#include "import/source.h"

#include <stdio.h>

struct channel_move {
    bool has_become_private;
    struct bytes
        member_ids; /* then its members: a list (chat/accounts/account.h), the owner first */
};

/* What to read, and what the cluster knows that the backup cannot. */
struct channel_query {
    const char *channel_id;
    const char *new_name; /* from -rename, or "": part of the conversation's key */
    /* Called first. A result other than 0 ends the reading with that result. */
    int (*find_present)(void *context, uint64_t life, bool was_public, struct channel_move *out);
    /* Called for each member in the backup, whose oldest message there has this sequence. */
    bool (*has_left)(void *context, struct bytes user_id, uint64_t first_sequence);
    /* Called once for each person, with a result as that of find_present(). */
    int (*find_erased)(void *context, const char *user_id, bool *out);
    void *context;
};

struct channel_reader;

/* Checks and reads the backup at `path`, which must outlive the reader. Erased people, and all that
 * is theirs, are left out. Errors: ERR_NOT_FOUND (no such channel), ERR_INVALID (a direct one),
 * those of backup_open(), those of the query's functions. */
[[nodiscard]] int channel_reader_open(const char *path, const struct channel_query *query,
                                      struct channel_reader **out, struct source **source,
                                      struct export_error *error);
/* Leaves the source open. Accepts NULL. */
void channel_reader_close(struct channel_reader *reader);

struct channel_facts {
    int64_t taken_ms;         /* of the backup */
    bool was_public;          /* in the backup */
    bool has_own_rules;       /* a policy, a retention, or history only since joining */
    struct bytes limited_ids; /* a list of the members whom limited history leaves out */
};
struct channel_facts channel_reader_facts(const struct channel_reader *reader);

/* Writes the contents of a file that has a path. A failure to write is in the error indicator of
 * `out`. Errors: ERR_NOT_FOUND (only in S3), ERR_CORRUPT, ERR_IO, ERR_NOMEM. */
[[nodiscard]] int channel_reader_copy_file(struct channel_reader *reader,
                                           const struct source_file *file, FILE *out);

#endif
