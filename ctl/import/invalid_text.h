/* Explains an export whose text is not UTF-8. */
#ifndef RAFTOGRAM_CTL_IMPORT_INVALID_TEXT_H
#define RAFTOGRAM_CTL_IMPORT_INVALID_TEXT_H

#include "import/importer.h"

/* Lists the files and places on stderr, with a command that converts them. */
void invalid_text_explain(const struct importer *importer, const char *export_path);

#endif
