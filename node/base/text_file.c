/* Reads text that people save. */
#include "base/text_file.h"

#include "base/errors.h"
#include "base/text_decoder.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/signalfd.h>
#include <unistd.h>

enum { CHUNK_BYTES = 16384 };

int text_file_fail(const char *name, int error_number, char *error, size_t error_size)
{
    if (error_number == EISDIR) {
        snprintf(error, error_size, "%s: is a directory; name a file", name);
        return ERR_INVALID;
    }
    bool is_denied = error_number == EACCES || error_number == EPERM;
    snprintf(error, error_size, "%s: cannot be read: %s%s", name, strerror(error_number),
             is_denied ? "; make it readable for this user" : "");
    if (is_denied) {
        return ERR_ACCESS;
    }
    return error_number == ENOENT || error_number == ENOTDIR ? ERR_NOT_FOUND : ERR_IO;
}

static int fail_memory(const char *name, char *error, size_t error_size)
{
    snprintf(error, error_size, "%s: out of memory", name);
    return ERR_NOMEM;
}

/* Waits until a read of `fd` would not block. Returns false if a request to stop comes first: the
 * daemon blocks these signals, so they interrupt nothing. */
static bool wait_for_input(int fd)
{
    struct pollfd fds[] = {{.fd = fd, .events = POLLIN}, {.fd = -1, .events = POLLIN}};
    if (poll(fds, 1, 0) > 0) {
        return true;
    }
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGTERM);
    sigaddset(&signals, SIGINT);
    fds[1].fd = signalfd(-1, &signals, SFD_CLOEXEC);
    while (poll(fds, 2, -1) < 0 && errno == EINTR) {
    }
    if (fds[1].fd >= 0) {
        close(fds[1].fd);
    }
    return fds[1].revents == 0;
}

int text_file_read_bytes(int fd, const char *name, size_t max_bytes, struct buf *out, char *error,
                         size_t error_size)
{
    size_t start = out->size;
    int rc = 0;
    while (rc == 0) {
        if (!wait_for_input(fd)) {
            snprintf(error, error_size, "%s: stopped by a signal while waiting for input", name);
            rc = ERR_CLOSED;
            break;
        }
        char chunk[CHUNK_BYTES];
        ssize_t got = read(fd, chunk, sizeof(chunk));
        if (got == 0) {
            return 0;
        }
        if (got < 0) {
            rc = errno == EINTR || errno == EAGAIN ? 0
                                                   : text_file_fail(name, errno, error, error_size);
        } else if (out->size - start + (size_t)got > max_bytes) {
            snprintf(error, error_size,
                     "%s: is larger than %zu bytes, the limit; check that it is the right file",
                     name, max_bytes);
            rc = ERR_INVALID;
        } else {
            buf_append(out, chunk, (size_t)got);
            rc = buf_failed(out) ? fail_memory(name, error, error_size) : 0;
        }
    }
    buf_cut(out, start);
    return rc;
}

/* Appends the lines of `text` with LF for CRLF and for a lone CR. */
static void append_lines(struct buf *out, struct bytes text)
{
    const char *data = text.data;
    for (size_t at = 0; at < text.size;) {
        const char *end = memchr(data + at, '\n', text.size - at);
        size_t size = end != NULL ? (size_t)(end - data) - at : text.size - at;
        struct bytes line = text_line_content((struct bytes){data + at, size});
        for (size_t i = 0; i < line.size; i++) {
            uint8_t byte = ((const uint8_t *)line.data)[i];
            buf_append_byte(out, byte == '\r' ? '\n' : byte);
        }
        if (end != NULL || data[text.size - 1] == '\r') {
            buf_append_byte(out, '\n');
        }
        at += size + 1;
    }
}

static int check_no_nul(const char *name, struct bytes text, char *error, size_t error_size)
{
    const char *data = text.data;
    size_t line = 1;
    for (size_t i = 0; i < text.size; i++) {
        if (data[i] == '\0') {
            snprintf(error, error_size,
                     "%s:%zu: contains a NUL character, so it is binary, or UTF-16 without a byte "
                     "order mark; save it as UTF-8 text",
                     name, line);
            return ERR_INVALID;
        }
        line += data[i] == '\n';
    }
    return 0;
}

