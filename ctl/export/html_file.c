/* A page's policy does not apply to a file that it links to. A browser or the system decides what
 * that is by its extension, or else by its first bytes. So whatever could run gets ".txt" added. */
#include "export/html_file.h"

#include "base/hex.h"
#include "base/percent.h"
#include "base/progress.h"
#include "export/files.h"
#include "export/names.h"
#include "export/sums.h"

#include <fcntl.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#define SNIFFED_BYTES 2048      /* browsers read at most 1445 */
#define PARTIAL_NAME ".partial" /* no safe name begins with a dot */

/* Lists have a space on both sides of each extension. */
static const char active_extensions[] =
    " htm html shtm shtml ehtml xht xhtm xhtml mht mhtml eml webarchive svg svgz xml xsl xslt xbl"
    " xul rdf rss atom hta chm js jse mjs vbs vbe wsf wsh bat cmd com exe scr pif cpl msc msi reg"
    " ps1 lnk url scf jar jnlp command terminal webloc inetloc fileloc desktop ";
static const char image_extensions[] = " png jpg jpeg gif webp ";
static const char audio_extensions[] = " m4a mp3 aac oga ogg opus weba wav flac ";

static bool has_extension(const char *name, const char *list)
{
    const char *dot = strrchr(name, '.');
    char word[EXPORT_NAME_BYTES_MAX + 3];
    (void)snprintf(word, sizeof(word), " %s ", dot != NULL ? dot + 1 : "");
    return strcasestr(list, word) != NULL;
}

/* Skips white space, byte order marks, and the zeros of UTF-16. */
static bool may_be_markup(int fd)
{
    static const char skipped[] = " \t\n\r\f\xef\xbb\xbf\xfe\xff";
    uint8_t start[SNIFFED_BYTES];
    const ssize_t size = pread(fd, start, sizeof(start), 0);
    ssize_t at = 0;
    while (at < size && memchr(skipped, start[at], sizeof(skipped)) != NULL) {
        at++;
    }
    const bool is_blank = at == (ssize_t)sizeof(start); /* XML may begin after any amount */
    return size < 0 || is_blank || (at < size && start[at] == '<');
}

/* Writes the file into `folder`, and appends its name there to `name`. */
static void copy(struct html_page *page, const struct message_file *file, int folder,
                 struct buf *name)
{
    const int fd =
        openat(folder, PARTIAL_NAME, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR);
    FILE *out = fd >= 0 ? fdopen(fd, "wb") : NULL;
    if (out == NULL) {
        (void)html_page_check(page, false);
        if (fd >= 0) {
            (void)close(fd);
        }
        return;
    }
    export_files_copy(page->source, file, out);
    (void)html_page_check(page, ferror(out) == 0 && fflush(out) == 0);
    export_name_append(file->name, name);
    if (has_extension(buf_text(name), active_extensions) ||
        (!has_extension(buf_text(name), " txt ") && may_be_markup(fd))) {
        buf_append_text(name, ".txt");
    }
    if (html_page_check(page, fclose(out) == 0) &&
        export_source_has_memory(page->source, !buf_failed(name))) {
        (void)html_page_check(page, renameat(folder, PARTIAL_NAME, folder, buf_text(name)) == 0);
    }
}

static void append_address(struct html_page *page, const char *folder, struct buf *name)
{
    buf_printf(&page->text, "\"../../%s/", folder);
    percent_append(&page->text, buf_bytes(name));
    buf_append_byte(&page->text, '"');
}

static void add_present(struct html_page *page, const struct message_file *file, const char *label)
{
    char path[sizeof(HTML_FILES_FOLDER "/") + 2 * (size_t)FILE_ID_BYTES] = HTML_FILES_FOLDER "/";
    (void)hex_write(file->id, FILE_ID_BYTES, path + strlen(path));
    const int root = page->target->fd;
    const int folder = mkdirat(root, path, S_IRWXU) == 0
                           ? openat(root, path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
                           : -1;
    if (folder < 0) {
        (void)html_page_check(page, false);
        return;
    }
    SCOPED(buf) name = {};
    copy(page, file, folder, &name);
    (void)close(folder);
    char whole_path[PATH_MAX];
    (void)snprintf(whole_path, sizeof(whole_path), "%s/%s", path, buf_text(&name));
    export_sums_list(page->source, whole_path, file->sha256);
    if (file->duration_ms != 0 || has_extension(buf_text(&name), audio_extensions)) {
        buf_append_text(&page->text, "<audio controls preload=\"none\" src=");
        append_address(page, path, &name);
        buf_append_text(&page->text, "></audio>");
    }
    buf_append_text(&page->text, "<a href=");
    append_address(page, path, &name);
    buf_append_byte(&page->text, '>');
    if (has_extension(buf_text(&name), image_extensions)) {
        buf_append_text(&page->text, "<img alt=\"\" loading=\"lazy\" src=");
        append_address(page, path, &name);
        buf_append_byte(&page->text, '>');
    }
    html_page_name(page, label);
    buf_append_text(&page->text, "</a>");
}

void html_file_add(struct html_page *page, const struct message_file *file)
{
    const enum export_file_state state = export_files_take(page->source, file);
    char label[FILE_TEXT_BYTES_MAX + 1];
    char size[PROGRESS_SIZE_BYTES];
    (void)snprintf(label, sizeof(label), "%.*s", (int)file->name.size,
                   (const char *)file->name.data);
    progress_size(file->size_bytes, size);
    buf_append_text(&page->text, "<p class=\"file\">");
    if (state == EXPORT_FILE_PRESENT) {
        add_present(page, file, label);
    } else {
        html_page_name(page, label);
        buf_append_text(&page->text, state == EXPORT_FILE_DELETED
                                         ? " <strong>This file was deleted.</strong>"
                                         : " <strong>This file is missing here.</strong>");
    }
    if (file->duration_ms == 0) {
        buf_printf(&page->text, " <small>(file, %s)</small></p>", size);
        return;
    }
    const unsigned seconds = (unsigned)((file->duration_ms + UINT64_C(500)) / 1000);
    buf_printf(&page->text, " <small>(recording, %u:%02u, %s)</small></p>", seconds / 60,
               seconds % 60, size);
}
