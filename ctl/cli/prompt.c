/* Reads secrets from a terminal, a pipe or a file. */
#include "cli/prompt.h"

#include "auth/secret_file.h"
#include "base/text_file.h"
#include "cli/complain.h"
#include "cli/plural.h"

#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <termios.h>
#include <unistd.h>

#define SECRET_FILE_BYTES_MAX 16384
#define LINE_BYTES_MAX 4096 /* the most that a terminal's line holds */
#define PASSWORD_BYTES_MIN 8
#define PASSWORD_BYTES_MAX 1024
#define ERROR_BYTES (2 * PATH_MAX + 512)

/* ---- a terminal ---- */

static const int signals[] = {SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGTSTP};
#define SIGNALS_COUNT (sizeof(signals) / sizeof(signals[0]))

static struct termios saved_terminal;

/* The handler is reset on entry, so the signal then ends the process. */
static void restore_and_end(int number)
{
    (void)tcsetattr(STDIN_FILENO, TCSAFLUSH, &saved_terminal);
    (void)raise(number);
}

bool prompt_has_terminal(void)
{
    return isatty(STDIN_FILENO) == 1;
}

int prompt_line(const char *label, struct buf *out)
{
    fprintf(stderr, "%s: ", label);
    buf_init(out, LINE_BYTES_MAX);
    for (;;) {
        char byte;
        ssize_t got = read(STDIN_FILENO, &byte, 1);
        if (got < 0 && errno == EINTR) {
            continue;
        }
        if (got <= 0 || buf_failed(out)) {
            fputc('\n', stderr);
            complain("the input ended before the end of the line");
            return EXIT_USAGE;
        }
        if (byte == '\n') {
            return 0;
        }
        buf_append_byte(out, (uint8_t)byte);
    }
}

bool prompt_has_yes(const struct arguments *arguments)
{
    return (arguments->options & OPTION(YES)) != 0;
}

bool prompt_is_attended(const struct arguments *arguments)
{
    return !prompt_has_yes(arguments) && !arguments->is_json && prompt_has_terminal() &&
           isatty(STDERR_FILENO) == 1;
}

int prompt_confirm(const char *refusal)
{
    SCOPED(buf) reply = {};
    /* After stop_catch(), a signal would only be recorded, and the read would go on. */
    const struct sigaction ending = {.sa_handler = SIG_DFL};
    struct sigaction on_interrupt, on_terminate;
    sigaction(SIGINT, &ending, &on_interrupt);
    sigaction(SIGTERM, &ending, &on_terminate);
    int code = prompt_line("Go on? (yes/no)", &reply);
    sigaction(SIGINT, &on_interrupt, NULL);
    sigaction(SIGTERM, &on_terminate, NULL);
    if (code == 0 && strcasecmp(buf_text(&reply), "yes") != 0 &&
        strcasecmp(buf_text(&reply), "y") != 0) {
        complain("%s", refusal);
        code = EXIT_REFUSED;
    }
    return code;
}

int prompt_require_yes(const struct arguments *arguments, const char *refusal)
{
    if (prompt_has_yes(arguments)) {
        return 0;
    }
    if (!prompt_has_terminal() || isatty(STDERR_FILENO) != 1) {
        complain("%s: without a terminal, %s %s needs -yes", refusal, arguments->verb->name,
                 arguments->operands[0]);
        return EXIT_USAGE;
    }
    return prompt_confirm(refusal);
}

static int check_password(const struct password *password)
{
    struct bytes text = buf_bytes(&password->text);
    if (text.size == 0) {
        complain("the password is empty");
    } else if (!bytes_is_utf8(text) || memchr(text.data, 0, text.size) != NULL) {
        complain("the password is not UTF-8 text; change the encoding of the terminal or file");
    } else if (text.size > PASSWORD_BYTES_MAX ||
               (password->is_new && text.size < PASSWORD_BYTES_MIN)) {
        complain("a password has %d characters to %d bytes", PASSWORD_BYTES_MIN,
                 PASSWORD_BYTES_MAX);
    } else {
        return 0;
    }
    return EXIT_USAGE;
}

