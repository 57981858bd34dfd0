/* Embeds the files of preload/. */
#include "slack/preload.h"

const char slack_preload_cjs[] = {
#embed "preload/preload.cjs" suffix(, 0)
};
const char slack_sitecustomize_py[] = {
#embed "preload/sitecustomize.py" suffix(, 0)
};