int text_file_decode(const char *name, struct bytes saved, struct buf *out, char *error,
                     size_t error_size)
{
    size_t start = out->size;
    struct text_decoder decoder = {0};
    struct buf text = {0};
    const char *problem = text_decoder_feed(&decoder, saved, true, &text);
    int rc;
    if (problem != NULL) {
        snprintf(error, error_size, "%s: %s", name, problem);
        rc = ERR_INVALID;
    } else {
        rc = check_no_nul(name, buf_bytes(&text), error, error_size);
    }
    if (rc == 0) {
        append_lines(out, buf_bytes(&text));
    }
    if (rc == 0 && (buf_failed(&text) || buf_failed(out))) {
        buf_cut(out, start);
        rc = fail_memory(name, error, error_size);
    }
    buf_finish(&text);
    return rc;
}

int text_file_read_fd(int fd, const char *name, size_t max_bytes, struct buf *out, char *error,
                      size_t error_size)
{
    struct buf saved = {0};
    int rc = text_file_read_bytes(fd, name, max_bytes, &saved, error, error_size);
    if (rc == 0) {
        rc = text_file_decode(name, buf_bytes(&saved), out, error, error_size);
    }
    buf_finish(&saved);
    return rc;
}

int text_file_read(const char *path, size_t max_bytes, struct buf *out, char *error,
                   size_t error_size)
{
    /* Without O_NONBLOCK, opening a FIFO waits for its writer. */
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
    if (fd < 0) {
        return text_file_fail(path, errno, error, error_size);
    }
    int rc = text_file_read_fd(fd, path, max_bytes, out, error, error_size);
    close(fd);
    return rc;
}

/* Returns the size of the blank character at the start or the end of `text`; 0 if there is none. */
static size_t blank_size(struct bytes text, bool is_at_end)
{
    static const char *const blanks[] = {
        " ", "\t", "\r", "\n", "\u00a0", "\u200b", "\u202f", "\u3000", "\ufeff",
    };
    for (size_t i = 0; i < sizeof(blanks) / sizeof(blanks[0]); i++) {
        size_t size = strlen(blanks[i]);
        if (size <= text.size &&
            memcmp((const char *)text.data + (is_at_end ? text.size - size : 0), blanks[i], size) ==
                0) {
            return size;
        }
    }
    return 0;
}

struct bytes text_trim(struct bytes text)
{
    for (size_t size = blank_size(text, false); size > 0; size = blank_size(text, false)) {
        text = (struct bytes){(const char *)text.data + size, text.size - size};
    }
    for (size_t size = blank_size(text, true); size > 0; size = blank_size(text, true)) {
        text.size -= size;
    }
    return text;
}

static bool is_of_word(unsigned char byte)
{
    return byte >= 0x80 || isalnum(byte);
}

static bool contains(struct bytes text, const char *character, bool is_allowed_in_words)
{
    const unsigned char *begin = text.data;
    const unsigned char *end = begin + text.size;
    size_t size = strlen(character);
    for (const unsigned char *at = begin;
         (at = memmem(at, (size_t)(end - at), character, size)) != NULL; at += size) {
        bool is_between_words =
            at > begin && at + size < end && is_of_word(at[-1]) && is_of_word(at[size]);
        if (!is_allowed_in_words || !is_between_words) {
            return true;
        }
    }
    return false;
}

static const char *find_lookalike(struct bytes text, bool is_allowed_in_words)
{
    static const struct {
        const char *character;
        const char *description;
    } lookalikes[] = {
        {"\u00a0", "a no-break space (U+00A0)"},      {"\u202f", "a no-break space (U+202F)"},
        {"\u3000", "an ideographic space (U+3000)"},  {"\u200b", "a zero-width space (U+200B)"},
        {"\u201c", "a curly (smart) quote (U+201C)"}, {"\u201d", "a curly (smart) quote (U+201D)"},
        {"\u201e", "a curly (smart) quote (U+201E)"}, {"\u2018", "a curly (smart) quote (U+2018)"},
    };
    /* U+2019 is absent: alone it is an apostrophe, which names and paths may contain. */
    for (size_t i = 0; text.size > 0 && i < sizeof(lookalikes) / sizeof(lookalikes[0]); i++) {
        if (contains(text, lookalikes[i].character, is_allowed_in_words)) {
            return lookalikes[i].description;
        }
    }
    return NULL;
}

const char *text_find_lookalike(struct bytes text)
{
    return find_lookalike(text, false);
}

const char *text_find_stray_lookalike(struct bytes text)
{
    return find_lookalike(text, true);
}
