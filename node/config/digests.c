/* Hashes values by their rows. Parts whose order does not matter are added up. */
#include "config/digests.h"

#include "base/check.h"
#include "base/checksum.h"
#include "base/text_file.h"
#include "config/tables.h"

#include <dirent.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define FILE_BYTES_MAX (16u << 20)

static uint64_t digest_named(const char *name, uint64_t value)
{
    return checksum64_seed(value, name, strlen(name));
}

/* ---- keys ---- */

/* In these, `base` is the structure at which the key's offsets start. */
static uint64_t digest_value(const struct config_key *key, const char *base);

/* Unset keys add nothing, so that a later release can have more of them. */
static uint64_t digest_section(const struct config_section *section, const char *base)
{
    uint64_t sum = 0;
    for (size_t i = 0; i < section->key_count; i++) {
        const uint64_t value = digest_value(&section->keys[i], base);
        sum += value != 0 ? digest_named(section->keys[i].name, value) : 0;
    }
    return sum;
}

static uint64_t digest_item(const struct config_key *key, const char *base, size_t position)
{
    const char *item = base + key->offset + position * key->item_size;
    const uint64_t value =
        key->section != NULL ? digest_section(key->section, item) : digest_value(key->item, item);
    return key->kind == CONFIG_MAP ? digest_named(item, value) : value;
}

static bool is_repeated(const struct config_key *key, const char *base, size_t position)
{
    const uint64_t value = digest_item(key, base, position);
    for (size_t i = 0; key->kind == CONFIG_LIST && i < position; i++) {
        if (digest_item(key, base, i) == value) {
            return true;
        }
    }
    return false;
}

static uint64_t digest_items(const struct config_key *key, const char *base)
{
    size_t count;
    memcpy(&count, base + key->count_offset, sizeof(count));
    uint64_t sum = 0;
    for (size_t i = 0; i < count; i++) {
        if (!is_repeated(key, base, i)) {
            const uint64_t value = digest_item(key, base, i);
            sum = key->is_ordered ? checksum64_seed(sum, &value, sizeof(value)) : sum + value;
        }
    }
    return sum;
}

/* By the words, because their numbers may change between releases. */
static uint64_t digest_words(const struct config_key *key, uint32_t value)
{
    uint64_t sum = 0;
    for (size_t i = 0; i < key->word_count; i++) {
        const uint32_t word = key->words[i].value;
        if (key->kind == CONFIG_SET ? (value & word) == word : value == word) {
            sum += digest_named(key->words[i].word, 0);
        }
    }
    return sum;
}

static uint64_t digest_value(const struct config_key *key, const char *base)
{
    const char *field = base + key->offset;
    switch (key->kind) {
    case CONFIG_SECTION:
        return digest_section(key->section, field);
    case CONFIG_LIST:
    case CONFIG_MAP:
        return digest_items(key, base);
    case CONFIG_STRING:
    case CONFIG_ADDRESS:
        return key->is_path || *field == '\0' ? *field != '\0' : digest_named(field, 0);
    case CONFIG_DURATION:
    case CONFIG_SIZE:
    case CONFIG_COUNT:
        return load_u64(field);
    case CONFIG_BOOL:
        return *field != 0;
    case CONFIG_CHOICE:
    case CONFIG_SET:
        return digest_words(key, load_u32(field));
    }
    return 0;
}

struct walk {
    const char *config;
    struct config_digests *out;
};

static void add_key(void *context, const struct config_leaf *leaf)
{
    const struct walk *walk = context;
    const struct config_key *key = leaf->key;
    if (!config_must_agree(key)) {
        return;
    }
    CHECK(walk->out->count < CONFIG_DIGESTS_MAX);
    CHECK(strlen(leaf->name) <= CONFIG_KEY_BYTES_MAX);
    const char *base = walk->config + leaf->base;
    const uint64_t value = digest_value(key, base);
    struct config_digest *digest = &walk->out->items[walk->out->count++];
    *digest = (struct config_digest){
        .value = value,
        .file = key->scope == CONFIG_CONTENTS && value != 0 ? base + key->offset : NULL,
        .is_for_voters = key->scope == CONFIG_VOTERS,
        .reloads = key->reload == CONFIG_RELOAD,
    };
    memcpy(digest->key, leaf->name, strlen(leaf->name));
}

void config_digest_keys(const struct config *config, struct config_digests *out)
{
    out->count = 0;
    config_walk_keys(&config_root_section, add_key, &(struct walk){(const char *)config, out});
}

/* ---- files ---- */

static uint64_t digest_lines(const char *path)
{
    struct stat status;
    SCOPED(buf) text = {};
    char error[CONFIG_ERROR_BYTES_MAX];
    if (stat(path, &status) != 0 || !S_ISREG(status.st_mode) ||
        text_file_read(path, FILE_BYTES_MAX, &text, error, sizeof(error)) != 0) {
        return 0;
    }
    uint64_t sum = 1;
    for (const char *at = buf_text(&text); *at != '\0';) {
        const size_t size = strcspn(at, "\n");
        const struct bytes line = text_trim((struct bytes){at, size});
        if (line.size > 0 && *(const char *)line.data != '#') {
            sum += checksum64(line.data, line.size);
        }
        at += size + (at[size] == '\n');
    }
    return sum;
}

uint64_t config_digest_file(const char *path)
{
    DIR *folder = opendir(path);
    if (folder == NULL) {
        return digest_lines(path);
    }
    uint64_t sum = 1;
    for (const struct dirent *entry = readdir(folder); entry != NULL; entry = readdir(folder)) {
        const char *name = entry->d_name;
        const char *extension = strrchr(name, '.');
        char file[PATH_MAX];
        if (name[0] != '.' && extension != NULL && strcmp(extension, ".pem") == 0 &&
            snprintf(file, sizeof(file), "%s/%s", path, name) < (int)sizeof(file)) {
            sum += digest_named(name, digest_lines(file));
        }
    }
    closedir(folder);
    return sum;
}
