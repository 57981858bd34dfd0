/* Explains the conversations that would be open here to people who cannot read them in their
 * source. Only the admin can say what is meant, so they stop an import before its first write. */
#ifndef RAFTOGRAM_CTL_IMPORT_EXPOSURE_H
#define RAFTOGRAM_CTL_IMPORT_EXPOSURE_H

#include "import/importer.h"

/* After import_channels(): names the choices on stderr. Returns whether any channel is exposed. */
bool exposure_explain(struct importer *importer);

#endif
