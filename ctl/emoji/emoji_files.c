/* Adds each image of a folder as an emoji, named after its file. */
#include "emoji/emoji_files.h"

#include "base/text_file.h"
#include "chat/emoji/emoji.h"
#include "cli/complain.h"
#include "cli/output.h"
#include "emoji/emoji_calls.h"
#include "json/json.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>
#include <sys/stat.h>

#define DEPTH_MAX 8

struct folder_import {
    struct cluster *cluster;
    size_t added;
    size_t unchanged;
    size_t skipped;
    struct buf skips; /* JSON objects, with commas between them */
};

int emoji_read_file(const char *path, struct buf *out)
{
    FILE *file = fopen(path, "rbe");
    if (file == NULL) {
        return errno;
    }
    char chunk[16 << 10];
    size_t size = sizeof(chunk);
    while (size == sizeof(chunk) && out->size <= EMOJI_IMAGE_BYTES_MAX && !buf_failed(out)) {
        size = fread(chunk, 1, sizeof(chunk), file);
        buf_append(out, chunk, size);
    }
    const int error = ferror(file) != 0 ? errno : 0;
    (void)fclose(file);
    return buf_failed(out) ? ENOMEM : error;
}

static bool is_any(const char *text, const char *const *list)
{
    while (*list != NULL && strcasecmp(text, *list) != 0) {
        list++;
    }
    return *list != NULL;
}

/* Leaves out what file managers and archivers put beside the images. */
static int is_wanted(const struct dirent *entry)
{
    static const char *const ignored[] = {"__MACOSX", "Thumbs.db", "desktop.ini", "Icon\r", NULL};
    return entry->d_name[0] != '.' && !is_any(entry->d_name, ignored) &&
           strstr(entry->d_name, "Zone.Identifier") == NULL;
}

/* "Party Parrot (2).GIF" gives party_parrot_2. Windows hides extensions, so there may be two. */
static void name_after(const char *file, char out[NAME_MAX + 1])
{
    static const char *const extensions[] = {".png",  ".apng", ".gif",  ".jpg",
                                             ".jpeg", ".jfif", ".webp", NULL};
    char stem[NAME_MAX + 1];
    (void)snprintf(stem, sizeof(stem), "%s", file);
    for (char *dot = strrchr(stem, '.'); dot != NULL && is_any(dot, extensions);
         dot = strrchr(stem, '.')) {
        *dot = '\0';
    }
    const struct bytes trimmed = text_trim(bytes_of_text(stem));
    size_t size = 0;
    for (size_t i = 0; i < trimmed.size; i++) {
        const uint8_t sign = ((const uint8_t *)trimmed.data)[i];
        if (strchr(":()'", sign) == NULL) {
            out[size++] = (char)(sign == ' ' || sign == '.' ? '_' : tolower(sign));
        }
    }
    out[size] = '\0';
}

static void skip(struct folder_import *run, const char *path, const char *reason)
{
    complain("%s: skipped: %s", path, reason);
    buf_append_text(&run->skips, run->skipped++ > 0 ? ",{\"file\":" : "{\"file\":");
    json_append_string(&run->skips, bytes_of_text(path));
    buf_append_text(&run->skips, ",\"reason\":");
    json_append_string(&run->skips, bytes_of_text(reason));
    buf_append_byte(&run->skips, '}');
}

static int import_file(struct folder_import *run, const char *path)
{
    char name[NAME_MAX + 1];
    name_after(strrchr(path, '/') + 1, name);
    SCOPED(buf) image = {};
    struct emoji_outcome outcome = {0};
    const int error = emoji_read_file(path, &image);
    const struct emoji_item item = {.name = name, .image = buf_bytes(&image)};
    const int code = error == 0 ? emoji_ensure(run->cluster, &item, &outcome) : 0;
    if (error != 0 || outcome.problem[0] != '\0') {
        skip(run, path, error != 0 ? strerror(error) : outcome.problem);
    } else if (outcome.is_new) {
        run->added++;
    } else {
        run->unchanged++;
    }
    return code;
}

static int import_folder(struct folder_import *run, const char *folder, unsigned depth);

static int import_entry(struct folder_import *run, const char *folder, const char *name,
                        unsigned depth)
{
    char path[PATH_MAX + NAME_MAX + 2];
    struct stat status;
    (void)snprintf(path, sizeof(path), "%s/%s", folder, name);
    if (stat(path, &status) != 0) {
        skip(run, path, strerror(errno));
    } else if (S_ISREG(status.st_mode)) {
        return import_file(run, path);
    } else if (lstat(path, &status) == 0 && S_ISDIR(status.st_mode) && depth < DEPTH_MAX) {
        return import_folder(run, path, depth + 1);
    } else {
        skip(run, path, "it is a special file, a link to a folder, or more than 8 folders deep");
    }
    return 0;
}

static int import_folder(struct folder_import *run, const char *folder, unsigned depth)
{
    struct dirent **entries;
    const int count = scandir(folder, &entries, is_wanted, alphasort);
    if (count < 0) {
        skip(run, folder,
             errno == ENOTDIR ? "it is no folder; unpack an archive first, or use emoji add"
                              : strerror(errno));
        return 0;
    }
    int code = 0;
    for (int i = 0; i < count; i++) {
        code = code != 0 ? code : import_entry(run, folder, entries[i]->d_name, depth);
        free(entries[i]);
    }
    free((void *)entries);
    return code;
}

int emoji_import_folder(struct cluster *cluster, const struct arguments *arguments)
{
    struct folder_import run = {.cluster = cluster};
    char folder[PATH_MAX];
    int code = arguments_expand_path(arguments->operands[1], folder);
    code = code != 0 ? code : import_folder(&run, folder, 0);
    if (code == 0 && arguments->is_json) {
        printf("{\"added\":%zu,\"unchanged\":%zu,\"skipped\":[", run.added, run.unchanged);
        output_json_text(buf_text(&run.skips));
        puts("]}");
    } else if (code == 0) {
        printf("%zu added, %zu unchanged, %zu skipped\n", run.added, run.unchanged, run.skipped);
    }
    buf_finish(&run.skips);
    if (code == 0 && run.added + run.unchanged == 0) {
        complain("%s: no image was imported", folder);
        return EXIT_REFUSED;
    }
    return code;
}
