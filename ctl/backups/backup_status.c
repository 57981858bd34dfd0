/* Prints one line for each series of backups, and then what is wrong on each node. */
#include "backups/backup_status.h"

#include "base/clock.h"
#include "base/cluster.h"
#include "cli/complain.h"
#include "cli/output.h"
#include "cli/text.h"
#include "client/follow.h"

#include <stdio.h>
#include <string.h>

bool backup_status_is_shared(const Raftogram__V1__BackupsStatus *backups)
{
    return backups != NULL && strncmp(backups->destination, "s3://", strlen("s3://")) == 0;
}

static bool share_series(const Raftogram__V1__BackupsStatus *a,
                         const Raftogram__V1__BackupsStatus *b)
{
    return backup_status_is_shared(a) && b != NULL && strcmp(a->destination, b->destination) == 0;
}

static void print_line(const char *node_id, const char *text, const char *detail)
{
    struct buf line = {0};
    if (node_id != NULL) {
        text_append_printable(&line, bytes_of_text(node_id));
        buf_append_text(&line, ": ");
    }
    buf_append_text(&line, text);
    text_append_printable(&line, bytes_of_text(detail));
    puts(buf_text(&line));
    buf_finish(&line);
}

/* A node learns of another's backup a little later, so the newest one counts. */
static void print_series(const Raftogram__V1__StatusResponse *const *statuses, size_t count,
                         size_t at)
{
    const Raftogram__V1__BackupsStatus *own = statuses[at]->backups;
    int64_t last_ms = own->last_success_unix_ms;
    bool is_running = own->is_running;
    for (size_t i = 0; i < count; i++) {
        const Raftogram__V1__BackupsStatus *other = statuses[i]->backups;
        if (!share_series(own, other)) {
            continue;
        }
        if (i < at) {
            return;
        }
        last_ms = other->last_success_unix_ms > last_ms ? other->last_success_unix_ms : last_ms;
        is_running |= other->is_running;
    }
    const int64_t age_ms = clock_wall_ms(clock_system()) - last_ms;
    const char *running = is_running ? ", one is running" : "";
    char age[32];
    char text[128];
    output_format_seconds(age_ms > 0 ? (uint64_t)age_ms / 1000 : 0, age, sizeof(age));
    if (last_ms > 0) {
        (void)snprintf(text, sizeof(text), "last backup %s ago%s, in ", age, running);
    } else {
        (void)snprintf(text, sizeof(text), "NO BACKUP yet%s, in ", running);
    }
    print_line(backup_status_is_shared(own) ? NULL : statuses[at]->node_id, text, own->destination);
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
    char id[CLUSTER_ID_BYTES_MAX + 1] = "";
    const int code = follow_learn_cluster(cluster, NULL, id);
    if (code != 0) {
        return code;
    }
    if (strspn(id, "0123456789abcdef") != CLUSTER_ID_HEX_BYTES ||
        id[CLUSTER_ID_HEX_BYTES] != '\0') {
        complain("the node has not named its cluster; that needs the permission status, and a "
                 "cluster that has bootstrapped");
        return EXIT_REFUSED;
    }
    printf(arguments->is_json ? "{\"series\":\"%s\"}\n" : "%s\n", id);
    return EXIT_DONE;
}
