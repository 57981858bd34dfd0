/* Embeds the templates of completion/. */
#include "completion_scripts.h"

static const char bash[] = {
#embed "completion/raftogramctl.bash" suffix(, 0)
};
static const char zsh[] = {
#embed "completion/raftogramctl.zsh" suffix(, 0)
};
static const char fish[] = {
#embed "completion/raftogramctl.fish" suffix(, 0)
};

const struct completion_script completion_scripts[] = {
    {"bash", bash},
    {"zsh", zsh},
    {"fish", fish},
    {NULL, NULL},
};