static int ask(struct password *password)
{
    int code = prompt_line(password->label, &password->text);
    if (code == 0) {
        code = check_password(password);
    }
    if (code != 0 || !password->is_new) {
        return code;
    }
    SCOPED(buf) again = {};
    code = prompt_line("Repeat it", &again);
    if (code == 0 && !bytes_equal(buf_bytes(&again), buf_bytes(&password->text))) {
        complain("the two passwords differ; nothing was changed");
        code = EXIT_USAGE;
    }
    return code;
}

static int ask_without_echo(struct password *passwords, size_t count)
{
    if (tcgetattr(STDIN_FILENO, &saved_terminal) != 0) {
        complain("cannot use the terminal: %s; use -password-file", strerror(errno));
        return EXIT_REFUSED;
    }
    struct sigaction saved[SIGNALS_COUNT];
    for (size_t i = 0; i < SIGNALS_COUNT; i++) {
        /* After Ctrl-Z the shell would turn the echo on again. */
        const struct sigaction action = {.sa_handler =
                                             signals[i] == SIGTSTP ? SIG_IGN : restore_and_end,
                                         .sa_flags = (int)SA_RESETHAND};
        sigaction(signals[i], &action, &saved[i]);
    }
    struct termios silent = saved_terminal;
    silent.c_lflag = (silent.c_lflag & ~(tcflag_t)ECHO) | ECHONL;
    int code = 0;
    if (tcsetattr(STDIN_FILENO, TCSANOW, &silent) != 0) {
        complain("cannot turn off the echo: %s; use -password-file", strerror(errno));
        code = EXIT_REFUSED;
    }
    for (size_t i = 0; i < count && code == 0; i++) {
        code = ask(&passwords[i]);
    }
    /* After an error, a password that was typed ahead must not reach the shell. */
    (void)tcsetattr(STDIN_FILENO, code == 0 ? TCSANOW : TCSAFLUSH, &saved_terminal);
    for (size_t i = 0; i < SIGNALS_COUNT; i++) {
        sigaction(signals[i], &saved[i], NULL);
    }
    return code;
}

/* ---- a file or a pipe ---- */

int prompt_read_secret(const char *flag, const char *path, struct buf *out)
{
    char error[ERROR_BYTES];
    struct stat status;
    int rc;
    if (strcmp(path, "-") == 0) {
        rc = text_file_read_fd(STDIN_FILENO, "stdin", SECRET_FILE_BYTES_MAX, out, error,
                               sizeof(error));
    } else if (stat(path, &status) == 0 && S_ISFIFO(status.st_mode)) {
        rc = text_file_read(path, SECRET_FILE_BYTES_MAX, out, error, sizeof(error));
    } else {
        rc = secret_file_read(path, SECRET_FILE_BYTES_MAX, out, error, sizeof(error));
    }
    if (rc != 0) {
        complain("%s: %s", flag, error);
    }
    return rc == 0 ? 0 : EXIT_USAGE;
}

/* Spaces are part of a password. Only line ends and empty lines are not. */
static int split_lines(const char *name, const char *text, struct password *passwords, size_t count)
{
    size_t found = 0;
    for (text += strspn(text, "\n"); *text != '\0'; text += strspn(text, "\n")) {
        size_t size = strcspn(text, "\n");
        if (found < count) {
            buf_append(&passwords[found].text, text, size);
        }
        found++;
        text += size;
    }
    if (found != count) {
        complain("%s has %zu line%s of text; it must have %s", name, found, plural(found),
                 count == 1 ? "the password alone, on one line"
                            : "the current password on one line, and the new one on the next");
        return EXIT_USAGE;
    }
    int code = 0;
    for (size_t i = 0; i < count && code == 0; i++) {
        code = check_password(&passwords[i]);
    }
    return code;
}

int prompt_passwords(const char *path, struct password *passwords, size_t count)
{
    bool is_stdin = path == NULL || strcmp(path, "-") == 0;
    if (is_stdin && prompt_has_terminal()) {
        return ask_without_echo(passwords, count);
    }
    SCOPED(buf) text = {};
    int code = prompt_read_secret(is_stdin ? "the password" : "-password-file",
                                  is_stdin ? "-" : path, &text);
    if (code == 0) {
        code = split_lines(is_stdin ? "stdin" : path, buf_text(&text), passwords, count);
    }
    return code;
}
