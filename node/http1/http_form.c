/* Only the first byte of a delimiter is a CR, so a match that fails holds no start of another. */
#include "http1/http_form.h"

#include "base/ascii.h"
#include "base/percent.h"

#include <string.h>

#define LINE_END_BYTES 2
#define MALFORMED "the form is malformed: "

struct sink {
    size_t (*write)(void *context, struct bytes data);
    void *context;
};

/* ---- headers ---- */

/* Takes what comes before the next `sign` outside quotes, and the sign. */
static struct bytes take_until(struct bytes *text, char sign)
{
    const char *data = text->data;
    bool is_quoted = false;
    size_t size = 0;
    for (; size < text->size && (is_quoted || data[size] != sign); size++) {
        is_quoted ^= data[size] == '"';
        size += is_quoted && data[size] == '\\' && size + 1 < text->size;
    }
    if (text->size > 0) {
        *text = ascii_skip(*text, size + (size < text->size));
    }
    return ascii_trim((struct bytes){data, size});
}

/* Returns the value of a header's parameter without its quotes; nothing if it is absent. */
static struct bytes find_parameter(struct bytes header, const char *name)
{
    while (header.size > 0) {
        struct bytes value = take_until(&header, ';');
        if (ascii_equal(take_until(&value, '='), name)) {
            value = ascii_trim(value);
            const char *data = value.data;
            bool is_quoted = value.size >= 2 && data[0] == '"' && data[value.size - 1] == '"';
            return is_quoted ? (struct bytes){data + 1, value.size - 2} : value;
        }
    }
    return (struct bytes){0};
}

/* Browsers and curl write a quote as %22, and others as \". In `filename*`, any byte may be
 * percent-encoded (RFC 8187). */
static void read_name(struct http_form *form, struct bytes value, bool is_extended)
{
    const uint8_t *data = value.data;
    size_t size = 0;
    for (size_t at = 0; at < value.size; at++) {
        int byte = data[at];
        const int escaped = percent_escape_at(value, at);
        if (byte == '\\' && at + 1 < value.size && (data[at + 1] == '"' || data[at + 1] == '\\')) {
            byte = data[++at];
        } else if (escaped >= 0 && (is_extended || escaped == '"')) {
            byte = escaped;
            at += 2;
        }
        if (byte == 0 || size == HTTP_FORM_VALUE_BYTES_MAX) {
            form->error = "the name of the form's file must be at most 255 bytes, without NUL";
            break;
        }
        form->name[size++] = (char)byte;
    }
    form->name[size] = '\0';
}

/* An empty file name is that of a browser's field in which no file was chosen. */
static void read_disposition(struct http_form *form, struct bytes value)
{
    struct bytes name = find_parameter(value, "filename*");
    const bool is_extended = ascii_has_prefix(name, "utf-8''");
    name = is_extended ? ascii_skip(name, strlen("utf-8''")) : find_parameter(value, "filename");
    form->is_file = name.size > 0;
    if (form->is_file && form->has_file) {
        form->error = "the form has several files: upload each with a request of its own";
    } else if (form->is_file) {
        read_name(form, name, is_extended);
    }
}

static void read_header(struct http_form *form, struct bytes line)
{
    const struct bytes name = take_until(&line, ':');
    const struct bytes value = ascii_trim(line);
    if (ascii_equal(name, "content-disposition")) {
        read_disposition(form, value);
    } else if (ascii_equal(name, "content-transfer-encoding")) {
        form->is_encoded = !ascii_equal(value, "binary") && !ascii_equal(value, "8bit") &&
                           !ascii_equal(value, "7bit");
    } else if (ascii_equal(name, "content-type") && !form->has_file) {
        if (value.size > HTTP_FORM_VALUE_BYTES_MAX) {
            form->error = "the content type of a part must be at most 255 bytes";
            return;
        }
        memcpy(form->type, value.data, value.size);
        form->type[value.size] = '\0';
    }
}

static void end_headers(struct http_form *form)
{
    if (form->is_file && form->is_encoded) {
        form->error = "a file is stored as it is sent: send it without Content-Transfer-Encoding";
    } else if (form->is_file) {
        form->has_file = true;
        form->state = HTTP_FORM_FILE;
    } else {
        form->state = HTTP_FORM_SKIPPING;
        if (!form->has_file) {
            form->type[0] = '\0';
        }
    }
}

