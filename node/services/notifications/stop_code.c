/* Writes and reads the code of an unsubscribe link. */
#include "services/notifications/stop_code.h"

#include "base/base64.h"
#include "base/errors.h"
#include "services/keyring/keyring.h"

#include <string.h>

#define PURPOSE "unsubscribe"

void stop_code_append(struct dispatch *dispatch, struct bytes key, const struct account *account,
                      struct buf *out)
{
    struct keyring ring;
    uint8_t secret[ACCOUNT_KEY_BYTES];
    uint8_t seal[KEYRING_SEAL_BYTES] = {0};
    keyring_get(dispatch, &ring);
    notifications_derive_secret(key, account, secret);
    out->failed |=
        keyring_seal(&ring.keys[0], PURPOSE, (struct bytes){secret, sizeof(secret)}, seal) != 0;
    buf_append(out, account->id.data, account->id.size);
    buf_append_byte(out, '.');
    base64_append(out, (struct bytes){seal, ACCOUNT_KEY_BYTES}, BASE64_URL);
}

bool stop_code_parse(const char *text, struct stop_code *out)
{
    const char *dot = strchr(text, '.');
    if (dot == NULL || base64_decoded_size(bytes_of_text(dot + 1)) != sizeof(out->seal) ||
        !base64_decode(bytes_of_text(dot + 1), BASE64_URL, out->seal)) {
        return false;
    }
    out->user_id = (struct bytes){text, (size_t)(dot - text)};
    return account_is_id(out->user_id);
}

int stop_code_check(struct dispatch *dispatch, struct bytes key, const struct account *account,
                    const struct stop_code *code, uint8_t proof[ACCOUNT_KEY_BYTES])
{
    if (key.size != NOTIFICATIONS_KEY_BYTES || (account->flags & ACCOUNT_IS_ERASED) != 0) {
        return ERR_NOT_FOUND;
    }
    struct keyring ring;
    uint8_t memory[ACCOUNT_KEY_BYTES];
    const struct bytes secret = {memory, sizeof(memory)};
    keyring_get(dispatch, &ring);
    notifications_derive_secret(key, account, memory);
    int rc = keyring_check(&ring, PURPOSE, secret, (struct bytes){code->seal, sizeof(code->seal)});
    if (rc == 0) {
        account_subject_key(secret, proof);
    }
    return rc;
}
