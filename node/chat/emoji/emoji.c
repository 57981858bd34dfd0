/* Valid names and images, and the value of the command. */
#include "chat/emoji/emoji.h"

#include "base/errors.h"
#include "base/image.h"
#include "base/text.h"
#include "chat/command.h"
#include "chat/record_codec.h"

/* The ranges are fixed, because apply must not depend on a version of Unicode. */
static bool is_of_name(uint32_t point)
{
    static const struct {
        uint32_t first;
        uint32_t last;
    } ranges[] = {
        {'a', 'z'},       {'0', '9'},       {'_', '_'},         {'+', '+'},       {'-', '-'},
        {0xdf, 0x61b},    {0x61d, 0x167f},  {0x1681, 0x1fff},   {0x3005, 0xd7ff}, {0xf900, 0xfdff},
        {0xfe70, 0xfefc}, {0xff01, 0xffdc}, {0x20000, 0x3ffff},
    };
    for (size_t i = 0; i < sizeof(ranges) / sizeof(ranges[0]); i++) {
        if (point >= ranges[i].first && point <= ranges[i].last) {
            return true;
        }
    }
    return false;
}

bool emoji_is_name(struct bytes name)
{
    if (name.size == 0 || name.size > EMOJI_NAME_BYTES_MAX) {
        return false;
    }
    for (size_t at = 0, size; at < name.size; at += size) {
        const uint8_t *start = (const uint8_t *)name.data + at;
        size = bytes_utf8_character((struct bytes){start, name.size - at});
        if (size == 0 || !is_of_name(text_code_point((struct bytes){start, size}))) {
            return false;
        }
    }
    return true;
}

bool emoji_fits_format(struct bytes name, unsigned format)
{
    for (size_t i = 0; format < COMMAND_EVIDENCE_FORMAT && i < name.size; i++) {
        if (((const uint8_t *)name.data)[i] >= 0x80) {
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
