/* The estimates are about a third above what ten years of a company's history have taken. */
#include "import/space.h"

#include "base/progress.h"
#include "cli/complain.h"
#include "cli/field.h"
#include "cluster/statuses.h"
#include "raftogram/v1/import.pb-c.h"
#include "json/json.h"

#include <string.h>
#include <sys/param.h>

/* What the store needs beside a text, with all records and half-empty pages. */
#define USER_BYTES 3000
#define CHANNEL_BYTES 2500
#define MEMBER_BYTES 400
#define MESSAGE_BYTES 130
#define REPLY_BYTES 700 /* more than another message */
#define REACTION_BYTES 450
#define FILE_OVERHEAD_SHARE 8

#define INDEX_MESSAGE_BYTES 20
#define LOG_ITEM_BYTES 150
/* A node cuts its log above 256 MiB, looks at it every 64 MiB, and has segments in reserve. */
#define LOG_BYTES_MAX (UINT64_C(336) << 20)
#define LOG_SEGMENT_BYTES (4 << 20)
#define BACKUP_COMPRESSION 3

#define NODE_TIMEOUT_MS 5000

typedef Raftogram__V1__ImportChannelResponse Response;
typedef Raftogram__V1__NodeSpace NodeSpace;

/* The responses of distinct nodes, each with `space`. */
struct nodes {
    Response *responses[CLUSTER_ADDRESSES_MAX];
    size_t count;
    struct buf silent; /* the members or addresses without one, with commas between them */
};

struct need {
    uint64_t store; /* without files */
    uint64_t files;
    uint64_t log;
    uint64_t index;
    uint64_t backup; /* it passes through the data_dir, wherever it is stored */
};

/* ---- estimates ---- */

/* `response` is NULL for a node as `init` configures it. */
static struct need estimate(const struct additions *added, const Response *response)
{
    const NodeSpace *node = response != NULL ? response->space : NULL;
    struct need need = {.store = added->users * USER_BYTES + added->channels * CHANNEL_BYTES +
                                 added->members * MEMBER_BYTES + added->messages * MESSAGE_BYTES +
                                 added->replies * REPLY_BYTES + added->reactions * REACTION_BYTES +
                                 added->text_bytes + added->unused_bytes};
    uint64_t file_bytes = added->file_bytes;
    if (node != NULL) {
        const uint64_t quota = node->has_files_in_s3 ? 0 : response->file_quota_bytes;
        file_bytes = MIN(file_bytes, quota - MIN(quota, response->stored_file_bytes));
    }
    need.files = file_bytes + file_bytes / FILE_OVERHEAD_SHARE;

    const uint64_t item_count =
        added->users + added->channels + added->members + added->messages + added->reactions;
    const uint64_t logged = added->text_bytes + need.files + item_count * LOG_ITEM_BYTES;
    need.log = MIN(roundup(logged, LOG_SEGMENT_BYTES), LOG_BYTES_MAX);
    if (node == NULL || node->has_search) {
        need.index = added->text_bytes + added->messages * INDEX_MESSAGE_BYTES;
    }
    if (node == NULL || node->has_backups) {
        need.backup = need.store / BACKUP_COMPRESSION + need.files;
    }
    return need;
}

static uint64_t total_of(const struct need *need)
{
    return need->store + need->files + need->log + need->index + need->backup;
}

/* The store's unused pages count only as far as it grows. */
static uint64_t usable_bytes(const struct need *need, const NodeSpace *node)
{
    const uint64_t unused = MIN(node->unused_bytes, node->free_bytes);
    return node->free_bytes - unused + MIN(unused, need->store + need->files);
}

static bool fits_disk(const struct need *need, const NodeSpace *node)
{
    return total_of(need) <= usable_bytes(need, node);
}

static bool fits_store(const struct need *need, const NodeSpace *node)
{
    return need->store + need->files <= node->store_free_bytes;
}

static struct additions count_everything(const struct source_contents *contents)
{
    struct additions all = {.users = contents->person_count,
                            .channels = contents->conversation_count};
    for (size_t i = 0; i < contents->conversation_count; i++) {
        const struct source_conversation *conversation = contents->conversations[i];
        all.members += conversation->member_count;
        all.messages += conversation->message_count;
        all.replies += conversation->reply_count;
        all.reactions += conversation->reaction_count;
        all.text_bytes += conversation->text_bytes;
        all.file_bytes += conversation->file_bytes;
    }
    all.unused_bytes = all.text_bytes;
    return all;
}

/* ---- nodes ---- */

static bool has_node(const struct nodes *nodes, const char *node_id)
{
    for (size_t i = 0; i < nodes->count; i++) {
        if (strcmp(nodes->responses[i]->space->node_id, node_id) == 0) {
            return true;
        }
    }
    return false;
}

/* Returns whether the node has told its space. */
static bool ask_node(struct cluster *cluster, size_t index, struct nodes *nodes)
{
    Raftogram__V1__ImportChannelRequest request = RAFTOGRAM__V1__IMPORT_CHANNEL_REQUEST__INIT;
    request.source_key = request.channel_id = field_of_text(IMPORT_UNUSED_NAME);
    request.dry_run = request.reports_space = true;
    const struct cluster_call call = {.method = "ImportChannel", .request = &request.base};
    struct answer answer;
    Response *response = cluster_call_at(cluster, index, &call, NODE_TIMEOUT_MS, &answer);
    const bool has_space = response != NULL && response->space != NULL;
    if (has_space && !has_node(nodes, response->space->node_id)) {
        nodes->responses[nodes->count++] = response;
    } else {
        raftogram__v1__import_channel_response__free_unpacked(response, NULL);
    }
    return has_space;
}

