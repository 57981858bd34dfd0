/* Expands a leading `~` in paths. */
#include "base/home.h"

#include "base/text_file.h"

#include <limits.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { ACCOUNT_BYTES_MAX = 4096 };

struct account {
    struct passwd entry;
    char strings[ACCOUNT_BYTES_MAX];
};

/* Returns the home directory of `user`, or of this process if `user` is empty; NULL if unknown. */
static const char *find_home(const char *user, struct account *account)
{
    const char *home = getenv("HOME");
    if (*user == '\0' && home != NULL && *home != '\0') {
        return home;
    }
    struct passwd *found = NULL;
    if (*user == '\0') {
        getpwuid_r(geteuid(), &account->entry, account->strings, ACCOUNT_BYTES_MAX, &found);
    } else {
        getpwnam_r(user, &account->entry, account->strings, ACCOUNT_BYTES_MAX, &found);
    }
    return found != NULL && *found->pw_dir != '\0' ? found->pw_dir : NULL;
}

const char *home_expand(const char *path, char *out, size_t out_size)
{
    struct account account;
    const char *home = "";
    const struct bytes trimmed = text_trim(bytes_of_text(path));
    /* The path may be on a disk that hangs, so it is looked up only if that decides anything. */
    const bool is_literal =
        (*path != '~' && trimmed.size == strlen(path)) || access(path, F_OK) == 0;
    struct bytes rest = is_literal ? bytes_of_text(path) : trimmed;
    const char *start = rest.data;
    if (!is_literal && rest.size > 0 && *start == '~') {
        const char *slash = memchr(start, '/', rest.size);
        size_t taken = slash != NULL ? (size_t)(slash - start) : rest.size;
        char user[LOGIN_NAME_MAX];
        snprintf(user, sizeof(user), "%.*s", (int)taken - 1, start + 1);
        home = find_home(user, &account);
        start += taken;
        rest.size -= taken;
    }
    if (home == NULL) {
        return "begins with ~, but that user's home directory is unknown; write the full path";
    }
    int size = snprintf(out, out_size, "%s%.*s", home, (int)rest.size, start);
    return size >= 0 && (size_t)size < out_size ? NULL : "is too long; use a shorter path";
}
