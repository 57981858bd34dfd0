/* A view as clients get it. */
#include "base/errors.h"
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

int view_row_fill(const struct view *view, enum view_side side, struct view_row *row)
{
    enum { PERSON_FIELDS = 5 };
    const struct view_pair pair = view_pair_of(view->bot_id, view->user_id);
    const struct view_id id = view_id_of(&pair, view->id);
    const struct view_id root_id = view_id_of(&pair, view->root_id);
    const struct view_id previous_id = view_id_of(&pair, view->previous_id);
    uint8_t data[sizeof(uint64_t)];
    char hash[2 * sizeof(data) + 1];
    store_u64(data, view->hash);
    hex_write(data, sizeof(data), hash);
    const struct {
        char **field;
        struct bytes text;
    } parts[] = {
        {&row->view.view_id, bytes_of_text(id.text)},
        {&row->view.bot_id, view->bot_id},
        {&row->view.content, view->content},
        {&row->view.hash, bytes_of_text(hash)},
        {&row->view.errors, view->errors},
        [PERSON_FIELDS] = {&row->view.private_metadata, view->private_metadata},
        {&row->view.callback_id, view->callback_id},
        {&row->view.external_id, view->external_id},
        {&row->view.root_view_id, bytes_of_text(root_id.text)},
        {&row->view.previous_view_id,
         bytes_of_text(view->previous_id != 0 ? previous_id.text : "")},
        {&row->values, view->values},
    };
    const size_t count = side == VIEW_FOR_APP ? sizeof(parts) / sizeof(parts[0]) : PERSON_FIELDS;
    for (size_t i = 0; i < count; i++) {
        account_list_add(&row->texts, parts[i].text);
    }
    if (buf_failed(&row->texts)) {
        return ERR_NOMEM;
    }
    raftogram__v1__view__init(&row->view);
    for (size_t i = 0, at = 0; i < count; at += parts[i++].text.size + 1) {
        *parts[i].field = (char *)row->texts.data + at;
    }
    return 0;
}
