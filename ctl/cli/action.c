/* Finds and runs the action of a subcommand. */
#include "cli/action.h"

#include "cli/complain.h"

#include <string.h>

const struct action *action_find(const struct action *actions, size_t count,
                                 const struct arguments *arguments)
{
    for (size_t i = 0; i < count; i++) {
        if (strcmp(actions[i].name, arguments->operands[0]) == 0) {
            return &actions[i];
        }
    }
    return NULL;
}

int action_run(const struct action *action, struct cluster *cluster,
               const struct arguments *arguments)
{
    const char *verb = arguments->verb->name;
    option_set excess = arguments->options & ~action->options;
    if (excess != 0) {
        complain("%s %s does not take -%s; see raftogramctl %s -h", verb, action->name,
                 flag_of_options(excess)->name, verb);
        return EXIT_USAGE;
    }
    /* The message does not show the operands, since one too many may be a password. */
    size_t count = arguments->operand_count - 1;
    if (count < action->operands_min || count > action->operands_max) {
        complain("%s %s takes %s; see raftogramctl %s -h", verb, action->name, action->synopsis,
                 verb);
        return EXIT_USAGE;
    }
    return action->run(cluster, arguments);
}

int action_dispatch(const struct action *actions, size_t count, struct cluster *cluster,
                    const struct arguments *arguments)
{
    const struct action *action = action_find(actions, count, arguments);
    if (action != NULL) {
        return action_run(action, cluster, arguments);
    }
    SCOPED(buf) names = {};
    for (size_t i = 0; i < count; i++) {
        const char *separator = i + 1 < count ? ", " : " or ";
        buf_printf(&names, "%s%s", i > 0 ? separator : "", actions[i].name);
    }
    const char *verb = arguments->verb->name;
    complain("%s is followed by %s, not by \"%s\"; see raftogramctl %s -h", verb, buf_text(&names),
             arguments->operands[0], verb);
    return EXIT_USAGE;
}