/* Takes a byte of a boundary's line, or of a header. */
static void take_byte(struct http_form *form, char byte)
{
    if (form->line_size == sizeof(form->line)) {
        form->error = MALFORMED "a header of a part is longer than 2048 bytes";
        return;
    }
    form->line[form->line_size++] = byte;
    struct bytes line = {form->line, form->line_size};
    if (form->state == HTTP_FORM_BOUNDARY && ascii_equal(line, "--")) {
        form->state = HTTP_FORM_DONE;
    }
    if (byte != '\n') {
        return;
    }
    form->line_size = 0;
    if (line.size < LINE_END_BYTES || form->line[line.size - LINE_END_BYTES] != '\r') {
        form->error = MALFORMED "its lines must end with CR LF";
        return;
    }
    line.size -= LINE_END_BYTES;
    if (form->state == HTTP_FORM_BOUNDARY) {
        form->error =
            ascii_trim(line).size > 0 ? MALFORMED "its boundary occurs inside a part" : NULL;
        form->state = HTTP_FORM_HEADERS;
        form->is_file = false;
        form->is_encoded = false;
    } else if (line.size > 0) {
        read_header(form, line);
    } else {
        end_headers(form);
    }
}

/* ---- content ---- */

static size_t emit(const struct http_form *form, const struct sink *sink, struct bytes data)
{
    return form->state == HTTP_FORM_FILE && data.size > 0 ? sink->write(sink->context, data)
                                                          : data.size;
}

/* Returns where a delimiter begins, or as much of one as `in` has room for; else the size. */
static size_t find_delimiter(const struct http_form *form, struct bytes in)
{
    const char *data = in.data;
    for (const char *at = data; (at = memchr(at, '\r', in.size - (size_t)(at - data))) != NULL;
         at++) {
        size_t left = in.size - (size_t)(at - data);
        if (memcmp(at, form->delimiter,
                   left < form->delimiter_size ? left : form->delimiter_size) == 0) {
            return (size_t)(at - data);
        }
    }
    return in.size;
}

/* Takes some of a part's content, or of the delimiter after it. False: the sink is full. */
static bool take_content(struct http_form *form, const struct sink *sink, struct bytes in,
                         size_t *taken)
{
    *taken = 0;
    if (form->held_size == 0) {
        const size_t size = find_delimiter(form, in);
        if (size > 0) {
            *taken = emit(form, sink, (struct bytes){in.data, size});
            return *taken == size;
        }
    }
    if (*(const char *)in.data == form->delimiter[form->held_size]) {
        *taken = 1;
        if (++form->held_size == form->delimiter_size) {
            form->held_size = 0;
            form->state = HTTP_FORM_BOUNDARY;
        }
        return true;
    }
    form->released_size += emit(form, sink,
                                (struct bytes){form->delimiter + form->released_size,
                                               form->held_size - form->released_size});
    if (form->released_size < form->held_size) {
        return false;
    }
    form->held_size = 0;
    form->released_size = 0;
    return true;
}

/* ---- the body ---- */

bool http_form_is_type(struct bytes content_type)
{
    return ascii_equal(take_until(&content_type, ';'), "multipart/form-data");
}

void http_form_init(struct http_form *form, struct bytes content_type)
{
    /* The first delimiter needs no line end before it. */
    *form = (struct http_form){.delimiter = "\r\n--", .held_size = LINE_END_BYTES};
    const struct bytes boundary = find_parameter(content_type, "boundary");
    if (boundary.size == 0 || boundary.size > HTTP_FORM_BOUNDARY_BYTES_MAX ||
        memchr(boundary.data, '\r', boundary.size) != NULL) {
        form->error = "the Content-Type of a form needs a boundary of 1 to 70 bytes: let the "
                      "client set that header itself";
        return;
    }
    form->delimiter_size = strlen(form->delimiter);
    memcpy(form->delimiter + form->delimiter_size, boundary.data, boundary.size);
    form->delimiter_size += boundary.size;
}

size_t http_form_pour(struct http_form *form, struct bytes in,
                      size_t (*write)(void *context, struct bytes data), void *context)
{
    const struct sink sink = {write, context};
    const bool had_file = form->has_file;
    size_t taken = 0;
    bool has_room = true;
    while (taken < in.size && has_room && form->error == NULL && form->has_file == had_file) {
        const struct bytes rest = ascii_skip(in, taken);
        const bool is_of_file = form->state == HTTP_FORM_FILE;
        size_t size = rest.size;
        if (form->state == HTTP_FORM_BOUNDARY || form->state == HTTP_FORM_HEADERS) {
            take_byte(form, *(const char *)rest.data);
            size = 1;
        } else if (form->state != HTTP_FORM_DONE) {
            has_room = take_content(form, &sink, rest, &size);
        }
        taken += size;
        form->other_bytes += is_of_file ? 0 : size;
        if (form->other_bytes > HTTP_FORM_OTHER_BYTES_MAX) {
            form->error = "the form has more than 64 KiB that is not a file: give the file's part "
                          "a filename, as curl -F file=@PATH does";
        }
    }
    return taken;
}

void http_form_end(struct http_form *form)
{
    if (form->error == NULL && form->state != HTTP_FORM_DONE) {
        form->error = MALFORMED "it ends before its last boundary";
    } else if (form->error == NULL && !form->has_file) {
        form->error =
            "the form has no file: send one part with a filename, as curl -F file=@PATH does";
    }
}
