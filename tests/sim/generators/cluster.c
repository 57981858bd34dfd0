/* Finalizes the upgrade at any time, as an operator may, and again later. A node that has applied
 * that must have fenced older releases out of its data_dir. */
#include "chat/cluster/finalize.h"
#include "chat/command_type.h"
#include "generators/generator.h"

struct model {
    unsigned format; /* the newest that was finalized; 0: none */
};

static bool generate(void *context, struct team_draft *draft)
{
    const struct model *model = context;
    const bool is_newest = model->format != 0 && sim_one_in(draft->sim, 2);
    finalize_encode_command(is_newest ? COMMAND_FORMAT_VERSION : COMMAND_FINALIZE_FORMAT,
                            &draft->value);
    CHECK(command_decode(buf_bytes(&draft->value), &draft->command) == 0);
    return sim_one_in(draft->sim, 2);
}

static void follow(void *context, const struct team_entry *entry)
{
    struct model *model = context;
    const enum command_kind kind = entry->command.kind;
    if ((kind == COMMAND_FINALIZE_UPGRADE || kind == COMMAND_FINALIZE_12) &&
        command_type_find(kind)->format > model->format) {
        model->format = command_type_find(kind)->format;
    }
}

static void compare(const void *context, const struct team_replica *replica)
{
    const struct model *model = context;
    if (replica->node != NULL && replica->node->boot.dir.fence < model->format) {
        sim_violation(replica->sim, "%s has finalized format %u, and is not fenced", replica->name,
                      model->format);
    }
}

const struct generator cluster_generator = {
    .weight = 1,
    .model_bytes = sizeof(struct model),
    .generate = generate,
    .follow = follow,
    .compare = compare,
};
