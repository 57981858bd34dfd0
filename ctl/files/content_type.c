/* Types that are shown inline are recognized by content alone, so a wrong extension does not give a
 * broken image. The tables are built in, so that the result is the same on every machine. */
#include "files/content_type.h"

#include "base/media_type.h"
#include "chat/files/file.h"

#include <string.h>
#include <strings.h>

#define UTF8_CHARACTER_BYTES_MAX 4

/* A question mark stands for any byte. */
static const struct {
    const char *pattern;
    const char *type;
} signatures[] = {
    {"\x89PNG\r\n\x1a\n", "image/png"},
    {"\xff\xd8\xff", "image/jpeg"},
    {"GIF87a", "image/gif"},
    {"GIF89a", "image/gif"},
    {"RIFF????WEBP", "image/webp"},
    {"%PDF-", "application/pdf"},
};

static bool has_signature(struct bytes start, const char *pattern)
{
    const char *data = start.data;
    for (size_t i = 0; pattern[i] != '\0'; i++) {
        if (i == start.size || (pattern[i] != '?' && pattern[i] != data[i])) {
            return false;
        }
    }
    return true;
}

static bool is_text(struct bytes start)
{
    const char *data = start.data;
    /* The probe may end inside a character. */
    size_t end = start.size < CONTENT_TYPE_PROBE_BYTES
                     ? start.size
                     : start.size - (UTF8_CHARACTER_BYTES_MAX - 1);
    for (size_t i = 0; i < end;) {
        size_t size = bytes_utf8_character((struct bytes){data + i, start.size - i});
        if (size == 0 || data[i] == '\0') {
            return false;
        }
        i += size;
    }
    return end > 0;
}

/* A type that has a signature is wrong for content that has none. */
static bool needs_signature(const char *type)
{
    for (size_t i = 0; i < sizeof(signatures) / sizeof(signatures[0]); i++) {
        if (strncasecmp(type, signatures[i].type, strlen(signatures[i].type)) == 0) {
            return true;
        }
    }
    return false;
}

static bool is_informative(const char *claim)
{
    return !needs_signature(claim) && file_is_content_type(bytes_of_text(claim)) &&
           strchr(claim, '/') != NULL && strcasecmp(claim, "text/plain") != 0 &&
           strstr(claim, "/octet-stream") == NULL;
}

const char *content_type_of(const char *name, const char *claim, struct bytes start)
{
    for (size_t i = 0; i < sizeof(signatures) / sizeof(signatures[0]); i++) {
        if (has_signature(start, signatures[i].pattern)) {
            return signatures[i].type;
        }
    }
    if (claim != NULL && is_informative(claim)) {
        return claim;
    }
    const char *type = media_type_of_name(name);
    if (type != NULL && !needs_signature(type)) {
        return type;
    }
    return is_text(start) || (claim != NULL && strcasecmp(claim, "text/plain") == 0)
               ? "text/plain"
               : "application/octet-stream";
}
