/* Merges what environment variables set into the YAML document, before its tables are applied. */
#include "config/environment.h"

#include "base/errors.h"
#include "base/text_file.h"
#include "config/document.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define PREFIX "RAFTOGRAM_"
#define SEPARATOR "__"

enum {
    KEY_BYTES_MAX = 64,   /* of one part of a name */
    NESTING_MAX = 8,      /* of sections */
    SETTINGS_MAX = 10000, /* far more than there are keys */
};

static const char *path_of(const char *setting)
{
    const char *equals = strchr(setting, '=');
    const char *separator = strstr(setting, SEPARATOR);
    bool is_ours = strncmp(setting, PREFIX, strlen(PREFIX)) == 0 && equals != NULL &&
                   separator != NULL && separator < equals;
    return is_ours ? setting + strlen(PREFIX) : NULL;
}

bool config_environment_is_set(const char *const *environment)
{
    for (; environment != NULL && *environment != NULL; environment++) {
        if (path_of(*environment) != NULL) {
            return true;
        }
    }
    return false;
}

/* One variable on its way into the document. */
struct setting {
    struct config_reader *reader;
    int line; /* stands for the variable */
    const char *value;
};

static int fail_nomem(struct config_reader *reader)
{
    snprintf(reader->error, reader->error_size, "%s: out of memory", reader->file);
    return ERR_NOMEM;
}

/* Nodes are numbered from 1; 0 means that there was no memory. */
static int mark(const struct setting *setting, int node)
{
    if (node != 0) {
        yaml_document_get_node(setting->reader->document, node)->start_mark.line =
            (size_t)(setting->line - 1);
    }
    return node;
}

static int add_scalar(const struct setting *setting, const char *text, size_t size,
                      yaml_scalar_style_t style)
{
    return mark(setting, yaml_document_add_scalar(setting->reader->document, NULL,
                                                  (const yaml_char_t *)text, (int)size, style));
}

static int add_mapping(const struct setting *setting)
{
    return mark(setting, yaml_document_add_mapping(setting->reader->document, NULL,
                                                   YAML_BLOCK_MAPPING_STYLE));
}

/* Gives `copy` the children of `node`, whose copies have numbers that are higher by `offset`. */
static bool copy_children(yaml_document_t *to, int copy, const yaml_node_t *node, int offset)
{
    bool is_copied = true;
    if (node->type == YAML_SEQUENCE_NODE) {
        for (const yaml_node_item_t *item = node->data.sequence.items.start;
             is_copied && item < node->data.sequence.items.top; item++) {
            is_copied = yaml_document_append_sequence_item(to, copy, offset + *item) != 0;
        }
    } else if (node->type == YAML_MAPPING_NODE) {
        for (const yaml_node_pair_t *pair = node->data.mapping.pairs.start;
             is_copied && pair < node->data.mapping.pairs.top; pair++) {
            is_copied = yaml_document_append_mapping_pair(to, copy, offset + pair->key,
                                                          offset + pair->value) != 0;
        }
    }
    return is_copied;
}

/* Copies each node of another document once, so aliases stay shared. Returns the root's copy. */
static int copy_document(const struct setting *setting, const yaml_document_t *from)
{
    yaml_document_t *to = setting->reader->document;
    int offset = (int)(to->nodes.top - to->nodes.start);
    for (const yaml_node_t *node = from->nodes.start; node < from->nodes.top; node++) {
        int copy;
        if (node->type == YAML_SCALAR_NODE) {
            copy = add_scalar(setting, (const char *)node->data.scalar.value,
                              node->data.scalar.length, node->data.scalar.style);
        } else if (node->type == YAML_SEQUENCE_NODE) {
            copy = mark(setting, yaml_document_add_sequence(to, NULL, YAML_FLOW_SEQUENCE_STYLE));
        } else {
            copy = add_mapping(setting);
        }
        if (copy == 0) {
            return 0;
        }
    }
    for (int i = 0; from->nodes.start + i < from->nodes.top; i++) {
        if (!copy_children(to, offset + i + 1, from->nodes.start + i, offset)) {
            return 0;
        }
    }
    return offset + 1;
}

/* Adds a list or a mapping that is written in YAML. */
static int add_yaml(const struct setting *setting, const char *path, int *out)
{
    yaml_document_t document;
    struct config_syntax_error syntax;
    int rc = config_document_load(bytes_of_text(setting->value), &document, &syntax);
    if (rc == ERR_INVALID) {
        return config_reader_fail(setting->reader, setting->line, path, "is %s: %s", syntax.subject,
                                  syntax.reason);
    }
    if (rc != 0) {
        return fail_nomem(setting->reader);
    }
    *out = yaml_document_get_root_node(&document) == NULL
               ? add_scalar(setting, "", 0, YAML_PLAIN_SCALAR_STYLE)
               : copy_document(setting, &document);
    yaml_document_delete(&document);
    return 0;
}

/* Files of variables leave a CR or spaces behind a value, and `docker --env-file` keeps quotes. */
static int add_word(const struct setting *setting, const struct config_key *key, const char *name,
                    yaml_scalar_style_t style, int *out)
{
    struct bytes value = bytes_of_text(setting->value);
    const struct bytes trimmed = text_trim(value);
    const char *text = trimmed.data;
    const char *lookalike = text_find_stray_lookalike(trimmed);
    const bool is_quoted =
        trimmed.size >= 2 && (*text == '"' || *text == '\'') && text[trimmed.size - 1] == *text;
    /* A path may be on a disk that hangs, so only an odd one is looked up. */
    const bool is_odd = trimmed.size != value.size || lookalike != NULL || is_quoted;
    if (is_odd && (key == NULL || !key->is_path || access(setting->value, F_OK) != 0)) {
        value = trimmed;
        if (lookalike != NULL) {
            return config_reader_fail(setting->reader, setting->line, name, "has %s; remove it",
                                      lookalike);
        }
        if (is_quoted) {
            return config_reader_fail(setting->reader, setting->line, name,
                                      "the quotes are part of the value; remove them");
        }
    }
    *out = add_scalar(setting, value.data, value.size, style);
    return 0;
}

