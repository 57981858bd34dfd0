/* Reads the backup itself. A node would take files from the real bucket, and would delete what has
 * expired since the backup. */
#include "backups/drill_contents.h"

#include "base/errors.h"
#include "base/hex.h"
#include "base/progress.h"
#include "chat/records/checker.h"
#include "cli/complain.h"
#include "cli/stop.h"
#include "cluster/backup_files.h"
#include "cluster/backup_walk.h"

#define SHOWN_MAX 100 /* of the lost files, and of the findings */

struct check {
    struct backup_file *backup;
    struct store *store;
    struct store_read *read;
    FILE *sink;
    struct progress progress;
    struct drill_contents contents;
};

static int look(void *context, const struct record_type *type)
{
    struct check *check = context;
    progress_advance(&check->progress, 0);
    return stop_is_wanted() ? ERR_CLOSED : 0;
}

static void report(void *context, const struct finding *finding)
{
    struct check *check = context;
    if (++check->contents.finding_count <= SHOWN_MAX) {
        complain("%.*s", (int)finding->text.size, (const char *)finding->text.data);
    }
}

/* Here and below, the checker has reported a record that does not decode. */
static int count_account(void *context, struct bytes key, struct bytes value)
{
    struct check *check = context;
    struct account account;
    if (RECORD_DECODE(account_record, value, &account) == 0 &&
        (account.flags & ACCOUNT_IS_ERASED) == 0) {
        check->contents.account_count++;
    }
    return 0;
}

static int read_file(void *context, struct bytes key, struct bytes value)
{
    struct check *check = context;
    struct key_parts parts;
    struct file record;
    if (!record_key_parse(&file_record, key, &parts) ||
        RECORD_DECODE(file_record, value, &record) != 0) {
        return 0;
    }
    if (record.state < FILE_UNATTACHED) {
        return 0;
    }
    const struct message_file file = file_describe(parts.id.data, &record);
    const int rc = backup_files_copy(check->backup, check->store, check->read, &file, check->sink);
    check->contents.file_count++;
    progress_advance(&check->progress, file.size_bytes);
    if (rc != ERR_NOT_FOUND && rc != ERR_CORRUPT) {
        return rc;
    }
    if (++check->contents.lost_file_count <= SHOWN_MAX) {
        char id[FILE_ID_HEX_BYTES + 1];
        hex_write(file.id, FILE_ID_BYTES, id);
        complain("the file \"%.*s\" (%s) is %s the backup", (int)file.name.size,
                 (const char *)file.name.data, id,
                 rc == ERR_NOT_FOUND ? "missing from" : "damaged in");
    }
    return 0;
}

static int check_store(struct check *check)
{
    const struct checker_options options = {.report = report, .look = look, .context = check};
    progress_begin(&check->progress, "checking the records", 0);
    int rc = checker_check(check->store, &options);
    progress_end(&check->progress);
    if (rc == 0) {
        rc = check->store->ops->read_begin(check->store, &check->read);
    }
    if (rc != 0) {
        return rc;
    }
    progress_begin(&check->progress, "reading the files", check->backup->bytes);
    rc =
        backup_walk(check->store, check->read, RECORD_PREFIX(account_record), count_account, check);
    if (rc == 0) {
        rc = backup_walk(check->store, check->read, RECORD_PREFIX(file_record), read_file, check);
    }
    progress_end(&check->progress);
    check->store->ops->read_end(check->read);
    return rc;
}

bool drill_contents_check(struct backup_file *backup, struct drill_contents *out)
{
    char error[BACKUP_ERROR_BYTES_MAX];
    struct check check = {.backup = backup};
    if (backup_open_store(backup, &check.store, error, sizeof(error)) != 0) {
        complain("%s", error);
        return false;
    }
    int rc = ERR_IO;
    check.sink = fopen("/dev/null", "r+e");
    if (check.sink != NULL) {
        rc = check_store(&check);
        (void)fclose(check.sink);
    }
    check.store->ops->close(check.store);
    if (rc != 0) {
        complain("the backup was not checked: %s",
                 rc == ERR_CLOSED ? "interrupted" : error_text(rc));
        return false;
    }
    *out = check.contents;
    return true;
}
