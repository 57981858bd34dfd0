/* Finds installed files by the path of the program, so that an installation may be moved. */
#include "config/examples.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

static void cut_last_name(char *path)
{
    char *slash = strrchr(path, '/');
    if (slash != NULL) {
        *slash = '\0';
    }
}

bool config_find_installed(const char *name, char out[PATH_MAX])
{
    char prefix[PATH_MAX] = "";
    if (readlink("/proc/self/exe", prefix, sizeof(prefix) - 1) <= 0) {
        return false;
    }
    cut_last_name(prefix);
    cut_last_name(prefix); /* bin, or libexec in the portable archive */
    return snprintf(out, PATH_MAX, "%s/%s", prefix, name) < PATH_MAX && access(out, R_OK) == 0;
}

void config_find_examples(char out[PATH_MAX])
{
    if (!config_find_installed("share/doc/raftogram/examples", out)) {
        (void)snprintf(out, PATH_MAX, "conf");
    }
}