static yaml_node_pair_t *find_pair(yaml_document_t *document, int mapping, const char *name)
{
    yaml_node_t *node = yaml_document_get_node(document, mapping);
    for (yaml_node_pair_t *pair = node->data.mapping.pairs.start;
         pair < node->data.mapping.pairs.top; pair++) {
        const yaml_node_t *key = yaml_document_get_node(document, pair->key);
        if (key->type == YAML_SCALAR_NODE &&
            strcmp((const char *)key->data.scalar.value, name) == 0) {
            return pair;
        }
    }
    return NULL;
}

/* Sets a key of a mapping, whether it is there or not. */
static int set_pair(const struct setting *setting, int mapping, const char *name, int value)
{
    yaml_document_t *document = setting->reader->document;
    int key = add_scalar(setting, name, strlen(name), YAML_PLAIN_SCALAR_STYLE);
    if (key == 0 || value == 0) {
        return fail_nomem(setting->reader);
    }
    yaml_node_pair_t *pair = find_pair(document, mapping, name);
    if (pair != NULL) {
        *pair = (yaml_node_pair_t){.key = key, .value = value};
        return 0;
    }
    return yaml_document_append_mapping_pair(document, mapping, key, value) != 0
               ? 0
               : fail_nomem(setting->reader);
}

/* The mapping below a key: the file's, or a new one where the file has none. */
static int enter_section(const struct setting *setting, int mapping, const char *name, int *out)
{
    yaml_document_t *document = setting->reader->document;
    const yaml_node_pair_t *pair = find_pair(document, mapping, name);
    if (pair != NULL && yaml_document_get_node(document, pair->value)->type == YAML_MAPPING_NODE) {
        *out = pair->value;
        return 0;
    }
    *out = add_mapping(setting);
    return set_pair(setting, mapping, name, *out);
}

/* Takes the next part of a name, in lower case. Returns what follows it, or NULL at the end. */
static const char *take_part(const char *path, char out[static KEY_BYTES_MAX])
{
    size_t size = 0;
    while (*path != '=' && strncmp(path, SEPARATOR, strlen(SEPARATOR)) != 0) {
        if (size < KEY_BYTES_MAX - 1) {
            out[size++] = (char)tolower((unsigned char)*path);
        }
        path++;
    }
    out[size] = '\0';
    return *path == '=' ? NULL : path + strlen(SEPARATOR);
}

static int set_value(const struct setting *setting, int mapping, const struct config_key *key,
                     const char *name)
{
    bool is_text = key != NULL && (key->kind == CONFIG_STRING || key->kind == CONFIG_ADDRESS);
    bool is_scalar =
        is_text || (key != NULL && key->kind != CONFIG_LIST && key->kind != CONFIG_MAP &&
                    key->kind != CONFIG_SET && key->kind != CONFIG_SECTION);
    int value = 0;
    /* In quotes, text is text, whatever it looks like. */
    yaml_scalar_style_t style = is_text ? YAML_DOUBLE_QUOTED_SCALAR_STYLE : YAML_PLAIN_SCALAR_STYLE;
    int rc = key != NULL && !is_scalar ? add_yaml(setting, name, &value)
                                       : add_word(setting, key, name, style, &value);
    return rc != 0 ? rc : set_pair(setting, mapping, name, value);
}

static int merge_one(const struct setting *setting, const char *path,
                     const struct config_section *section)
{
    int mapping = 1; /* the root */
    for (int depth = 0; depth < NESTING_MAX; depth++) {
        char name[KEY_BYTES_MAX];
        const char *rest = take_part(path, name);
        const struct config_key *key = config_find_key(section, name);
        if (rest == NULL) {
            return set_value(setting, mapping, key, name);
        }
        if (key != NULL && key->kind != CONFIG_SECTION) {
            return config_reader_fail(setting->reader, setting->line, name,
                                      "has no keys of its own");
        }
        int rc = enter_section(setting, mapping, name, &mapping);
        if (rc != 0) {
            return rc;
        }
        section = key != NULL ? key->section : NULL;
        path = rest;
    }
    return config_reader_fail(setting->reader, setting->line, "its name", "has too many parts");
}

int config_environment_merge(struct config_reader *reader, const struct config_section *root)
{
    if (!config_environment_is_set(reader->environment)) {
        return 0;
    }
    const yaml_node_t *top = yaml_document_get_root_node(reader->document);
    if (top != NULL && top->type != YAML_MAPPING_NODE) {
        return 0; /* the reader says what is wrong with the file */
    }
    for (int i = 0; reader->environment[i] != NULL && i < SETTINGS_MAX; i++) {
        const char *path = path_of(reader->environment[i]);
        if (path == NULL) {
            continue;
        }
        struct setting setting = {
            .reader = reader, .line = CONFIG_LINE_OF_VARIABLE + i, .value = strchr(path, '=') + 1};
        if (!bytes_is_utf8(bytes_of_text(path))) {
            return config_reader_fail(reader, setting.line, "its value",
                                      "is not UTF-8; save the file that sets it as UTF-8");
        }
        if (yaml_document_get_root_node(reader->document) == NULL && add_mapping(&setting) == 0) {
            return fail_nomem(reader);
        }
        int rc = merge_one(&setting, path, root);
        if (rc != 0) {
            return rc;
        }
    }
    return 0;
}
