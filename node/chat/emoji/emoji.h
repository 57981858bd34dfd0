/* Custom emoji: their limits, their records and their command. Which names are standard is not part
 * of the state, because it changes with Unicode: the service decides that. */
#ifndef RAFTOGRAM_CHAT_EMOJI_H
#define RAFTOGRAM_CHAT_EMOJI_H

#include "chat/accounts/account.h"

#define EMOJI_NAME_BYTES_MAX 62   /* with its colons, it fits a reaction */
#define EMOJI_TARGET_BYTES_MAX 96 /* a standard name may have a skin tone */
#define EMOJI_IMAGE_BYTES_MAX (256u << 10)
#define EMOJI_PIXELS_MAX 512
#define EMOJI_VERSION_BYTES 8
#define EMOJI_ALIASES_MAX 1000 /* of one image; one command deletes them all */

/* Aliases count as emoji. The limits on names include the deleted ones. */
#define EMOJI_SHARE_COUNT_MAX 100
#define EMOJI_SHARE_BYTES_MAX (5u << 20)
#define EMOJI_SHARE_NAMES_MAX 1000
#define EMOJI_COUNT_MAX 10000
#define EMOJI_BYTES_MAX (256u << 20)
#define EMOJI_NAMES_MAX 100000 /* the second half is reserved for admins */

struct emoji {
    struct bytes creator_id;
    struct bytes alias_of; /* never another alias */
    struct bytes version;  /* of its image or its target's; empty for an alias of a standard one */
    uint64_t size_bytes;   /* 0 for an alias */
};
RECORD_TYPE(emoji_record, struct emoji, struct bytes name);
RECORD_TYPE(emoji_image_record, struct bytes, struct bytes name);
/* Sorted names, each followed by a 0 byte. */
RECORD_TYPE(emoji_aliases_record, struct bytes, struct bytes target);
/* The id of the creator, toward whose share the name still counts. */
RECORD_TYPE(emoji_deleted_record, struct bytes, struct bytes name);

struct emoji_usage {
    uint64_t count;
    uint64_t bytes;
    uint64_t names;
};
RECORD_TYPE(emoji_share_record, struct emoji_usage, const uint8_t *subject);
RECORD_TYPE(emoji_total_record, struct emoji_usage, void);

/* Returns the name under which its image is stored. */
static inline struct bytes emoji_image_name(struct bytes name, const struct emoji *emoji)
{
    return emoji->alias_of.size > 0 ? emoji->alias_of : name;
}

static inline bool emoji_has_custom_target(const struct emoji *emoji)
{
    return emoji->alias_of.size > 0 && emoji->version.size > 0;
}

#define EMOJI_NAME_RULE "1 to 62 bytes of a-z, 0-9, _, +, - and letters beyond ASCII"

bool emoji_is_name(struct bytes name);
/* Before command format 14, names are ASCII. */
bool emoji_fits_format(struct bytes name, unsigned format);
/* Returns NULL, or why it is no emoji's image, as in "must be at most 256 KiB". */
const char *emoji_find_image_problem(struct bytes image);
/* Returns a view of `memory`. */
struct bytes emoji_version_of(struct bytes image, uint8_t memory[ACCOUNT_KEY_BYTES]);

/* ---- the command. The result of an addition has its struct emoji as `items` ---- */

enum emoji_operation {
    EMOJI_ADD_IMAGE = 1,
    EMOJI_ADD_ALIAS = 2,
    EMOJI_ADD_STANDARD_ALIAS = 3,
    EMOJI_DELETE = 4,
};

struct emoji_change {
    uint64_t operation;
    struct bytes actor_id;
    uint64_t is_admin;
    struct bytes name;
    struct bytes content; /* the image, or the target's name */
};
void emoji_change_encode(const struct emoji_change *change, struct buf *out);
/* Errors: ERR_CORRUPT. */
[[nodiscard]] int emoji_change_decode(struct bytes value, struct emoji_change *out);

#endif
