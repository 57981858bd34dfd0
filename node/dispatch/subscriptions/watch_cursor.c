/* A cursor is a sealed struct watch_position. Log indexes would show how busy hidden channels are.
 * Its key is derived from all that must be the same when it is used, so that any other cursor
 * simply does not open. */
#include "auth/account.h"
#include "auth/rights_text.h"
#include "base/base64.h"
#include "base/errors.h"
#include "base/version.h"
#include "dispatch/subscriptions/watch.h"

#include <string.h>

enum { BEGUN_AT = 8, UNREAD_AT = 16, DEFERRED_AT = 17, POSITION_BYTES = 18 };

static_assert(ATTENTION_UNREAD_MAX <= UINT8_MAX, "the count takes one byte");
static_assert(SEALED_KEY_BYTES == AUTH_DIGEST_BYTES, "the key is a digest");

static void append_part(struct buf *out, const char *text)
{
    buf_append(out, text, strlen(text) + 1);
}

bool watch_cursor_derive_key(struct watch *watch)
{
    const struct dispatch_subscription *subscription = watch->subscription;
    struct dispatch *dispatch = subscription->reader->dispatch;
    const struct channel_lister *lister = &watch->lister;
    struct store_meta meta;
    chat_get_meta(dispatch->chat, &meta);
    if (lister->is_for_other || lister->is_personal ||
        memcmp(&meta.secret, &client_id_no_secret, sizeof(meta.secret)) == 0) {
        return false;
    }
    /* The last is the part of the rest that comes from the configuration. */
    const uint8_t flags[] = {subscription->is_badges_only,
                             subscription->wants_hidden,
                             subscription->defers_end_users,
                             subscription->wants_permissions,
                             lister->is_limited,
                             dispatch->options.calls.is_enabled};
    SCOPED(buf) input = {};
    append_part(&input, "WatchChannels cursor " RAFTOGRAM_VERSION);
    buf_append(&input, &meta.secret, sizeof(meta.secret));
    /* A restored cluster has the secret of its backup, but another id. */
    buf_append(&input, meta.cluster_id, sizeof(meta.cluster_id));
    buf_append(&input, flags, sizeof(flags));
    append_part(&input, watch_reader_id(watch));
    append_part(&input, watch_prefix(watch));
    if (lister->view.principal != NULL) {
        auth_append_rights(lister->view.rules, lister->view.principal, &input);
    }
    auth_digest(buf_bytes(&input), watch->resume.key);
    return !buf_failed(&input);
}

int watch_cursor_write(const struct watch *watch, struct buf *out)
{
    const struct watch_position *position = &watch->resume.position;
    uint8_t plain[POSITION_BYTES];
    uint8_t sealed[POSITION_BYTES + SEALED_EXTRA_BYTES];
    store_u64(plain, position->index);
    store_u64(plain + BEGUN_AT, position->begun);
    plain[UNREAD_AT] = (uint8_t)position->inbox_unread;
    plain[DEFERRED_AT] = position->has_deferred;
    const int rc = sealed_make(watch->resume.key, (struct bytes){plain, sizeof(plain)}, sealed);
    if (rc != 0) {
        return rc;
    }
    base64_append(out, (struct bytes){sealed, sizeof(sealed)}, BASE64_URL);
    buf_append_byte(out, 0);
    return buf_failed(out) ? ERR_NOMEM : 0;
}

bool watch_cursor_read(const struct watch *watch, struct bytes text, struct watch_position *out)
{
    uint8_t plain[POSITION_BYTES];
    uint8_t sealed[POSITION_BYTES + SEALED_EXTRA_BYTES];
    if (base64_decoded_size(text) != sizeof(sealed) || !base64_decode(text, BASE64_URL, sealed) ||
        !sealed_open(watch->resume.key, sealed, plain, sizeof(plain))) {
        return false;
    }
    *out = (struct watch_position){.index = load_u64(plain),
                                   .begun = load_u64(plain + BEGUN_AT),
                                   .inbox_unread = plain[UNREAD_AT],
                                   .has_deferred = plain[DEFERRED_AT] != 0};
    return true;
}
