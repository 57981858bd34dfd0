/* Calls TakeBackup on the nodes, one after the other. */
#include "backups/backup_now.h"

#include "backups/backup_status.h"
#include "backups/backups.h"
#include "base/proto_builder.h"
#include "cli/complain.h"
#include "cli/output.h"
#include "cli/prompt.h"
#include "cluster/statuses.h"
#include "json/json.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define BACKUP_TIMEOUT_MS (UINT64_C(6) * 60 * 60 * 1000) /* of one node, without -timeout */

struct request {
    struct cluster *cluster;
    const struct arguments *arguments;
    bool takes_ownership;
    struct buf json;                                   /* the first response */
    char ids[CLUSTER_ADDRESSES_MAX][BACKUPS_ID_BYTES]; /* of the backups, by address; "": none */
};

static int report_failure(const char *node, const struct answer *answer)
{
    char subject[CLUSTER_SUBJECT_BYTES_MAX];
    cluster_describe("node", node, subject);
    const bool has_reason = answer->reason[0] != '\0';
    complain("%s%s%s%s%s", subject, answer->message, has_reason ? " (" : "", answer->reason,
             has_reason ? ")" : "");
    if (!answer->is_unconnected && answer->code == GRPC_STATUS_DEADLINE_EXCEEDED) {
        complain("%sthe backup goes on; raftogramctl status shows how it ends", subject);
    }
    return answer->is_unconnected || answer->code == GRPC_STATUS_UNAVAILABLE ||
                   answer->code == GRPC_STATUS_DEADLINE_EXCEEDED
               ? EXIT_UNAVAILABLE
               : EXIT_REFUSED;
}

/* `index` is that of the node's address. */
static int take_at(struct request *request, size_t index, const char *node)
{
    const struct arguments *arguments = request->arguments;
    Raftogram__V1__TakeBackupRequest message = RAFTOGRAM__V1__TAKE_BACKUP_REQUEST__INIT;
    message.take_ownership = request->takes_ownership;
    const struct cluster_call call = {.method = "TakeBackup", .request = &message.base};
    struct answer answer = {0};
    SCOPED_PROTO Raftogram__V1__TakeBackupResponse *taken = cluster_call_at(
        request->cluster, index, &call,
        arguments->has_timeout ? arguments->timeout_ms : BACKUP_TIMEOUT_MS, &answer);
    if (taken == NULL) {
        return report_failure(node, &answer);
    }
    (void)snprintf(request->ids[index], sizeof(request->ids[index]), "%s", taken->backup_id);
    if (arguments->is_json) {
        if (request->json.size == 0) {
            json_encode(&taken->base, JSON_NAMES_CAMEL, &request->json);
        }
    } else if (taken->is_unchanged) {
        printf("%s: nothing has changed since backup %s\n", node, taken->backup_id);
    } else {
        printf("%s: stored backup %s, with %" PRIu64 " new bytes\n", node, taken->backup_id,
               taken->stored_bytes);
    }
    (void)fflush(stdout);
    return EXIT_DONE;
}

static bool has_backups(const struct node_answer *answer)
{
    return answer->status != NULL && answer->status->backups != NULL;
}

static bool has_error(const struct node_answer *answer)
{
    return has_backups(answer) && answer->status->backups->error[0] != '\0';
}

/* A node may be known by two addresses. */
static bool is_repeated(const struct node_answer *answers, size_t at)
{
    for (size_t i = 0; i < at; i++) {
        if (answers[i].status != NULL &&
            strcmp(answers[i].status->node_id, answers[at].status->node_id) == 0) {
            return true;
        }
    }
    return false;
}

static bool has_taken(const struct request *request, const Raftogram__V1__BackupsStatus *backups)
{
    for (size_t i = 0; i < CLUSTER_ADDRESSES_MAX; i++) {
        if (request->ids[i][0] != '\0' && strcmp(request->ids[i], backups->last_backup_id) == 0) {
            return !(request->takes_ownership && backups->is_unowned);
        }
    }
    return false;
}

/* Names the members that were not asked for a backup, and returns the exit code. With forwarding,
 * each call may have reached any node, so a member counts only if it reports one of the backups. */
static int report_left_out(const struct request *request, const Raftogram__V1__StatusResponse *best,
                           const struct node_answer *answers, size_t count)
{
    int code = EXIT_DONE;
    for (size_t i = 0; i < best->n_members; i++) {
        const struct node_answer *own = statuses_find_member(answers, count, best->members[i]);
        if (own == NULL || own->status == NULL) {
            code = statuses_report_left_out(best->members[i], own);
        } else if (request->arguments->is_forwarding && has_backups(own) &&
                   !has_taken(request, own->status->backups)) {
            code = statuses_report_left_out(best->members[i], NULL);
        }
    }
    return code;
}

