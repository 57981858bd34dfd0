/* Parses and checks blocks, and generates their missing ids. */
#include "base/checksum.h"
#include "base/errors.h"
#include "base/utf8.h"
#include "blocks/blocks_internal.h"

#include <errno.h>
#include <math.h>
#include <stdlib.h>

#define GENERATED_ID_BYTES 5 /* as Slack's */

/* ---- parsing ---- */

static json_t *number_of(const json_t *written)
{
    const char *text = json_string_value(written) + 1;
    char *end;
    errno = 0;
    const long long integer = strtoll(text, &end, 10);
    if (errno == 0 && *end == '\0') {
        return json_integer(integer);
    }
    const double real = strtod(text, NULL);
    return isfinite(real) ? json_real(real) : json_null();
}

static int restore_numbers(json_t *tree, size_t depth)
{
    int rc = depth > BLOCKS_DEPTH_MAX ? ERR_INVALID : 0;
    for (size_t i = 0; rc == 0 && i < json_array_size(tree); i++) {
        json_t *item = json_array_get(tree, i);
        if (json_is_written_number(item) && json_array_set_new(tree, i, number_of(item)) != 0) {
            return ERR_NOMEM;
        }
        rc = restore_numbers(json_array_get(tree, i), depth + 1);
    }
    for (void *at = json_object_iter(tree); rc == 0 && at != NULL;
         at = json_object_iter_next(tree, at)) {
        json_t *item = json_object_iter_value(at);
        if (json_is_written_number(item) &&
            json_object_iter_set_new(tree, at, number_of(item)) != 0) {
            return ERR_NOMEM;
        }
        rc = restore_numbers(json_object_iter_value(at), depth + 1);
    }
    return rc;
}

int blocks_restore_numbers(json_t *tree)
{
    return restore_numbers(tree, 0);
}

int blocks_parse(struct bytes text, json_t **out)
{
    json_t *tree;
    int rc = json_parse(text.size > 0 ? text : bytes_of_text("{}"), &tree, NULL);
    if (rc != 0) {
        return rc;
    }
    rc = json_is_object(tree) ? blocks_restore_numbers(tree) : ERR_INVALID;
    if (rc != 0) {
        json_decref(tree);
        return rc;
    }
    *out = tree;
    return 0;
}

/* ---- checking ---- */

struct normalizer {
    json_t *block_ids; /* how often each occurs */
    json_t *action_ids;
    json_t *pairs; /* in the form of values */
    size_t element_count;
    uint64_t block_hash;
    struct blocks_error *error;
};

static int refuse(struct normalizer *normalizer, const char *text, const char *block_id)
{
    *normalizer->error = (struct blocks_error){text, block_id};
    return ERR_INVALID;
}

static json_int_t count_of(const json_t *counts, const char *id)
{
    return json_integer_value(json_object_get(counts, id));
}

static int count(json_t *counts, const char *id)
{
    return json_object_set_new(counts, id, json_integer(count_of(counts, id) + 1)) == 0 ? 0
                                                                                        : ERR_NOMEM;
}

static int check_id(struct normalizer *normalizer, const json_t *id, json_t *counts)
{
    const char *text = blocks_string(id);
    if (id != NULL && !json_is_null(id) &&
        (text != json_string_value(id) ||
         utf8_count(bytes_of_text(text)) > BLOCKS_ID_CHARACTERS_MAX)) {
        return refuse(normalizer,
                      "a block_id or action_id must be a string of at most 255 characters", NULL);
    }
    return count(counts, text);
}

static int check_element(void *context, const struct blocks_element *element)
{
    struct normalizer *normalizer = context;
    if (++normalizer->element_count > BLOCKS_ELEMENTS_MAX) {
        return refuse(normalizer, "there may be at most 2500 interactive elements", NULL);
    }
    return check_id(normalizer, json_object_get(element->json, "action_id"),
                    normalizer->action_ids);
}

static int check_block(void *context, json_t *block, size_t attachment_id)
{
    struct normalizer *normalizer = context;
    if (!json_is_string(json_object_get(block, "type"))) {
        return refuse(normalizer, "each block must be an object with a type", NULL);
    }
    const int rc = check_id(normalizer, json_object_get(block, "block_id"), normalizer->block_ids);
    return rc != 0 ? rc : blocks_walk_block(block, attachment_id, check_element, normalizer);
}

