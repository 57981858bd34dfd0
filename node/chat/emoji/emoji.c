/* Valid names and images, and the value of the command. */
#include "chat/emoji/emoji.h"

#include "base/errors.h"
#include "base/image.h"
#include "chat/record_codec.h"

bool emoji_is_name(struct bytes name)
{
    static const char signs[] = "abcdefghijklmnopqrstuvwxyz0123456789_+-";
    if (name.size == 0 || name.size > EMOJI_NAME_BYTES_MAX) {
        return false;
    }
    for (size_t i = 0; i < name.size; i++) {
        if (memchr(signs, ((const uint8_t *)name.data)[i], sizeof(signs) - 1) == NULL) {
            return false;
        }
    }
    return true;
}

const char *emoji_find_image_problem(struct bytes image)
{
    const struct image header = image_describe(image);
    if (header.content_type != NULL && image.size > EMOJI_IMAGE_BYTES_MAX) {
        return "must be at most 256 KiB";
    }
    if (header.width == 0 || header.height == 0) {
        return "must be a PNG, GIF, JPEG or WebP file";
    }
    return header.width > EMOJI_PIXELS_MAX || header.height > EMOJI_PIXELS_MAX
               ? "must be at most 512 pixels wide and high"
               : NULL;
}

struct bytes emoji_version_of(struct bytes image, uint8_t memory[ACCOUNT_KEY_BYTES])
{
    account_subject_key(image, memory);
    return (struct bytes){memory, EMOJI_VERSION_BYTES};
}

static const struct record_field fields[] = {
    RECORD_NUMBER(emoji_change, operation),
    RECORD_BYTES(emoji_change, actor_id, ACCOUNT_SUBJECT_BYTES_MAX),
    RECORD_NUMBER(emoji_change, is_admin),
    RECORD_BYTES(emoji_change, name, EMOJI_NAME_BYTES_MAX),
    RECORD_BYTES(emoji_change, content, EMOJI_IMAGE_BYTES_MAX),
};

void emoji_change_encode(const struct emoji_change *change, struct buf *out)
{
    record_encode(fields, RECORD_COUNT(fields), change, out);
}

static bool has_valid_content(const struct emoji_change *change)
{
    const struct bytes content = change->content;
    switch (change->operation) {
    case EMOJI_ADD_IMAGE:
        return content.size > 0;
    case EMOJI_ADD_ALIAS:
        return emoji_is_name(content);
    case EMOJI_ADD_STANDARD_ALIAS:
        return content.size > 0 && content.size <= EMOJI_TARGET_BYTES_MAX && bytes_is_utf8(content);
    case EMOJI_DELETE:
        return content.size == 0;
    default:
        return false;
    }
}

int emoji_change_decode(struct bytes value, struct emoji_change *out)
{
    if (record_decode(fields, RECORD_COUNT(fields), value, out) != 0) {
        return ERR_CORRUPT;
    }
    const bool has_actor = out->actor_id.size > 0 && bytes_is_utf8(out->actor_id);
    return has_actor && emoji_is_name(out->name) && has_valid_content(out) ? 0 : ERR_CORRUPT;
}
