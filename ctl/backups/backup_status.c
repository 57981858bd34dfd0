/* Prints one line for each series of backups, and then what is wrong on each node. */
#include "backups/backup_status.h"

#include "base/clock.h"
#include "base/cluster.h"
#include "base/hex.h"
#include "base/proto_builder.h"
#include "cli/complain.h"
#include "cli/output.h"
#include "cli/text.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define AGE_BYTES 72
#define CLOCK_SKEW_MS 60000 /* between this machine and a node, without a remark */

bool backup_status_is_shared(const Raftogram__V1__BackupsStatus *backups)
{
    return backups != NULL && strncmp(backups->destination, "s3://", strlen("s3://")) == 0;
}

static bool share_series(const Raftogram__V1__BackupsStatus *a,
                         const Raftogram__V1__BackupsStatus *b)
{
    return backup_status_is_shared(a) && b != NULL && strcmp(a->destination, b->destination) == 0 &&
           a->is_encrypted == b->is_encrypted &&
           (!a->is_encrypted || strcmp(a->series, b->series) == 0);
}

static void print_line(const char *node_id, const char *text, const char *detail)
{
    SCOPED(buf) line = {};
    if (node_id != NULL) {
        text_append_printable(&line, bytes_of_text(node_id));
        buf_append_text(&line, ": ");
    }
    buf_append_text(&line, text);
    text_append_printable(&line, bytes_of_text(detail));
    puts(buf_text(&line));
}

static void format_age(int64_t unix_ms, char out[AGE_BYTES])
{
    const int64_t age_ms = clock_wall_ms(clock_system()) - unix_ms;
    const bool is_ahead = age_ms < -CLOCK_SKEW_MS;
    const int64_t shown_ms = is_ahead ? -age_ms : age_ms > 0 ? age_ms : 0;
    char span[32];
    output_format_seconds((uint64_t)shown_ms / 1000, span, sizeof(span));
    (void)snprintf(out, AGE_BYTES, "%s %s", span,
                   is_ahead ? "IN THE FUTURE (check the clocks)" : "ago");
}

static void print_findings(const char *node_id, const Raftogram__V1__BackupsStatus *backups)
{
    char age[AGE_BYTES];
    char text[192];
    if (backups->last_verified_unix_ms > 0) {
        format_age(backups->last_verified_unix_ms, age);
        (void)snprintf(text, sizeof(text), "last complete verification of the backups %s", age);
        print_line(node_id, text, "");
    }
    if (backups->damaged_count > 0) {
        (void)snprintf(text, sizeof(text),
                       "BACKUPS DAMAGED: %" PRIu32
                       " cannot be restored whole; raftogramctl backup list marks the damaged ones",
                       backups->damaged_count);
        print_line(node_id, text, "");
    }
    if (backups->n_histories > 0) {
        print_line(node_id,
                   "SEVERAL HISTORIES: this cluster and a copy have both written backups. Stop the "
                   "wrong one, and run raftogramctl backup own on the other",
                   "");
    }
    for (size_t i = 0; i < backups->n_histories; i++) {
        const Raftogram__V1__BackupHistory *history = backups->histories[i];
        const bool is_own = strcmp(history->backup_id, backups->last_backup_id) == 0;
        format_age(history->unix_ms, age);
        (void)snprintf(text, sizeof(text), "%.20s, %s, from host %.64s", history->backup_id, age,
                       history->host[0] != '\0' ? history->host : "unknown");
        print_line(node_id,
                   is_own ? "  this history ends with backup "
                          : "  another history ends with backup ",
                   text);
    }
}

/* A node learns of another's backup a little later, so the newest one counts. */
static void print_series(const Raftogram__V1__StatusResponse *const *statuses, size_t count,
                         size_t at)
{
    const Raftogram__V1__BackupsStatus *own = statuses[at]->backups;
    const Raftogram__V1__BackupsStatus *latest = own;
    bool is_running = own->is_running;
    for (size_t i = 0; i < count; i++) {
        const Raftogram__V1__BackupsStatus *other = statuses[i]->backups;
        if (!share_series(own, other)) {
            continue;
        }
        if (i < at) {
            return;
        }
        const bool is_worse =
            other->last_success_unix_ms == latest->last_success_unix_ms &&
            other->damaged_count + other->n_histories > latest->damaged_count + latest->n_histories;
        latest =
            other->last_success_unix_ms > latest->last_success_unix_ms || is_worse ? other : latest;
        is_running |= other->is_running;
    }
    const char *node_id = backup_status_is_shared(own) ? NULL : statuses[at]->node_id;
    const char *running = is_running ? ", one is running" : "";
    char age[AGE_BYTES];
    char text[128];
    format_age(latest->last_success_unix_ms, age);
    if (latest->last_success_unix_ms > 0) {
        (void)snprintf(text, sizeof(text), "last backup %s%s, in ", age, running);
    } else {
        (void)snprintf(text, sizeof(text), "%s%s, in ",
                       latest->damaged_count > 0 ? "NO INTACT BACKUP" : "NO BACKUP yet", running);
    }
    print_line(node_id, text, own->destination);
    print_findings(node_id, latest);
}

void backup_status_print(const Raftogram__V1__StatusResponse *const *statuses, size_t count)
{
    size_t configured = 0;
    bool is_on_data_disk = false;
    for (size_t i = 0; i < count; i++) {
        if (statuses[i]->backups != NULL) {
            configured++;
            is_on_data_disk |= statuses[i]->backups->is_on_data_disk;
            print_series(statuses, count, i);
        }
    }
    for (size_t i = 0; i < count; i++) {
        const Raftogram__V1__BackupsStatus *backups = statuses[i]->backups;
        if (backups != NULL && backups->error[0] != '\0') {
            print_line(statuses[i]->node_id, "BACKUPS FAIL: ", backups->error);
        }
        if (backups != NULL && backups->is_unowned) {
            print_line(statuses[i]->node_id,
                       "old backups are NOT PRUNED, because this node was moved or copied: if no "
                       "other cluster needs them, run raftogramctl backup own",
                       "");
        }
    }
    if (configured == 0) {
        puts("no backups are scheduled: set backups.dir or backups.s3");
    } else if (is_on_data_disk) {
        puts("backups are on the disk of the data_dir, and do not survive its loss");
    }
}

int backup_series(struct cluster *cluster, const struct arguments *arguments)
{
    SCOPED_PROTO Raftogram__V1__StatusResponse *status = NULL;
    const int code = CLUSTER_CALL(cluster, CALL_READ, "Status", NULL, &status);
    if (code != 0) {
        return code;
    }
    const bool is_encrypted = status->backups != NULL && status->backups->is_encrypted;
    const char *name = is_encrypted ? status->backups->series : status->cluster_id;
    uint8_t id[CLUSTER_ID_BYTES];
    if (!hex_read(name, sizeof(id), id)) {
        complain("the node has no series yet; raftogramctl status shows why");
        return EXIT_REFUSED;
    }
    printf(arguments->is_json ? "{\"series\":\"%s\"}\n" : "%s\n", name);
    return EXIT_DONE;
}
