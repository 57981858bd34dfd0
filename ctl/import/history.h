/* The last step of an import: the messages, channel by channel. */
#ifndef RAFTOGRAM_CTL_IMPORT_HISTORY_H
#define RAFTOGRAM_CTL_IMPORT_HISTORY_H

#include "import/carrier.h"

[[nodiscard]] int import_history(struct importer *importer, struct carrier *carrier);

#endif
