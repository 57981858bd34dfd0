/* Explains an export whose text is not UTF-8. */
#include "import/invalid_text.h"

#include "base/ascii.h"
#include "base/text.h"
#include "cli/complain.h"

#include <inttypes.h>
#include <stdio.h>

/* It leaves out attachments, files with NUL, which are UTF-16, and those that are UTF-8. */
#define CONVERT_FOLDER                                                                   \
    "  find . -name '*.json' ! -path '*/__uploads/*' ! -path '*/attachments/*' |\n"      \
    "  while IFS= read -r f; do\n"                                                       \
    "    LC_ALL=C grep -qI . \"$f\" || continue\n"                                       \
    "    iconv -f UTF-8 -t UTF-8 \"$f\" >/dev/null 2>&1 && continue\n"                   \
    "    iconv -f WINDOWS-1252 -t UTF-8 \"$f\" >\"$f.new\" && mv -b \"$f.new\" \"$f\"\n" \
    "  done\n"
#define CONVERT_FILE \
    "  f='%s'\n"     \
    "  iconv -f WINDOWS-1252 -t UTF-8 \"./$f\" >\"./$f.new\" && mv -b \"./$f.new\" \"./$f\"\n"

/* The name comes from the export, and is pasted into a shell. */
static const char *quotable(const char *name)
{
    for (struct bytes rest = bytes_of_text(name); rest.size > 0;) {
        const struct bytes character = {rest.data, bytes_utf8_character(rest)};
        const uint32_t point = character.size > 0 ? text_code_point(character) : 0;
        if (point == '\'' || point == '\\' || text_is_control(point)) {
            return "FILE";
        }
        rest = ascii_skip(rest, character.size);
    }
    return name;
}

static void list_files(const struct source_contents *contents)
{
    const size_t count = contents->invalid_file_count;
    for (size_t i = 0; i < count && i < SOURCE_INVALID_FILES_MAX; i++) {
        const struct source_invalid_file *file = &contents->invalid_files[i];
        char more[64] = "";
        if (file->record_count > 1) {
            (void)snprintf(more, sizeof(more), " (%" PRIu64 " records)", file->record_count);
        }
        complain("  %s%s, %s", file->path, more, file->place);
    }
    if (count > SOURCE_INVALID_FILES_MAX) {
        complain("  and %zu more", count - SOURCE_INVALID_FILES_MAX);
    }
}

/* Returns a file that a conversion from a code page would garble, or NULL. */
static const char *find_unicode(const struct source_contents *contents)
{
    for (size_t i = 0; i < contents->invalid_file_count && i < SOURCE_INVALID_FILES_MAX; i++) {
        if (contents->invalid_files[i].has_unicode) {
            return contents->invalid_files[i].path;
        }
    }
    return NULL;
}

void invalid_text_explain(const struct importer *importer, const char *export_path)
{
    const struct source_contents *contents = source_contents(importer->source);
    const size_t count = contents->invalid_file_count;
    complain("%s: %zu file%s bytes that are not UTF-8:", export_path, count,
             count == 1 ? " has" : "s have");
    list_files(contents);
    const char *unicode = find_unicode(contents);
    if (unicode != NULL) {
        complain("the rest of %s is valid Unicode, which converting the whole file would garble: "
                 "correct "
                 "those records, or convert only them with iconv",
                 unicode);
        return;
    }
    (void)fputs(
        "If the text is in another encoding, convert it; the originals stay as FILE~.\n"
        "Unpack the export if it is a zip, run\n"
        "this in its folder with that encoding in place of WINDOWS-1252, and import the result:\n",
        stderr);
    if (strcmp(importer->format, "slack") == 0) {
        (void)fputs(CONVERT_FOLDER, stderr);
    } else {
        (void)fprintf(stderr, CONVERT_FILE, quotable(contents->invalid_files[0].path));
    }
}
