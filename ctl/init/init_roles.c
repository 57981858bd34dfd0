/* Embeds the standard roles. */
#include "init/init_config.h"

const char init_roles[] = {
#embed "../../conf/roles.yaml" suffix(, 0)
};
