/* The keys of a bucket, which files.s3 and backups.s3 share. */
#include "config/tables.h"

#include <stdio.h>
#include <string.h>

#define NAME_CHARACTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"
#define OPTIONAL_TEXT(field, when, where)           \
    {.name = #field,                                \
     .kind = CONFIG_STRING,                         \
     .offset = offsetof(struct config_s3, field),   \
     .text_size = SIZE_OF(struct config_s3, field), \
     .reload = (when),                              \
     .scope = (where)}

static const struct config_word_value addressings[] = {
    {"path", CONFIG_S3_PATH},
    {"virtual", CONFIG_S3_VIRTUAL},
};
static const struct config_key s3_keys[] = {
    OPTIONAL_TEXT(endpoint, CONFIG_RESTART, CONFIG_ALL),
    OPTIONAL_TEXT(bucket, CONFIG_RESTART, CONFIG_ALL),
    {
        .name = "addressing",
        .kind = CONFIG_CHOICE,
        .offset = offsetof(struct config_s3, addressing),
        .words = addressings,
        .word_count = sizeof(addressings) / sizeof(addressings[0]),
        .reload = CONFIG_RESTART,
        .scope = CONFIG_ALL,
    },
    TEXT(struct config_s3, region, CONFIG_STRING, false, CONFIG_RESTART, CONFIG_ALL),
    OPTIONAL_TEXT(prefix, CONFIG_RESTART, CONFIG_ALL),
    PATH_AT("credentials_file", struct config_s3, credentials_file, false, CONFIG_RELOAD_FILE,
            CONFIG_ALL),
    PATH_AT("ca_file", struct config_s3, ca_file, false, CONFIG_RELOAD_FILE, CONFIG_ALL),
    NUMBER("keep_deleted", struct config_s3, keep_deleted_ns, CONFIG_DURATION, 0, 3650 * DAY_NS,
           CONFIG_RESTART, CONFIG_ALL),
};
const struct config_section config_files_s3_section = SECTION_OF(s3_keys);
/* Without keep_deleted, which is last. */
const struct config_section config_backups_s3_section = {s3_keys, ARRAY_SIZE(s3_keys) - 1};

struct key_name {
    char text[48];
};

static struct key_name key_in(const char *section, const char *key)
{
    struct key_name name;
    (void)snprintf(name.text, sizeof(name.text), "%s.%s", section, key);
    return name;
}

/* Removes a final slash. The value is never quoted: a pasted URL may hold a secret. */
static int check_endpoint(struct config_reader *reader, const char *section, char *endpoint)
{
    const int line = config_reader_line(reader, endpoint);
    const struct key_name key = key_in(section, "endpoint");
    if (strncmp(endpoint, "https://", 8) != 0 && strncmp(endpoint, "http://", 7) != 0) {
        return config_reader_fail(reader, line, key.text,
                                  "must begin with https:// or http://, such as "
                                  "https://s3.eu-west-1.amazonaws.com");
    }
    char *authority = strchr(endpoint, '/') + 2;
    const size_t size = strcspn(authority, "/?#");
    if (authority[size] != '\0' && strcmp(authority + size, "/") != 0) {
        return config_reader_fail(reader, line, key.text,
                                  "must end after the host and port; put the bucket in "
                                  "%s.bucket, and a folder in %s.prefix",
                                  section, section);
    }
    authority[size] = '\0';
    const char *problem = config_check_authority(authority, size);
    return problem != NULL ? config_reader_fail(reader, line, key.text, "%s", problem) : 0;
}

static bool consists_of(const char *text, const char *characters)
{
    return text[strspn(text, characters)] == '\0';
}

/* Nothing in it needs percent-encoding, which libcurl 7.88 signs wrongly, and no proxy or store
 * would normalize it. */
static bool is_prefix(const char *text)
{
    return consists_of(text, NAME_CHARACTERS "./") && text[0] != '/' && text[0] != '.' &&
           strstr(text, "//") == NULL && strstr(text, "/.") == NULL;
}

static int check_names(struct config_reader *reader, const char *section,
                       const struct config_s3 *s3)
{
    if (!consists_of(s3->bucket, NAME_CHARACTERS ".") || s3->bucket[0] == '.') {
        return config_reader_fail(reader, config_reader_line(reader, s3->bucket),
                                  key_in(section, "bucket").text,
                                  "must be the bucket's name alone, such as chat-files, without "
                                  "s3:// or a folder");
    }
    if (!consists_of(s3->region, NAME_CHARACTERS)) {
        return config_reader_fail(
            reader, config_reader_line(reader, s3->region), key_in(section, "region").text,
            "\"%s\" is not the code of a region, such as eu-west-1", s3->region);
    }
    if (!is_prefix(s3->prefix)) {
        return config_reader_fail(reader, config_reader_line(reader, s3->prefix),
                                  key_in(section, "prefix").text,
                                  "\"%s\" may have only letters, digits and - _ . /, and no part "
                                  "may be empty or begin with a dot; write it like chat/files/",
                                  s3->prefix);
    }
    return 0;
}

static int check_virtual_host(struct config_reader *reader, const char *section,
                              const struct config_s3 *s3)
{
    const int line = config_reader_line(reader, &s3->addressing);
    const struct key_name key = key_in(section, "addressing");
    const char *host = strchr(s3->endpoint, '/') + 2;
    if (host[0] == '[' || strspn(host, "0123456789.") == strcspn(host, ":")) {
        return config_reader_fail(reader, line, key.text,
                                  "virtual needs a DNS name in %s.endpoint; with an IP "
                                  "address, use path",
                                  section);
    }
    if (!consists_of(s3->bucket, "abcdefghijklmnopqrstuvwxyz0123456789-.")) {
        return config_reader_fail(reader, line, key.text,
                                  "virtual needs a bucket whose name has only lower-case letters, "
                                  "digits, hyphens and dots; use path");
    }
    return 0;
}

int config_check_s3(struct config_reader *reader, const char *section, struct config_s3 *s3)
{
    char reason[128];
    if (s3->endpoint[0] == '\0') {
        (void)snprintf(reason, sizeof(reason),
                       "%s.bucket needs it, such as https://s3.eu-west-1.amazonaws.com", section);
        return s3->bucket[0] == '\0'
                   ? 0
                   : config_check_needed(reader, s3->endpoint, s3->bucket,
                                         key_in(section, "endpoint").text, reason);
    }
    int rc = check_endpoint(reader, section, s3->endpoint);
    if (rc == 0) {
        (void)snprintf(reason, sizeof(reason), "%s.endpoint needs the name of an existing bucket",
                       section);
        rc = config_check_needed(reader, s3->bucket, s3->endpoint, key_in(section, "bucket").text,
                                 reason);
    }
    if (rc == 0) {
        rc = config_check_needed(reader, s3->credentials_file, s3->endpoint,
                                 key_in(section, "credentials_file").text,
                                 "credentials are read only from this file, in AWS's format");
    }
    if (rc == 0) {
        rc = check_names(reader, section, s3);
    }
    return rc == 0 && s3->addressing == CONFIG_S3_VIRTUAL ? check_virtual_host(reader, section, s3)
                                                          : rc;
}
