/* The last step of an import: custom emoji, from Mattermost's export or from Slack's API. */
#ifndef RAFTOGRAM_CTL_IMPORT_EMOJI_H
#define RAFTOGRAM_CTL_IMPORT_EMOJI_H

#include "import/carrier.h"

/* An emoji that cannot be had is no error: the report names each one. */
[[nodiscard]] int import_emoji(struct importer *importer, struct carrier *carrier);

#endif