static int check_members(const struct request *request, const struct node_answer *answers,
                         size_t count)
{
    const Raftogram__V1__StatusResponse *best = statuses_choose(answers, count);
    if (!request->arguments->is_forwarding) {
        return report_left_out(request, best, answers, count);
    }
    struct node_answer later[CLUSTER_ADDRESSES_MAX];
    const size_t later_count = cluster_ask_members(request->cluster, STATUS_MS_MAX, later);
    const int code = report_left_out(request, best, later, later_count);
    cluster_free_answers(later, later_count);
    return code;
}

/* The leader comes last, so that a follower writes to a bucket. Returns the first failure. */
static int take_on_members(struct request *request, const struct node_answer *answers, size_t count)
{
    int code = EXIT_DONE;
    bool is_bucket_done = false;
    for (int is_leader = 0; is_leader < 2; is_leader++) {
        for (size_t i = 0; i < count; i++) {
            const Raftogram__V1__StatusResponse *status = answers[i].status;
            if (!has_backups(&answers[i]) || is_repeated(answers, i) ||
                (strcmp(status->role, "leader") == 0) != (is_leader == 1)) {
                continue;
            }
            const bool is_shared =
                backup_status_is_shared(status->backups) && !request->takes_ownership;
            if (is_shared && (is_bucket_done || (!status->has_quorum &&
                                                 cluster_find_leader(answers, count) != NULL))) {
                continue;
            }
            is_bucket_done |= is_shared;
            const int result =
                take_at(request, i,
                        request->arguments->is_forwarding ? answers[i].address : status->node_id);
            code = code != EXIT_DONE ? code : result;
        }
    }
    const int result = is_bucket_done ? EXIT_DONE : check_members(request, answers, count);
    return code != EXIT_DONE ? code : result;
}

/* Without the permission for Status, the members and their destinations are unknown. */
static int take_on_addresses(struct request *request, const struct node_answer *answers,
                             size_t count)
{
    complain("without the permission status, only the nodes in -addr take a backup");
    int code = EXIT_DONE;
    for (size_t i = 0; i < count; i++) {
        const int result = take_at(request, i, answers[i].address);
        code = code != EXIT_DONE ? code : result;
    }
    return code;
}

/* A backup does not read the objects that it shares with earlier ones, so it may succeed while
 * their verification fails. */
static void repeat_errors(struct cluster *cluster)
{
    struct node_answer answers[CLUSTER_ADDRESSES_MAX];
    const size_t count = cluster_ask_all(cluster, STATUS_MS_MAX, answers);
    for (size_t i = 0; i < count; i++) {
        if (has_error(&answers[i]) && !is_repeated(answers, i)) {
            complain("%s still reports: %s", answers[i].status->node_id,
                     answers[i].status->backups->error);
        }
    }
    cluster_free_answers(answers, count);
}

static int run(struct request *request)
{
    struct node_answer answers[CLUSTER_ADDRESSES_MAX];
    const size_t count = cluster_ask_all(request->cluster, STATUS_MS_MAX, answers);
    size_t reached = count;
    bool is_configured = false, had_error = false, is_forbidden = false;
    for (size_t i = count; i-- > 0;) {
        is_configured |= has_backups(&answers[i]);
        had_error |= has_error(&answers[i]);
        is_forbidden |= answers[i].answer.code == GRPC_STATUS_PERMISSION_DENIED;
        if (answers[i].status != NULL) {
            reached = i;
        }
    }
    int code;
    if (is_configured) {
        code = take_on_members(request, answers, count);
    } else if (reached < count) {
        code = take_at(request, reached, answers[reached].address); /* it says what to set */
    } else if (is_forbidden) {
        code = take_on_addresses(request, answers, count);
    } else {
        code = cluster_report_failures(request->cluster, answers, count);
    }
    cluster_free_answers(answers, count);
    if (code == EXIT_DONE && had_error) {
        repeat_errors(request->cluster);
    }
    if (code == EXIT_DONE && request->json.size > 0) {
        puts(buf_text(&request->json));
    }
    buf_finish(&request->json);
    return code;
}

int backup_now(struct cluster *cluster, const struct arguments *arguments)
{
    return run(&(struct request){.cluster = cluster, .arguments = arguments});
}

int backup_own(struct cluster *cluster, const struct arguments *arguments)
{
    if (!prompt_has_yes(arguments)) {
        complain("this lets this cluster prune all backups of its series for good, also those of "
                 "its original or of a copy");
    }
    struct request request = {.cluster = cluster, .arguments = arguments, .takes_ownership = true};
    const int code = prompt_require_yes(arguments, "nothing was changed");
    return code != 0 ? code : run(&request);
}