static int check_pair(void *context, const struct blocks_element *element)
{
    struct normalizer *normalizer = context;
    if (blocks_value_of(normalizer->pairs, element) != NULL) {
        return refuse(normalizer, "two elements have the same block_id and action_id",
                      element->block_id);
    }
    return blocks_put(normalizer->pairs, element->block_id, element->action_id, json_true());
}

static bool is_optional_list(const json_t *list)
{
    bool is_valid = list == NULL || json_is_null(list) || json_is_array(list);
    for (size_t i = 0; i < json_array_size(list); i++) {
        is_valid &= json_is_object(json_array_get(list, i));
    }
    return is_valid;
}

/* ---- generated ids ----
 *
 * A person may act on a version that the app has just replaced. So an id follows from what the
 * element means to the app. With its position, a press could hit the row that has moved up.
 * With a random id, every update would refuse the votes in flight. */

static uint64_t mix(uint64_t hash, uint64_t more)
{
    const uint64_t parts[] = {hash, more};
    return checksum64(parts, sizeof(parts));
}

static uint64_t mix_text(uint64_t hash, const char *text)
{
    return mix(hash, checksum64(text, strlen(text)));
}

/* An id that is taken counts its collisions, so equal blocks do not all try the same sequence. */
static int generate_id(json_t *object, const char *key, uint64_t hash, json_t *counts)
{
    static const char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";
    char id[GENERATED_ID_BYTES + 1] = {0};
    json_int_t collisions = 0;
    do {
        hash = mix(hash, (uint64_t)collisions);
        uint64_t rest = hash;
        for (size_t i = 0; i < GENERATED_ID_BYTES; i++, rest /= sizeof(digits) - 1) {
            id[i] = digits[rest % (sizeof(digits) - 1)];
        }
        collisions = count_of(counts, id);
        if (count(counts, id) != 0) {
            return ERR_NOMEM;
        }
    } while (collisions > 0);
    return json_object_set_new(object, key, json_string(id)) == 0 ? 0 : ERR_NOMEM;
}

/* A label may show a count of votes, so it matters only if there is no value. */
static uint64_t hash_meaning(const struct blocks_element *element)
{
    const json_t *json = element->json;
    const char *value = blocks_member(json, "value");
    uint64_t hash = mix_text(mix_text(0, element->type->name), element->block_id);
    hash = mix_text(hash, value[0] != '\0' ? value
                                           : blocks_member(json_object_get(json, "text"), "text"));
    return mix_text(hash,
                    blocks_member(json_array_get(json_object_get(json, "options"), 0), "value"));
}

static int name_element(void *context, const struct blocks_element *element)
{
    struct normalizer *normalizer = context;
    const bool has_id = element->action_id[0] != '\0';
    const bool is_unique = has_id && count_of(normalizer->action_ids, element->action_id) == 1;
    const uint64_t hash = mix_text(is_unique ? 0 : hash_meaning(element), element->action_id);
    normalizer->block_hash = mix(normalizer->block_hash, hash);
    return has_id ? 0 : generate_id(element->json, "action_id", hash, normalizer->action_ids);
}

static int name_block(void *context, json_t *block, size_t attachment_id)
{
    struct normalizer *normalizer = context;
    normalizer->block_hash = mix_text(0, blocks_member(json_object_get(block, "label"), "text"));
    const int rc = blocks_walk_block(block, attachment_id, name_element, normalizer);
    if (rc != 0 || blocks_member(block, "block_id")[0] != '\0') {
        return rc;
    }
    return generate_id(block, "block_id", normalizer->block_hash, normalizer->block_ids);
}

int blocks_normalize(json_t *root, struct blocks_error *error)
{
    json_auto_t *block_ids = json_object();
    json_auto_t *action_ids = json_object();
    json_auto_t *pairs = json_object();
    struct normalizer normalizer = {
        .block_ids = block_ids, .action_ids = action_ids, .pairs = pairs, .error = error};
    if (!is_optional_list(json_object_get(root, "blocks")) ||
        !is_optional_list(json_object_get(root, "attachments"))) {
        return refuse(&normalizer, "blocks and attachments must be lists of objects", NULL);
    }
    int rc = blocks_walk_blocks(root, check_block, &normalizer);
    if (rc != 0) {
        return rc;
    }
    rc = blocks_walk_blocks(root, name_block, &normalizer);
    return rc != 0 ? rc : blocks_walk(root, check_pair, &normalizer);
}
