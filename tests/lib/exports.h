/* Writes exports for the readers of ctl/import/, and describes what they deliver. */
#ifndef RAFTOGRAM_TESTS_EXPORTS_H
#define RAFTOGRAM_TESTS_EXPORTS_H

#include "../../ctl/import/source.h"
#include "base/check.h"

#include <fcntl.h>
#include <ftw.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Also creates the file's folders. */
static inline void exports_write(const char *folder, const char *name, struct bytes contents)
{
    char path[PATH_MAX];
    CHECK(snprintf(path, sizeof(path), "%s/%s", folder, name) < (int)sizeof(path));
    for (char *slash = path + strlen(folder); (slash = strchr(slash + 1, '/')) != NULL;) {
        *slash = '\0';
        (void)mkdir(path, 0700);
        *slash = '/';
    }
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC, 0600);
    CHECK(fd >= 0);
    CHECK(contents.size == 0 || write(fd, contents.data, contents.size) == (ssize_t)contents.size);
    close(fd);
}

static inline int exports_remove_one(const char *path, const struct stat *status, int type,
                                     struct FTW *place)
{
    return remove(path);
}

static inline void exports_remove(const char *folder)
{
    CHECK(nftw(folder, exports_remove_one, 8, FTW_DEPTH | FTW_PHYS) == 0);
}

/* Ids differ from names, so that a text shows what was resolved. Guests have none. */
static inline const char *exports_user_id(void *id, const struct source_person *person)
{
    snprintf(id, 64, "%.50s-2", person->is_guest ? "" : person->key);
    return person->is_guest || !bytes_is_utf8(bytes_of_text(id)) ? NULL : id;
}

static inline const char *exports_channel_id(void *id, const struct source_conversation *channel)
{
    snprintf(id, 64, "id%zu", channel->index);
    return id;
}

static inline void exports_describe_message(const struct source_message *message, struct buf *out)
{
    CHECK(message->text.size > 0 || message->file_count > 0);
    CHECK(strlen(message->key) <= SOURCE_KEY_BYTES_MAX);
    CHECK(strlen(message->text.data) == message->text.size);
    buf_printf(out, "  %s%s%s %s: %s", message->key, message->parent_key[0] != '\0' ? " ^" : "",
               message->parent_key, message->author->name, (const char *)message->text.data);
    for (size_t i = 0; i < message->mention_count; i++) {
        buf_printf(out, " (%s)", message->mentions[i]->name);
    }
    for (size_t i = 0; i < message->reaction_count; i++) {
        const struct source_reaction *reaction = &message->reactions[i];
        buf_printf(out, " {%s %s}", reaction->person->name, reaction->emoji);
    }
    for (size_t i = 0; i < message->file_count; i++) {
        const struct source_file *file = &message->files[i];
        buf_printf(out, " [%s %s]", file->name,
                   file->path[0] != '\0'   ? "here"
                   : file->link[0] != '\0' ? file->link
                                           : file->url);
    }
    for (size_t i = 0; i < message->link_count; i++) {
        const struct source_link *link = &message->links[i];
        CHECK(link->offset + link->size <= message->text.size);
        buf_printf(out, " ->%s/%s/%s@%zu+%zu",
                   link->conversation != NULL ? link->conversation->name : "?", link->key,
                   link->parent_key, link->offset, link->size);
    }
    buf_printf(out, "%s%s%s\n", message->is_pinned ? " pinned" : "",
               message->is_edited ? " edited" : "", message->is_broadcast ? " broadcast" : "");
}

