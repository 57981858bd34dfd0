/* Takes the one file out of a multipart/form-data body (RFC 7578), piece by piece, in fixed memory.
 * A file is a part with a file name. Other fields are skipped. Pure. */
#ifndef RAFTOGRAM_HTTP1_HTTP_FORM_H
#define RAFTOGRAM_HTTP1_HTTP_FORM_H

#include "base/buf.h"

#define HTTP_FORM_BOUNDARY_BYTES_MAX 70       /* RFC 2046 5.1.1 */
#define HTTP_FORM_LINE_BYTES_MAX 2048         /* of a part's header */
#define HTTP_FORM_VALUE_BYTES_MAX 255         /* of the file's name, and of its type */
#define HTTP_FORM_OTHER_BYTES_MAX (64u << 10) /* of all that is not the file's content */

enum http_form_state {
    HTTP_FORM_SKIPPING, /* the preamble, or another field */
    HTTP_FORM_BOUNDARY, /* the rest of its line */
    HTTP_FORM_HEADERS,
    HTTP_FORM_FILE,
    HTTP_FORM_DONE,
};

struct http_form {
    const char *error; /* static; NULL: none. It stays, and nothing more is taken. */
    bool has_file;     /* its headers have been read, so `name` and `type` are final */
    char name[HTTP_FORM_VALUE_BYTES_MAX + 1]; /* may be any bytes but NUL */
    char type[HTTP_FORM_VALUE_BYTES_MAX + 1]; /* may be empty */

    enum http_form_state state;
    bool is_file;    /* the part whose headers are being read */
    bool is_encoded; /* the same */
    char delimiter[sizeof("\r\n--") + HTTP_FORM_BOUNDARY_BYTES_MAX];
    size_t delimiter_size;
    size_t held_size;     /* the last bytes that were taken are so much of the delimiter */
    size_t released_size; /* of those, once they have turned out to be content */
    size_t other_bytes;
    size_t line_size;
    char line[HTTP_FORM_LINE_BYTES_MAX];
};

bool http_form_is_type(struct bytes content_type);
/* Sets `error` if the type has no valid boundary. */
void http_form_init(struct http_form *form, struct bytes content_type);
/* Returns how many bytes it has taken. It stops at an error, when `write` has not taken all of the
 * file's bytes that it got, and once when `has_file` becomes true, before the first `write`. */
size_t http_form_pour(struct http_form *form, struct bytes in,
                      size_t (*write)(void *context, struct bytes data), void *context);
/* Says that the body has ended. Sets `error` unless it had one whole file. */
void http_form_end(struct http_form *form);

#endif
