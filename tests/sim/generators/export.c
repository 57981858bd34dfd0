/* Records exports. admin_events.c checks their events. */
#include "generators/generator.h"

static bool generate(void *model, struct team_draft *draft)
{
    draft->command =
        (struct command){.kind = COMMAND_EXPORT, .value = bytes_of_text("format=html")};
    return true;
}

static void follow(void *model, const struct team_entry *entry)
{
    if (entry->command.kind == COMMAND_EXPORT) {
        team_expect(entry, COMMAND_OK);
    }
}

const struct generator export_generator = {
    .weight = 1,
    .seed_min = 15000000000,
    .generate = generate,
    .follow = follow,
};
