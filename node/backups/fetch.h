/* Makes a backup file from one backup of a series. The rules of backups.h apply. */
#ifndef RAFTOGRAM_BACKUPS_FETCH_H
#define RAFTOGRAM_BACKUPS_FETCH_H

#include "backups/backups.h"
#include "chat/restrictions/restrictions.h"

/* Writes a backup file (backup/backup.h) into `fd`, an empty regular file that is open for reading
 * and writing. Does not sync it. If the backup is damaged, it reads the others, so that the error
 * can name the newest intact one. Errors: ERR_NOT_FOUND, ERR_CORRUPT, ERR_NO_SPACE. */
[[nodiscard]] int backups_fetch(struct backups *backups, const char *id, int fd,
                                const char *scratch_dir, struct backup_info *out);

/* Its views last for the call, and may hold any bytes that users have chosen. */
struct backups_loss {
    const char *kind;  /* "file", "messages", "channels", "keys" or "records" */
    struct bytes text; /* one line that says it all */
    struct bytes channel_id;
    struct bytes file_id; /* these two: of a file */
    struct bytes name;
    uint64_t first_sequence; /* these two: of messages */
    uint64_t last_sequence;
};

struct backups_skipping {
    void (*report)(void *context, const struct backups_loss *loss);
    void *context;
    /* The SHA-256 of the configured setup code, which counts as used if that is no longer known.
     * May be NULL. */
    const uint8_t *setup_code_hash;
    /* A subject of which nothing is known is only disabled, and gets no account. */
    bool has_no_accounts;
};

/* Either may be NULL. `scratch_dir` may need room for a second copy of the store. */
struct backups_amending {
    /* Leaves out what is damaged (docs/design/store.md). Without a report nothing is lost. */
    const struct backups_skipping *skipping;
    /* Gives the store the restrictions of the newest backup of its history. */
    const struct carry_options *carrying;
};

/* As backups_fetch(), but the file need not equal the backup. */
[[nodiscard]] int backups_fetch_amended(struct backups *backups, const char *id, int fd,
                                        const char *scratch_dir, struct backups_amending amending,
                                        struct backup_info *out);

#endif