static void add_silent(struct nodes *nodes, const char *name)
{
    buf_printf(&nodes->silent, "%s%s", nodes->silent.size > 0 ? ", " : "", name);
}

/* A caller who may not see the status knows only the nodes of -addr. */
static void ask_nodes(struct cluster *cluster, struct nodes *out)
{
    struct node_answer answers[CLUSTER_ADDRESSES_MAX];
    const size_t count = cluster_ask_all(cluster, STATUS_MS_MAX, answers);
    const Raftogram__V1__StatusResponse *status = statuses_choose(answers, count);
    const size_t current = cluster_current(cluster);
    for (size_t i = 1; i <= count; i++) {
        const size_t index = (current + i) % count; /* the current one is last, and stays it */
        const bool is_alive = answers[index].status != NULL ||
                              answer_is_of_caller(&answers[index].answer) || index == current;
        if ((!is_alive || !ask_node(cluster, index, out)) && status == NULL) {
            add_silent(out, answers[index].address);
        }
    }
    for (size_t i = 0; status != NULL && i < status->n_members; i++) {
        if (!has_node(out, status->members[i]->node_id)) {
            add_silent(out, status->members[i]->node_id);
        }
    }
    if (status == NULL) {
        add_silent(out, "any node that is not in -addr");
    }
    cluster_free_answers(answers, count);
}

static void nodes_finish(struct nodes *nodes)
{
    for (size_t i = 0; i < nodes->count; i++) {
        raftogram__v1__import_channel_response__free_unpacked(nodes->responses[i], NULL);
    }
    buf_finish(&nodes->silent);
}

bool space_fits_everything(struct importer *importer)
{
    const struct additions all = count_everything(importer->contents);
    SCOPED(nodes) nodes = {};
    ask_nodes(importer->cluster, &nodes);
    bool fits = true;
    for (size_t i = 0; i < nodes.count; i++) {
        const struct need need = estimate(&all, nodes.responses[i]);
        const NodeSpace *node = nodes.responses[i]->space;
        fits = fits && fits_disk(&need, node) && fits_store(&need, node);
    }
    if (nodes.silent.size > 0) {
        complain("the free space is unknown for %s", buf_text(&nodes.silent));
    }
    return fits;
}

/* ---- the report ---- */

static void append_size(struct buf *out, const char *before, uint64_t bytes, const char *after)
{
    char size[PROGRESS_SIZE_BYTES];
    progress_size(bytes, size);
    buf_printf(out, "%s%s%s", before, size, after);
}

static void describe_need(const struct need *need, uint64_t file_bytes, struct buf *out)
{
    append_size(out, "Space on each node: about ", total_of(need), "");
    append_size(out, " (store ", need->store, "");
    append_size(out, ", files ", need->files, "");
    append_size(out, ", log ", need->log, "");
    append_size(out, ", search index ", need->index, "");
    append_size(out, ", backups ", need->backup, ")");
    append_size(out, ", and ", file_bytes, " of files.quota.\n");
}

static void report_node(struct space_report *report, const struct need *need, const NodeSpace *node)
{
    char id[CLUSTER_ID_BYTES_MAX + 1];
    importer_fit(node->node_id, id, sizeof(id));
    struct buf *out = &report->text;
    buf_printf(out, "  %s", id);
    if (fits_disk(need, node) && fits_store(need, node)) {
        append_size(out, " has enough space: ", node->free_bytes, " is free.");
    } else {
        buf_append_text(out, " does not have enough space.");
        buf_append_text(&report->short_nodes, report->short_nodes.size > 0 ? "," : "");
        json_append_string(&report->short_nodes, bytes_of_text(id));
    }
    if (!fits_disk(need, node)) {
        append_size(out, " It needs ", total_of(need), "");
        append_size(out, ", and ", usable_bytes(need, node), " is free: enlarge its volume.");
    }
    if (!fits_store(need, node)) {
        append_size(out, " Its store needs ", need->store + need->files, "");
        append_size(out, ", and has ", node->store_free_bytes, " left: raise limits.store_size.");
    }
    if (node->has_backups && !node->has_backups_on_data_disk) {
        append_size(out, " The destination of its backups needs ", need->backup,
                    ", which was not checked.");
    }
    buf_append_byte(out, '\n');
}

int space_fill_report(struct importer *importer)
{
    const struct additions *added = &importer->report.added;
    struct space_report *report = &importer->report.space;
    SCOPED(nodes) nodes = {};
    ask_nodes(importer->cluster, &nodes);
    struct need largest = estimate(added, nodes.count > 0 ? nodes.responses[0] : NULL);
    for (size_t i = 1; i < nodes.count; i++) {
        const struct need need = estimate(added, nodes.responses[i]);
        largest = total_of(&need) > total_of(&largest) ? need : largest;
    }
    report->message_bytes = total_of(&largest) - largest.files;
    describe_need(&largest, added->file_bytes, &report->text);
    for (size_t i = 0; i < nodes.count; i++) {
        const struct need need = estimate(added, nodes.responses[i]);
        report_node(report, &need, nodes.responses[i]->space);
    }
    if (nodes.silent.size > 0) {
        buf_printf(&report->text, "  The free space is unknown for %s.\n", buf_text(&nodes.silent));
    }
    const bool has_failed =
        buf_failed(&nodes.silent) || buf_failed(&report->text) || buf_failed(&report->short_nodes);
    return has_failed ? importer_fail_without_memory() : 0;
}
