/* Adds emoji so that a run can be repeated. */
#include "emoji/emoji_calls.h"

#include "base/hex.h"
#include "chat/emoji/emoji.h"
#include "cli/field.h"
#include "markup/markup.h"

#include <stdio.h>

int emoji_call_set(struct cluster *cluster, const struct emoji_item *item, struct answer *refusal,
                   Raftogram__V1__SetEmojiResponse **out)
{
    Raftogram__V1__SetEmojiRequest request = RAFTOGRAM__V1__SET_EMOJI_REQUEST__INIT;
    request.name = field_of_text(item->name);
    request.image = field_of_bytes(item->image);
    request.alias_of = field_of_text(item->alias_of);
    const struct cluster_call call = {
        /* emoji_ensure() recognises its own earlier attempt. */
        .kind = refusal != NULL ? CALL_REPEATABLE : CALL_ONCE,
        .method = "SetEmoji",
        .what = "emoji",
        .name = item->name,
        .refusal = refusal,
        .request = &request.base,
    };
    return cluster_call(cluster, &call, out);
}

const char *emoji_find_name_problem(const char *name)
{
    if (!emoji_is_name(bytes_of_text(name))) {
        return "the name must be " EMOJI_NAME_RULE;
    }
    return markup_is_standard_emoji(bytes_of_text(name)) ? "a standard emoji has the name" : NULL;
}

static void refuse(struct emoji_outcome *out, const char *problem)
{
    (void)snprintf(out->problem, sizeof(out->problem), "%s", problem);
}

static bool is_same(const struct emoji_item *item, const Raftogram__V1__Emoji *emoji)
{
    if (item->alias_of != NULL) {
        return strcmp(item->alias_of, emoji->alias_of) == 0;
    }
    uint8_t memory[ACCOUNT_KEY_BYTES];
    char version[2 * EMOJI_VERSION_BYTES + 1];
    hex_write(emoji_version_of(item->image, memory).data, EMOJI_VERSION_BYTES, version);
    const char *slash = strrchr(emoji->url, '/');
    return slash != NULL && strcmp(slash + 1, version) == 0;
}

/* Sets `is_new` if the name is free. */
static int compare(struct cluster *cluster, const struct emoji_item *item,
                   struct emoji_outcome *out)
{
    char *name = field_of_text(item->name);
    Raftogram__V1__ListEmojiRequest request = RAFTOGRAM__V1__LIST_EMOJI_REQUEST__INIT;
    request.names = &name;
    request.n_names = 1;
    SCOPED_PROTO Raftogram__V1__ListEmojiResponse *page = NULL;
    struct answer refusal;
    const int code =
        CLUSTER_CALL(cluster, CALL_READ, "ListEmoji", &request.base, &page, .refusal = &refusal);
    if (code != 0) {
        return code;
    }
    out->is_new = page != NULL && page->n_emoji == 0;
    if (page == NULL) {
        refuse(out, refusal.message);
    } else if (page->n_emoji > 0 && !is_same(item, page->emoji[0])) {
        refuse(out, "another emoji has the name");
    }
    return 0;
}

static int refuse_deleted(struct cluster *cluster, const char *name, struct emoji_outcome *out)
{
    Raftogram__V1__GetEmojiRequest request = RAFTOGRAM__V1__GET_EMOJI_REQUEST__INIT;
    request.name = field_of_text(name);
    struct answer refusal = {0};
    const int code =
        CLUSTER_CALL(cluster, CALL_READ, "GetEmoji", &request.base, NULL, .refusal = &refusal);
    if (strcmp(refusal.reason, "EMOJI_DELETED") == 0) {
        out->is_new = false;
        refuse(out, "it was deleted here");
    }
    return code;
}

static int add(struct cluster *cluster, const struct emoji_item *item, struct emoji_outcome *out)
{
    struct answer refusal;
    SCOPED_PROTO Raftogram__V1__SetEmojiResponse *response = NULL;
    const int code = emoji_call_set(cluster, item, &refusal, &response);
    if (code != 0 || response != NULL) {
        return code;
    }
    if (strcmp(refusal.reason, "EMOJI_EXISTS") == 0) {
        const int compared = compare(cluster, item, out);
        if (compared != 0 || !out->is_new) {
            return compared;
        }
    }
    out->is_new = false;
    refuse(out, refusal.message);
    return 0;
}

int emoji_ensure(struct cluster *cluster, const struct emoji_item *item, struct emoji_outcome *out)
{
    *out = (struct emoji_outcome){0};
    const char *problem = emoji_find_name_problem(item->name);
    if (problem != NULL) {
        refuse(out, problem);
        return 0;
    }
    problem = item->alias_of == NULL ? emoji_find_image_problem(item->image) : NULL;
    if (problem != NULL) {
        (void)snprintf(out->problem, sizeof(out->problem), "the image %s", problem);
        return 0;
    }
    int code = compare(cluster, item, out);
    if (code == 0 && out->is_new && item->stays_deleted) {
        code = refuse_deleted(cluster, item->name, out);
    }
    return code == 0 && out->is_new && !item->is_dry_run ? add(cluster, item, out) : code;
}
