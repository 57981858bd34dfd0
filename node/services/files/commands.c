/* The leader's checks of the commands of `files`, and the statuses of their refusals. */
#include "chat/files/file.h"
#include "dispatch/command_rows.h"
#include "services/files/upload.h"
#include "services/import/import.h"

/* A moved node's report can only stop deletions from S3. Apply sweeps only files that are obsolete.
 */
static bool is_housekeeping(const struct command *command)
{
    struct file_change change;
    return file_change_decode(command->value, &change) == 0 &&
           (change.operation == FILE_SWEEP ||
            (change.operation == FILE_CHECK_MARKER && change.tag.size == 0));
}

static enum node_outcome check(const struct leader_check *leader, const struct command *command)
{
    if (command->attempt != 0) {
        return upload_may_be_unbound(leader->dispatch, leader->principal) ? NODE_OK
                                                                          : NODE_FORBIDDEN;
    }
    return command->is_import ? import_check_command(leader, command)
                              : leader_check_target(leader, command);
}

const struct command_rule files_rules[] = {
    {COMMAND_FILE, .check = check, .needs_no_caller = is_housekeeping},
    {0},
};

const struct refusal_row files_refusals[] = {
    {COMMAND_FILES_DISABLED, DISPATCH_FAILED_PRECONDITION, "FILES_DISABLED",
     "files are off: an operator can set files.quota on all nodes"},
    {COMMAND_OTHER_BUCKET, DISPATCH_UNAVAILABLE, "FILE_STORE_UNAVAILABLE",
     "this node's files.s3 names another bucket or prefix than the "
     "one with the cluster's files: use another node"},
    {COMMAND_FILE_QUOTA, DISPATCH_RESOURCE_EXHAUSTED, "FILE_QUOTA",
     "the file does not fit into files.quota, or into your share of it "
     "(files.quota_per_user): delete messages with files, or raise the "
     "limit"},
    {COMMAND_END_USER_FILE_QUOTA, DISPATCH_RESOURCE_EXHAUSTED, "FILE_QUOTA",
     "the file does not fit into an end user's share (limits.end_users.file_bytes), or into the "
     "half of files.quota that all of them have: delete messages with files"},
    {COMMAND_TOO_MANY_UPLOADS, DISPATCH_RESOURCE_EXHAUSTED, "FILE_QUOTA",
     "a caller has at most 20 uploads that no message has "
     "attached: send them, or wait an hour until they expire"},
    {COMMAND_FILE_NOT_FOUND, DISPATCH_NOT_FOUND, "FILE_NOT_FOUND",
     "no such file; an upload can be attached once, within an hour, "
     "by its uploader and in its channel"},
    {COMMAND_UPLOAD_LOST, DISPATCH_ABORTED, "UPLOAD_LOST",
     "the upload was interrupted, and nothing of it is kept: upload "
     "the file again"},
    {COMMAND_WRONG_OFFSET, DISPATCH_ABORTED, "WRONG_OFFSET",
     "the upload is at another offset: ask for it with HEAD, and continue from there"},
    {COMMAND_UPLOAD_TAKEN_OVER, DISPATCH_ABORTED, "UPLOAD_TAKEN_OVER",
     "a newer request has continued this upload"},
    {0},
};
