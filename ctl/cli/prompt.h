/* Asks for a user id and for passwords. No password is ever taken from an argument.
 *
 * Each function returns 0, or an exit code after a line on stderr. Finish the buffers in every
 * case. */
#ifndef RAFTOGRAM_CTL_PROMPT_H
#define RAFTOGRAM_CTL_PROMPT_H

#include "base/buf.h"
#include "cli/arguments.h"

#include <stddef.h>

struct password {
    const char *label; /* "Password" */
    bool is_new;       /* a terminal asks twice */
    struct buf text;
};

static inline void password_finish(struct password *password)
{
    buf_finish(&password->text);
}

bool prompt_has_terminal(void);
/* Reads one line from the terminal, with echo. */
[[nodiscard]] int prompt_line(const char *label, struct buf *out);

bool prompt_has_yes(const struct arguments *arguments);
/* Whether to ask a question that may be left out. A script that passes -yes, redirects its input or
 * its errors, or reads JSON is never asked. */
bool prompt_is_attended(const struct arguments *arguments);
/* Asks whether to go on. `refusal` is the error message for any reply but yes. */
[[nodiscard]] int prompt_confirm(const char *refusal);
/* The same unless -yes is given, and a usage error without a terminal. Use this for whatever
 * destroys data for good. */
[[nodiscard]] int prompt_require_yes(const struct arguments *arguments, const char *refusal);

/* Reads passwords from `path`, one a line. If it is NULL or "-", reads them from stdin, where a
 * terminal prompts for each without echo. */
[[nodiscard]] int prompt_passwords(const char *path, struct password *passwords, size_t count);

/* Reads a pipe, or a file that others cannot read. `flag` begins the error message. */
[[nodiscard]] int prompt_read_secret(const char *flag, const char *path, struct buf *out);

#endif
