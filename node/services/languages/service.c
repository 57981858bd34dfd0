/* People's languages, and the default. */
#include "chat/notifications/notifications.h"
#include "chat/records/record_queries.h"
#include "dispatch/handler.h"
#include "services/languages/languages.h"

#include <stdio.h>

static_assert(LANGUAGE_TAG_BYTES_MAX == NOTIFICATIONS_LANGUAGE_BYTES_MAX, "a record holds any tag");

struct languages_state {
    const struct language *_Atomic fallback; /* NULL: English */
};

const struct service languages_service = {.state_size = sizeof(struct languages_state)};

int languages_read_tag(struct dispatch *dispatch, struct bytes user_id,
                       char out[LANGUAGE_TAG_BYTES_MAX + 1])
{
    const struct reader_key reader = reader_key_of(user_id);
    SCOPED(buf) memory = {};
    struct notification_language stored;
    const int rc = CHAT_READ(dispatch->chat, &memory, &stored, language_record, &reader);
    if (rc == 0) {
        (void)snprintf(out, LANGUAGE_TAG_BYTES_MAX + 1, "%.*s", (int)stored.tag.size,
                       stored.tag.size > 0 ? (const char *)stored.tag.data : "");
    }
    return rc;
}

const struct language *languages_choose(struct dispatch *dispatch, struct bytes user_id)
{
    struct languages_state *state = dispatch_state_of(dispatch, &languages_service);
    char tag[LANGUAGE_TAG_BYTES_MAX + 1] = "";
    if (user_id.size > 0) {
        (void)languages_read_tag(dispatch, user_id, tag);
    }
    const struct language *own = language_find(bytes_of_text(tag));
    const struct language *fallback = atomic_load(&state->fallback);
    return own != NULL ? own : fallback != NULL ? fallback : LANGUAGE_ENGLISH;
}

bool languages_check_tag(struct work *work, const char *tag)
{
    return tag[0] == '\0' || language_is_tag(bytes_of_text(tag)) ||
           work_refuse_field(
               work, "INVALID_FIELD",
               "language must be a BCP 47 tag of at most 64 bytes, such as de or pt-BR");
}

void dispatch_set_language(struct dispatch *dispatch, const char *tag)
{
    struct languages_state *state = dispatch_state_of(dispatch, &languages_service);
    atomic_store(&state->fallback, language_find(bytes_of_text(tag)));
}
