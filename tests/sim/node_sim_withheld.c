/* Remembers the commands that leaders have replaced by empty entries (driver/requests/first_use.h).
 * The model applies each at the place of its entry. So a wrong refusal makes the model differ from
 * the nodes, and a right one is what the client must hear. */
#include "base/check.h"
#include "driver/node_internal.h"
#include "node_sim.h"

#include <stdlib.h>

struct withheld {
    struct withheld *next;
    raft_index index;
    raft_term term;
    struct buf command;
};

static struct withheld *newest;

/* The linker puts this between the driver and first_use.c. */
enum node_trial real_try(struct node *node, struct bytes command, const struct raft_entry *batch,
                         uint32_t count,
                         struct command_result *refusal) __asm__("__real_node_try_first_use");
enum node_trial watch_try(struct node *node, struct bytes command, const struct raft_entry *batch,
                          uint32_t count,
                          struct command_result *refusal) __asm__("__wrap_node_try_first_use");

enum node_trial watch_try(struct node *node, struct bytes command, const struct raft_entry *batch,
                          uint32_t count, struct command_result *refusal)
{
    const enum node_trial trial = real_try(node, command, batch, count, refusal);
    if (trial == NODE_TRIAL_REFUSED) {
        struct withheld *added = malloc(sizeof(*added));
        CHECK(added != NULL);
        *added = (struct withheld){.next = newest,
                                   .index = wal_last_index(node->wal) + count + 1,
                                   .term = wal_hard_state(node->wal)->term};
        buf_append(&added->command, command.data, command.size);
        newest = added;
    }
    return trial;
}

struct bytes sim_withheld_find(raft_index index, raft_term term)
{
    for (const struct withheld *each = newest; each != NULL; each = each->next) {
        if (each->index == index && each->term == term) {
            return buf_bytes(&each->command);
        }
    }
    return (struct bytes){0};
}

void sim_withheld_forget(void)
{
    while (newest != NULL) {
        struct withheld *next = newest->next;
        buf_finish(&newest->command);
        free(newest);
        newest = next;
    }
}
