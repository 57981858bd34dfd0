/* Sends the finalize command of each format, as an ordinary request. So the newest must be refused
 * until its format is in use, which node_sim_upgrade.c checks. */
#include "chat/cluster/finalize.h"
#include "generators/generator.h"

static bool generate(void *model, struct team_draft *draft)
{
    (void)model;
    const uint64_t older =
        sim_below(draft->sim, COMMAND_FORMAT_VERSION - COMMAND_FINALIZE_FORMAT + 1);
    finalize_encode_command(COMMAND_FORMAT_VERSION - (unsigned)older, &draft->value);
    CHECK(command_decode(buf_bytes(&draft->value), &draft->command) == 0);
    return sim_one_in(draft->sim, 2);
}

const struct generator cluster_generator = {
    .weight = 1,
    .generate = generate,
};