static inline void exports_describe_conversation(struct source *source,
                                                 const struct source_conversation *conversation,
                                                 struct buf *out)
{
    static const char *const kinds[] = {"public", "private", "direct"};
    buf_printf(out, "%s %s:", kinds[conversation->kind], conversation->name);
    for (size_t i = 0; i < conversation->member_count; i++) {
        buf_printf(out, " %s", conversation->members[i]->name);
    }
    buf_printf(out, "%s%s%s\n", conversation->is_archived ? " archived" : "",
               conversation->topic[0] != '\0' ? " | " : "", conversation->topic);
    char id[64];
    struct export_error error;
    const struct source_message *message = NULL;
    uint64_t count = 0;
    uint64_t unix_ms = conversation->first_unix_ms;
    source_seek(source, conversation,
                &(struct source_names){exports_user_id, exports_channel_id, id});
    for (; source_next(source, &message, &error) == 0 && message != NULL; count++) {
        CHECK(message->unix_ms > 0);
        CHECK(count > 0 ? message->unix_ms >= unix_ms : message->unix_ms == unix_ms);
        unix_ms = message->unix_ms;
        exports_describe_message(message, out);
    }
    CHECK(count == conversation->message_count);
    CHECK(unix_ms == conversation->last_unix_ms);
}

/* Appends a line for each person, conversation, message and reason for skipping, or else the error.
 * Checks the promises of source.h. */
static inline void exports_describe(const struct source_options *options, struct buf *out)
{
    struct source *source;
    struct export_error error = {{0}};
    if (source_open(options, &source, &error) != 0) {
        CHECK(error.text[0] != '\0');
        buf_printf(out, "error: %s\n", error.text);
        return;
    }
    const struct source_contents *contents = source_contents(source);
    for (size_t i = 0; i < contents->invalid_file_count && i < SOURCE_INVALID_FILES_MAX; i++) {
        const struct source_invalid_file *file = &contents->invalid_files[i];
        buf_printf(out, "invalid %" PRIu64 " in %s, %s\n", file->record_count, file->path,
                   file->place);
    }
    for (size_t i = 0; i < contents->person_count; i++) {
        const struct source_person *person = contents->people[i];
        CHECK(person->name[0] != '\0');
        buf_printf(out, "person %s (%s) <%s>%s%s%s%s\n", person->name, person->display_name,
                   person->email, person->is_bot ? " bot" : "", person->has_left ? " left" : "",
                   person->is_guest           ? " guest"
                   : person->is_of_other_team ? " teamless"
                                              : "",
                   person->is_unlisted ? " unlisted" : "");
    }
    for (size_t i = 0; i < contents->conversation_count; i++) {
        exports_describe_conversation(source, contents->conversations[i], out);
    }
    for (size_t i = 0; i < contents->skip_count; i++) {
        const struct source_skip *skip = &contents->skips[i];
        buf_printf(out, "%s %llu %s: %s\n", skip->is_altered ? "altered" : "skipped",
                   (unsigned long long)skip->count, skip->reason, skip->example);
    }
    CHECK(bytes_is_utf8(buf_bytes(out)));
    source_close(source);
}

/* For fuzzing: form feeds split the input into the files `names`. A zip is read as it is. */
static inline void exports_fuzz(const char *format, const char *const *names, struct bytes input)
{
    char folder[] = "/tmp/import-fuzz-XXXXXX";
    char zip[sizeof(folder) + 8];
    const bool is_zip = bytes_has_prefix(input, bytes_of_text("PK"));
    CHECK(mkdtemp(folder) != NULL);
    snprintf(zip, sizeof(zip), "%s/a.zip", folder);
    if (is_zip) {
        exports_write(folder, "a.zip", input);
    }
    for (; !is_zip && *names != NULL && input.size > 0; names++) {
        const char *data = input.data;
        const char *end = memchr(data, '\f', input.size);
        const size_t size = end != NULL ? (size_t)(end - data) : input.size;
        exports_write(folder, *names, (struct bytes){data, size});
        input = end != NULL ? (struct bytes){end + 1, input.size - size - 1} : (struct bytes){0};
    }
    struct buf description = {0};
    exports_describe(&(struct source_options){.format = format, .path = is_zip ? zip : folder},
                     &description);
    buf_finish(&description);
    exports_remove(folder);
}

#endif
