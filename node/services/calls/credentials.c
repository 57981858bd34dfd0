/* The credentials for relays. For the nodes' own, the username is the participant's id, and the
 * password a seal of it, so no node has to store or exchange them. The id of a test has TEST_BIT
 * and its expiry in place of the life, and a random index whose last bit tells its sides apart. */
#include "auth/hmac.h"
#include "base/base64.h"
#include "base/cluster_time.h"
#include "base/errors.h"
#include "base/hex.h"
#include "base/random.h"
#include "services/calls/state.h"
#include "services/keyring/keyring.h"

#include <inttypes.h>
#include <string.h>

#define TEST_BIT (UINT64_C(1) << 63)
#define TEST_MS UINT64_C(60000)
/* An outside server cannot learn that a participant has left. */
#define OUTSIDE_MS (UINT64_C(12) * 3600 * 1000)

static_assert(2 * KEYRING_SEAL_BYTES <= CALLS_PASSWORD_BYTES_MAX);

/* A restored cluster uses log indexes again, so the seal also covers the join's `request`. */
static int write_password(const struct keyring_key *key, struct participant_id id,
                          struct bytes request, char out[CALLS_PASSWORD_BYTES_MAX + 1])
{
    uint8_t content[CALLS_ID_BYTES + CALL_REQUEST_BYTES] = {0};
    uint8_t seal[KEYRING_SEAL_BYTES];
    calls_pack_id(id, content);
    if (request.size > 0) {
        memcpy(content + CALLS_ID_BYTES, request.data, request.size);
    }
    const int rc = keyring_seal(key, "relay", (struct bytes){content, sizeof(content)}, seal);
    if (rc == 0) {
        (void)hex_write(seal, sizeof(seal), out);
    }
    return rc;
}

/* ---- issuing ---- */

/* draft-uberti-behave-turn-rest-00, 2.2. */
static int issue_outside(struct work *work, struct participant_id id, uint64_t expires_ms,
                         struct relay_credential *out)
{
    uint8_t mac[HMAC_SHA1_BYTES];
    SCOPED(buf) password = {};
    out->username = arena_printf(&work->arena, "%" PRIu64 ":%s", expires_ms / 1000,
                                 calls_write_id(&work->arena, id));
    const int rc =
        hmac_sha1(work->dispatch->options.calls.turn_secret, bytes_of_text(out->username), mac);
    if (rc != 0) {
        return rc;
    }
    base64_append(&password, (struct bytes){mac, sizeof(mac)}, BASE64_PADDED);
    out->password = arena_text(&work->arena, buf_bytes(&password));
    return buf_failed(&password) ? ERR_NOMEM : 0;
}

static int issue(struct work *work, struct participant_id id, struct bytes request,
                 uint64_t expires_ms, struct relay_credential *out)
{
    if (work->dispatch->options.calls.turn_url_count > 0) {
        return issue_outside(work, id, expires_ms, out);
    }
    struct keyring ring;
    keyring_get(work->dispatch, &ring);
    out->username = calls_write_id(&work->arena, id);
    out->password = arena_new(&work->arena, CALLS_PASSWORD_BYTES_MAX + 1);
    return write_password(&ring.keys[0], id, request, out->password);
}

int calls_issue_credential(struct work *work, uint64_t life,
                           const struct call_participant *participant, struct relay_credential *out)
{
    return issue(work, (struct participant_id){life, participant->joined_index},
                 participant->request, participant->joined_ms + OUTSIDE_MS, out);
}

int calls_issue_test_credentials(struct work *work, struct relay_credential out[2])
{
    const uint64_t expires_ms = (uint64_t)cluster_time_ms() + TEST_MS;
    struct participant_id id = {.life = TEST_BIT | expires_ms};
    random_bytes(&id.index, sizeof(id.index));
    id.index |= TEST_BIT;
    int rc = 0;
    for (size_t side = 0; rc == 0 && side < 2; side++) {
        id.index ^= 1;
        rc = issue(work, id, (struct bytes){0}, expires_ms, &out[side]);
    }
    return rc;
}

/* ---- checking ---- */

static bool fill_grant(struct dispatch *dispatch, struct participant_id id, uint64_t call_index,
                       struct bytes request, struct calls_grant *out)
{
    struct keyring ring;
    keyring_get(dispatch, &ring);
    struct calls_grant grant = {0};
    calls_pack_id((struct participant_id){id.life, call_index}, grant.call);
    calls_pack_id(id, grant.participant);
    for (size_t i = 0; i < ring.count && i < CALLS_PASSWORDS_MAX; i++) {
        if (write_password(&ring.keys[i], id, request, grant.passwords[i]) != 0) {
            return false;
        }
        grant.password_count++;
    }
    *out = grant;
    return true;
}

bool calls_find_grant(struct dispatch *dispatch, struct bytes username, struct calls_grant *out)
{
    char text[2 * CALLS_ID_BYTES + 1] = {0};
    struct participant_id id;
    if (!dispatch->options.calls.is_enabled || username.size != sizeof(text) - 1 ||
        !calls_parse_id(memcpy(text, username.data, username.size), &id)) {
        return false;
    }
    if ((id.life & TEST_BIT) != 0) {
        return (uint64_t)cluster_time_ms() < (id.life & ~TEST_BIT) &&
               fill_grant(dispatch, id, id.index | 1, (struct bytes){0}, out);
    }
    SCOPED(found_call) found = {};
    if (found_call_read(dispatch->chat, id.life, &found) != 0) {
        return false;
    }
    const struct call_participant *participant =
        call_find_participant(&found.participants, id.index);
    return participant != NULL &&
           fill_grant(dispatch, id, found.call.sequence, participant->request, out);
}
