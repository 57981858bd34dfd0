/* Prints the configuration keys that differ between nodes. */
#include "cluster/differences.h"

#include "cli/text.h"
#include "json/json.h"

#include <stdio.h>

/* Appends a text such as "[node1, node2] and [node3]". */
static void append_groups(const Raftogram__V1__ConfigDifference *difference, struct buf *out)
{
    for (size_t i = 0; i < difference->n_groups; i++) {
        const Raftogram__V1__NodeGroup *group = difference->groups[i];
        buf_append_text(out, i == 0 ? "[" : " and [");
        for (size_t j = 0; j < group->n_node_ids; j++) {
            buf_append_text(out, j > 0 ? ", " : "");
            text_append_printable(out, bytes_of_text(group->node_ids[j]));
        }
        buf_append_byte(out, ']');
    }
}

/* Prints all keys with the groups of the one at `first`, unless an earlier key has these groups. */
static void print_line(const Raftogram__V1__StatusResponse *status, size_t first)
{
    SCOPED(buf) groups = {};
    SCOPED(buf) other = {};
    SCOPED(buf) keys = {};
    bool is_printed = false;
    append_groups(status->config_differences[first], &groups);
    for (size_t i = 0; i < status->n_config_differences && !is_printed; i++) {
        buf_reset(&other);
        append_groups(status->config_differences[i], &other);
        if (bytes_equal(buf_bytes(&groups), buf_bytes(&other))) {
            is_printed = i < first;
            buf_append_text(&keys, i > first ? ", " : "");
            text_append_printable(&keys, bytes_of_text(status->config_differences[i]->key));
        }
    }
    if (!is_printed) {
        printf("SETTINGS DIFFER between %s: %s\n", buf_text(&groups), buf_text(&keys));
    }
}

void differences_print(const Raftogram__V1__StatusResponse *status)
{
    for (size_t i = 0; i < status->n_config_differences; i++) {
        print_line(status, i);
    }
    if (status->n_config_differences > 0) {
        puts("make these keys the same on all nodes, then reload or restart the nodes you changed");
    }
}

void differences_append_json(const Raftogram__V1__StatusResponse *status, struct buf *out)
{
    buf_append_byte(out, '[');
    for (size_t i = 0; i < status->n_config_differences; i++) {
        buf_append_text(out, i > 0 ? "," : "");
        json_encode(&status->config_differences[i]->base, JSON_NAMES_CAMEL, out);
    }
    buf_append_byte(out, ']');
}
