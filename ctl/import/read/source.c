/* Opens an export, and has the reader of its format read it. */
#include "import/read/source_internal.h"

#include "base/errors.h"
#include "base/memory.h"

#include <stdlib.h>
#include <string.h>

static const struct reader_format *const formats[] = {&slack_format, &mattermost_format, NULL};

/* Says what the archive holds in place of an export of this format. */
static int explain(struct export_archive *archive, const struct reader_format *format,
                   struct buf *name, struct export_error *error)
{
    static const char *const zips[] = {"*.zip", NULL};
    for (const struct reader_format *const *other = formats; *other != NULL; other++) {
        if (*other != format && export_find_root(archive, (*other)->markers, name, error) == 0) {
            return export_fail(error, ERR_INVALID,
                               "it looks like a %s export, not a %s export; use `import %s`",
                               (*other)->title, format->title, (*other)->name);
        }
    }
    if (export_summary(archive)->is_single_file) {
        return export_fail(error, ERR_INVALID,
                           "it is not a zip or a folder; name the whole %s export", format->title);
    }
    if (export_find_root(archive, zips, name, error) == 0) {
        return export_fail(error, ERR_INVALID,
                           "it is not a %s export, but holds the zip %s; import that one",
                           format->title, buf_text(name));
    }
    return export_fail(error, ERR_INVALID, "it is not a %s export: it has no %s", format->title,
                       format->markers[0]);
}

static int find_marker(struct export_archive *archive, const struct reader_format *format,
                       struct buf *name, struct export_error *error)
{
    static const char *const any[] = {"*", NULL};
    int rc = ERR_NOT_FOUND;
    if (!export_summary(archive)->is_single_file) {
        rc = export_find_root(archive, format->markers, name, error);
    } else if (format->may_be_single_file) {
        rc = export_find_root(archive, any, name, error);
    }
    return rc == ERR_NOT_FOUND ? explain(archive, format, name, error) : rc;
}

static void begin_reading(struct source *source)
{
    source->person_keys = json_object();
    source->conversation_keys = json_object();
    source->direct_members = json_object();
    reader_check_memory(source, source->person_keys != NULL && source->conversation_keys != NULL &&
                                    source->direct_members != NULL);
}

static int end_reading(struct source *source, struct export_error *error)
{
    if (source->failure == 0) {
        spool_sort(source);
    }
    reader_conclude(source);
    int rc = source->contents.archive != NULL ? export_check(source->contents.archive, error) : 0;
    if (rc == 0 && source->failure != 0) {
        rc = source->failure;
        *error = source->error;
    }
    return rc;
}

static int read_export(struct source *source, const struct reader_format *format,
                       struct export_error *error)
{
    struct export_archive *archive = source->contents.archive;
    const struct export_summary *summary = export_summary(archive);
    SCOPED(buf) marker = {};
    const int rc = find_marker(archive, format, &marker, error);
    if (rc != 0) {
        return rc;
    }
    begin_reading(source);
    reader_check_memory(source, !buf_failed(&marker));
    for (uint64_t i = 0; i < summary->ignored_count; i++) {
        reader_skip(source,
                    "symbolic links, and paths that are too long or lead outside the export",
                    summary->first_ignored);
    }
    source->has_ids = format->has_ids;
    format->read(source, buf_text(&marker), source->options.team);
    return end_reading(source, error);
}

int source_open(const struct source_options *options, struct source **out,
                struct export_error *error)
{
    const struct reader_format *const *format = formats;
    while (*format != NULL && strcmp((*format)->name, options->format) != 0) {
        format++;
    }
    if (*format == NULL) {
        return export_fail(error, ERR_INVALID, "the format %s is unknown", options->format);
    }
    if (options->team != NULL && !(*format)->has_teams) {
        return export_fail(error, ERR_INVALID, "a %s export has no teams; leave -team out",
                           (*format)->title);
    }
    struct source *source = NEW(struct source);
    source->options = *options;
    int rc = export_open(options->path, &source->contents.archive, error);
    rc = rc != 0 ? rc : spool_init(&source->spool, error);
    rc = rc != 0 ? rc : read_export(source, *format, error);
    if (rc != 0) {
        source_close(source);
        return rc;
    }
    *out = source;
    return 0;
}

int reader_open(void (*read)(struct source *source, void *context), void *context,
                struct source **out, struct export_error *error)
{
    struct source *source = NEW(struct source);
    int rc = spool_init(&source->spool, error);
    if (rc == 0) {
        begin_reading(source);
        read(source, context);
        rc = end_reading(source, error);
    }
    if (rc != 0) {
        source_close(source);
        return rc;
    }
    *out = source;
    return 0;
}

void source_close(struct source *source)
{
    if (source != NULL) {
        spool_finish(&source->spool);
        reader_finish(source);
        export_close(source->contents.archive);
        free(source);
    }
}

const struct source_contents *source_contents(const struct source *source)
{
    return &source->contents;
}
