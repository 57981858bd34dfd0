/* How a file's name and type, which a user chose, appear in the headers of its download. Pure. */
#ifndef RAFTOGRAM_HTTP_FILE_HEADERS_H
#define RAFTOGRAM_HTTP_FILE_HEADERS_H

#include "base/buf.h"

/* Returns the Content-Type for a file of this type: `type` itself, or a static string. */
const char *file_headers_type(const char *type);
/* Appends the value of Content-Disposition (RFC 6266). It is printable ASCII. */
void file_headers_append_disposition(struct buf *out, const char *name, const char *type);

#endif
