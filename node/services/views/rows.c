/* A view as clients get it. */
#include "base/hex.h"
#include "services/views/views_internal.h"

#include <ctype.h>

#define ID_BYTES (ACCOUNT_KEY_BYTES + sizeof(uint64_t))

struct view_id view_id_of(const struct view_pair *pair, uint64_t id)
{
    uint8_t data[ID_BYTES];
    struct view_id out = {"V"};
    for (size_t i = 0; i < ACCOUNT_KEY_BYTES; i++) {
        data[i] = pair->bot[i] ^ pair->person[i];
    }
    store_u64(data + ACCOUNT_KEY_BYTES, id);
    hex_write(data, sizeof(data), out.text + 1);
    for (char *at = out.text; *at != '\0'; at++) {
        *at = (char)toupper((unsigned char)*at); /* as Slack's ids are */
    }
    return out;
}

bool view_id_read(const char *text, struct bytes caller_id, enum view_side side,
                  struct view_pair *pair, uint64_t *id)
{
    uint8_t data[ID_BYTES];
    if (text[0] != 'V' || strspn(text + 1, "0123456789ABCDEF") != 2 * ID_BYTES ||
        text[1 + 2 * ID_BYTES] != '\0') {
        return false;
    }
    for (size_t i = 0; i < ID_BYTES; i++) {
        data[i] = (uint8_t)hex_byte(text + 1 + 2 * i);
    }
    *pair = view_pair_of(caller_id, caller_id);
    for (size_t i = 0; i < ACCOUNT_KEY_BYTES; i++) {
        (side == VIEW_FOR_APP ? pair->person : pair->bot)[i] ^= data[i];
    }
    *id = load_u64(data + ACCOUNT_KEY_BYTES);
    return true;
}

uint64_t view_hash_read(const char *text)
{
    uint8_t data[sizeof(uint64_t)];
    if (text[0] == '\0') {
        return 0;
    }
    return hex_read(text, sizeof(data), data) && load_u64(data) != 0 ? load_u64(data) : 1;
}

static char *id_text(struct arena *arena, const struct view_pair *pair, uint64_t id)
{
    return arena_text(arena, bytes_of_text(view_id_of(pair, id).text));
}

void view_row_fill(struct arena *arena, const struct view *view, enum view_side side,
                   Raftogram__V1__View *out)
{
    const struct view_pair pair = view_pair_of(view->bot_id, view->user_id);
    uint8_t hash[sizeof(uint64_t)];
    store_u64(hash, view->hash);
    out->hash = arena_new(arena, 2 * sizeof(hash) + 1);
    hex_write(hash, sizeof(hash), out->hash);
    out->view_id = id_text(arena, &pair, view->id);
    out->bot_id = arena_text(arena, view->bot_id);
    out->content = arena_text(arena, view->content);
    out->errors = arena_text(arena, view->errors);
    if (side != VIEW_FOR_APP) {
        return;
    }
    out->private_metadata = arena_text(arena, view->private_metadata);
    out->callback_id = arena_text(arena, view->callback_id);
    out->external_id = arena_text(arena, view->external_id);
    out->root_view_id = id_text(arena, &pair, view->root_id);
    if (view->previous_id != 0) {
        out->previous_view_id = id_text(arena, &pair, view->previous_id);
    }
}
