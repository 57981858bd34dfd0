/* Finds links, and tells the types of files. */
#include "search/filters.h"

#include "search/documents.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

/* The extensions decide for a file that was uploaded without a content type. */
static const struct medium {
    const char *name;
    const char *extensions[12];
} media[] = {
    {"image", {"avif", "bmp", "gif", "heic", "jpeg", "jpg", "png", "svg", "tif", "tiff", "webp"}},
    {"video", {"avi", "m4v", "mkv", "mov", "mp4", "mpeg", "mpg", "ogv", "webm", "wmv"}},
    {"audio", {"aac", "flac", "m4a", "mp3", "oga", "ogg", "opus", "wav", "weba", "wma"}},
};
#define MEDIA_COUNT (sizeof(media) / sizeof(media[0]))

static bool ends_with(struct bytes text, struct bytes end)
{
    return text.size >= end.size &&
           strncasecmp((const char *)text.data + text.size - end.size, end.data, end.size) == 0;
}

static bool is_named(struct bytes text, const char *name)
{
    return text.size == strlen(name) && ends_with(text, bytes_of_text(name));
}

static bool has_extension(struct bytes name, struct bytes extension)
{
    return name.size > extension.size && ends_with(name, extension) &&
           ((const char *)name.data)[name.size - extension.size - 1] == '.';
}

static bool is_of_medium(const struct message_file *file, const struct medium *medium)
{
    const struct bytes type = file->content_type;
    if (type.size > 0 && !is_named(type, "application/octet-stream")) {
        const char *slash = memchr(type.data, '/', type.size);
        return slash != NULL &&
               is_named((struct bytes){type.data, (size_t)(slash - (const char *)type.data)},
                        medium->name);
    }
    for (const char *const *extension = medium->extensions; *extension != NULL; extension++) {
        if (has_extension(file->name, bytes_of_text(*extension))) {
            return true;
        }
    }
    return false;
}

static bool has_scheme(const uint8_t *start, const uint8_t *end)
{
    for (const uint8_t *at = start; (at = memchr(at, ':', (size_t)(end - at))) != NULL; at++) {
        const struct bytes before = {start, (size_t)(at - start)};
        const bool has_host = end - at > 3 && at[1] == '/' && at[2] == '/' && at[3] > ' ';
        if (has_host && (ends_with(before, bytes_of_text("http")) ||
                         ends_with(before, bytes_of_text("https")))) {
            return true;
        }
    }
    return false;
}

static bool is_of_label(uint8_t byte)
{
    return isalnum(byte) || byte == '-' || byte >= 0x80;
}

/* Finds "www.example.org" where the web UI makes it a link: see web/markup/chat_inline.js. */
static bool has_www(const uint8_t *start, const uint8_t *end)
{
    for (const uint8_t *at = start; (at = memchr(at, '.', (size_t)(end - at))) != NULL; at++) {
        const struct bytes before = {start, (size_t)(at - start)};
        if (!ends_with(before, bytes_of_text("www"))) {
            continue;
        }
        const uint8_t previous = before.size > 3 ? at[-4] : ' ';
        const uint8_t *dot = at + 1;
        while (dot < end && is_of_label(*dot)) {
            dot++;
        }
        const bool has_host = dot > at + 1 && end - dot > 1 && *dot == '.' && is_of_label(dot[1]);
        if (has_host && !isalnum(previous) && strchr("@./\\-", previous) == NULL) {
            return true;
        }
    }
    return false;
}

bool filters_has_link(const struct content *content)
{
    const struct bytes payload =
        message_payload(content->edit != NULL ? content->edit : content->original);
    const uint8_t *start = payload.data;
    const uint8_t *end = start + payload.size;
    return (has_scheme(start, end) || has_www(start, end)) && content_text(content).size > 0;
}

bool filters_has_file_type(const struct content *content, struct bytes type)
{
    const struct medium *medium = NULL;
    for (size_t i = 0; i < MEDIA_COUNT; i++) {
        medium = is_named(type, media[i].name) ? &media[i] : medium;
    }
    struct bytes files = message_files(content->original);
    for (struct message_file file; message_files_next(&files, &file);) {
        if (medium != NULL ? is_of_medium(&file, medium) : has_extension(file.name, type)) {
            return true;
        }
    }
    return false;
}

void filters_add_terms(const struct content *content, struct buf *out)
{
    document_add_author_term(out, message_author_id(content->original));
    if (filters_has_link(content)) {
        document_add_link_term(out);
    }
    struct bytes files = message_files(content->original);
    for (struct message_file file; message_files_next(&files, &file);) {
        document_add_file_term(out);
        document_add_type_term(out, file.name);
        for (size_t i = 0; i < MEDIA_COUNT; i++) {
            if (is_of_medium(&file, &media[i])) {
                document_add_type_term(out, bytes_of_text(media[i].name));
            }
        }
    }
}
