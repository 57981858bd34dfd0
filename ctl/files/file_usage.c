/* Calls ListFileUsage and DeleteUserFiles. */
#include "files/file_usage.h"

#include "accounts/accounts.h"
#include "base/progress.h"
#include "base/proto_builder.h"
#include "cli/complain.h"
#include "cli/plural.h"
#include "cli/prompt.h"
#include "raftogram/v1/messaging.pb-c.h"

#include <inttypes.h>

int file_usage_list(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__ListFileUsageRequest request = RAFTOGRAM__V1__LIST_FILE_USAGE_REQUEST__INIT;
    request.limit = arguments->limit;
    SCOPED_PROTO Raftogram__V1__ListFileUsageResponse *response = NULL;
    const int code = CLUSTER_CALL(cluster, CALL_READ, "ListFileUsage", &request.base, &response);
    if (code != 0) {
        return code;
    }
    if (arguments->is_json) {
        output_json(&response->base, NULL);
        return EXIT_DONE;
    }
    SCOPED(table) table = TABLE("USER", "FILES", "SIZE");
    for (size_t i = 0; i < response->n_users; i++) {
        const Raftogram__V1__FileUsage *usage = response->users[i];
        char size[PROGRESS_SIZE_BYTES];
        progress_size(usage->bytes, size);
        table_add_text(&table, usage->user_id[0] != '\0' ? usage->user_id : "-");
        table_add_number(&table, usage->file_count);
        table_add_text(&table, size);
    }
    table_print(&table);
    if (response->has_more) {
        accounts_say(stderr, "Only the %zu largest holders are shown.", response->n_users);
    }
    return EXIT_DONE;
}

static int confirm_purge(const struct arguments *arguments)
{
    if (prompt_has_yes(arguments)) {
        return 0;
    }
    char since[64] = "";
    if ((arguments->options & OPTION(SINCE)) != 0) {
        output_format_time((uint64_t)arguments->since_unix_ms, since, sizeof(since));
    }
    accounts_say(stderr, "This deletes all files of %s%s%s for good, also in private channels.",
                 arguments->operands[1], since[0] != '\0' ? " since " : "", since);
    return prompt_require_yes(arguments, "nothing was deleted");
}

int file_usage_purge(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__DeleteUserFilesRequest request = RAFTOGRAM__V1__DELETE_USER_FILES_REQUEST__INIT;
    request.user_id = arguments->operands[1];
    if ((arguments->options & OPTION(SINCE)) != 0) {
        request.after_unix_ms = arguments->since_unix_ms - 1;
    }
    int code = confirm_purge(arguments);
    if (code != 0) {
        return code;
    }
    SCOPED_PROTO Raftogram__V1__DeleteUserFilesResponse *response = NULL;
    code = CLUSTER_CALL(cluster, CALL_ONCE, "DeleteUserFiles", &request.base, &response);
    if (code != 0) {
        return code;
    }
    if (arguments->is_json) {
        output_json(&response->base, NULL);
    } else {
        char size[PROGRESS_SIZE_BYTES];
        progress_size(response->bytes, size);
        accounts_say(stdout, "Deleted %" PRIu64 " file%s of %s (%s).", response->file_count,
                     plural(response->file_count), request.user_id, size);
    }
    if (response->held_file_count > 0) {
        accounts_say(arguments->is_json ? stderr : stdout,
                     "Kept %" PRIu64
                     " file%s in conversations that are on hold, to be deleted when "
                     "their holds end.",
                     response->held_file_count, plural(response->held_file_count));
    } else if (response->file_count == 0) {
        accounts_warn_if_unknown(cluster, arguments, request.user_id);
    }
    return EXIT_DONE;
}
