/* Ids in base32 (RFC 4648, 6) without padding. */
#include "blocks/slack_ids.h"

static const char alphabet[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";

struct slack_id slack_id(char letter, const char *id)
{
    struct slack_id made = {{letter}};
    char *out = made.text + 1;
    const size_t size = strnlen(id, SLACK_OWN_ID_BYTES_MAX);
    uint32_t bits = 0;
    unsigned count = 0;
    for (size_t i = 0; i < size; i++) {
        bits = (bits & 0xff) << 8 | (uint8_t)id[i];
        for (count += 8; count >= 5; count -= 5) {
            *out++ = alphabet[bits >> (count - 5) & 31];
        }
    }
    if (count > 0) {
        *out = alphabet[bits << (5 - count) & 31];
    }
    return made;
}

static bool copy_id(struct bytes id, char out[SLACK_OWN_ID_BYTES_MAX + 1])
{
    if (id.size == 0 || id.size > SLACK_OWN_ID_BYTES_MAX || !bytes_is_utf8(id) ||
        memchr(id.data, '\0', id.size) != NULL) {
        return false;
    }
    memcpy(out, id.data, id.size);
    out[id.size] = '\0';
    return true;
}

bool slack_read_id(struct bytes text, const char *letters, char out[SLACK_OWN_ID_BYTES_MAX + 1])
{
    const char *data = text.data;
    if (text.size == 0 || text.size > SLACK_ID_BYTES_MAX || data[0] == '\0' ||
        strchr(letters, data[0]) == NULL) {
        return false;
    }
    uint8_t id[SLACK_OWN_ID_BYTES_MAX];
    size_t size = 0;
    uint32_t bits = 0;
    unsigned count = 0;
    for (size_t i = 1; i < text.size; i++) {
        const char *digit = memchr(alphabet, data[i], sizeof(alphabet) - 1);
        if (digit == NULL) {
            return false;
        }
        bits = (bits & 0xff) << 5 | (uint32_t)(digit - alphabet);
        count += 5;
        if (count >= 8) {
            count -= 8;
            id[size++] = (uint8_t)(bits >> count);
        }
    }
    /* Each id has one spelling. */
    return count < 5 && (bits & ((1u << count) - 1)) == 0 && copy_id((struct bytes){id, size}, out);
}

bool slack_read_user(struct bytes text, char out[SLACK_OWN_ID_BYTES_MAX + 1])
{
    if (bytes_has_prefix(text, bytes_of_text("@"))) {
        return copy_id((struct bytes){(const char *)text.data + 1, text.size - 1}, out);
    }
    return slack_read_id(text, "UB", out) || copy_id(text, out);
}
