/* Begins again with an empty data_dir: this node was restored from a backup, but its cluster lives
 * and will fill it. Nothing was served, so that nothing has to end in order. */
#include "base/clock.h"
#include "base/errors.h"
#include "base/log.h"
#include "daemon/daemon_internal.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define WORDS_MAX 64
#define WORDS_BYTES_MAX 65536

/* The words of this process's command line, from /proc. False: they cannot be read. */
static bool read_words(char *text, char **words)
{
    int fd = open("/proc/self/cmdline", O_RDONLY | O_CLOEXEC);
    ssize_t size = fd >= 0 ? read(fd, text, WORDS_BYTES_MAX - 1) : -1;
    if (fd >= 0) {
        close(fd);
    }
    if (size <= 0) {
        return false;
    }
    text[size] = '\0';
    size_t count = 0;
    for (char *word = text; word < text + size; word += strlen(word) + 1) {
        if (count == WORDS_MAX) {
            return false;
        }
        words[count++] = word;
    }
    words[count] = NULL;
    return true;
}

/* No descriptor but the standard ones outlives the call of the program. */
static void close_at_exec(void)
{
    DIR *dir = opendir("/proc/self/fd");
    struct dirent *entry;
    while (dir != NULL && (entry = readdir(dir)) != NULL) {
        int fd = atoi(entry->d_name);
        if (fd > STDERR_FILENO) {
            (void)fcntl(fd, F_SETFD, FD_CLOEXEC);
        }
    }
    if (dir != NULL) {
        closedir(dir);
    }
}

void daemon_begin_again(struct daemon *daemon)
{
    static char text[WORDS_BYTES_MAX];
    static char *words[WORDS_MAX + 1];
    int rc = data_dir_set_aside(&daemon->boot.dir, clock_wall_ms(clock_system()), false, false);
    if (rc != 0) {
        log_error("daemon", "what was restored cannot be set aside",
                  LOG_STR("reason", error_text(rc)));
        return;
    }
    log_warn("daemon", "what was restored is set aside: starting again as an empty node",
             LOG_STR("event", "restore_set_aside"));
    (void)log_flush(LOG_LAST_WORDS_MS);
    if (read_words(text, words)) {
        close_at_exec();
        (void)execv("/proc/self/exe", words);
    }
}
