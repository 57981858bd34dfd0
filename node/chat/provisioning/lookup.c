/* The user names of people, provisioned or not. */
#include "chat/provisioning/lookup.h"

#include "base/errors.h"
#include "chat/accounts/account_email.h"
#include "chat/accounts/addresses.h"

#include <string.h>

static char to_lower(char c)
{
    return (char)(c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c);
}

bool lookup_is_same_name(struct bytes a, struct bytes b)
{
    size_t same = 0;
    while (a.size == b.size && same < a.size &&
           to_lower(((const char *)a.data)[same]) == to_lower(((const char *)b.data)[same])) {
        same++;
    }
    return a.size == b.size && same == a.size;
}

/* The keys must end with the ids. */
static int list_ids(const struct record_reader *reader, struct record_key prefix, size_t count_max,
                    struct buf *out)
{
    struct record_key key = {0};
    struct buf value = {0};
    int rc = 0;
    for (size_t count = 0; rc == 0 && count < count_max; count++) {
        rc = reader->next(reader->chat, &prefix, &key, &value);
        if (rc == 0) {
            account_list_add(out, (struct bytes){key.data + prefix.size, key.size - prefix.size});
        }
    }
    buf_finish(&value);
    rc = rc == ERR_NOT_FOUND ? 0 : rc;
    return rc == 0 && buf_failed(out) ? ERR_NOMEM : rc;
}

int lookup_index(const struct record_reader *reader, enum provisioned_index index,
                 const uint8_t hash[ACCOUNT_HASH_BYTES], struct buf *out)
{
    return list_ids(reader, RECORD_PREFIX(provisioned_index_record, index, hash),
                    LOOKUP_MATCHES_MAX, out);
}

int lookup_address(const struct record_reader *reader, struct bytes email, struct buf *out)
{
    if (email.size == 0 || email.size > ACCOUNT_EMAIL_BYTES_MAX) {
        return 0;
    }
    struct buf holders = {0};
    int rc = reader->read(reader->chat, account_key_of_email(email), &holders);
    const struct bytes id = account_sole_holder(buf_bytes(&holders));
    if (rc == 0 && id.size > 0) {
        account_list_add(out, id);
    } else if (rc == 0 && holders.size == 0) {
        uint8_t memory[ACCOUNT_HASH_BYTES];
        const uint8_t *hash = address_hash(email, memory);
        rc = list_ids(reader, RECORD_PREFIX(restricted_address_record, hash, ADDRESS_OF_DISABLED),
                      1, out);
    }
    buf_finish(&holders);
    return rc == 0 && buf_failed(out) ? ERR_NOMEM : rc;
}

/* User names are unique, so an address serves only one person, and only if the provider has given
 * it to nobody. */
static int describe(const struct record_reader *reader, struct provisioned_person *person)
{
    const struct account *account = &person->account;
    struct buf ids = {0};
    int rc = lookup_address(reader, account->email, &ids);
    if (rc == 0 && ids.size > 0) {
        rc = lookup_index(reader, PROVISIONED_BY_USER_NAME,
                          address_hash(account->email, person->hash), &ids);
    }
    const bool has_address =
        ids.size == account->id.size + 1 && account_list_has(buf_bytes(&ids), account->id);
    const struct bytes user_name = has_address ? account->email : account->id;
    person->user = (struct provisioned_user){
        .texts = {[PROVISIONED_USER_NAME] = user_name,
                  [PROVISIONED_DISPLAY_NAME] = account->name,
                  [PROVISIONED_EMAIL] = account->email},
        .folded = {[PROVISIONED_USER_NAME] = {address_hash(user_name, person->hash),
                                              sizeof(person->hash)},
                   [PROVISIONED_DISPLAY_NAME] = account->folded},
    };
    buf_finish(&ids);
    return rc;
}

int lookup_person(const struct record_reader *reader, struct bytes user_id,
                  struct provisioned_person *out)
{
    struct buf *account = &out->memory[0];
    struct buf *user = &out->memory[1];
    if (!account_is_id(user_id)) {
        return ERR_NOT_FOUND;
    }
    int rc = reader->read(reader->chat, RECORD_KEY(account_record, user_id), account);
    if (rc != 0 || account->size == 0) {
        return rc != 0 ? rc : ERR_NOT_FOUND;
    }
    rc = RECORD_DECODE(account_record, buf_bytes(account), &out->account);
    if (rc != 0 || !provisioning_covers(&out->account)) {
        return rc != 0 ? rc : ERR_NOT_FOUND;
    }
    rc = reader->read(reader->chat, RECORD_KEY(provisioned_user_record, user_id), user);
    if (rc != 0) {
        return rc;
    }
    if (user->size == 0) {
        return describe(reader, out);
    }
    rc = RECORD_DECODE(provisioned_user_record, buf_bytes(user), &out->user);
    if (out->user.texts[PROVISIONED_USER_NAME].size == 0) { /* somebody else has got it */
        out->user.texts[PROVISIONED_USER_NAME] = out->account.id;
    }
    return rc;
}

void lookup_finish(struct provisioned_person *person)
{
    buf_finish(&person->memory[0]);
    buf_finish(&person->memory[1]);
}

/* The person whose address or id it is, if they have no other user name. */
static int find_unprovisioned(const struct record_reader *reader, struct bytes user_name,
                              struct buf *out)
{
    struct buf ids = {0};
    int rc = lookup_address(reader, user_name, &ids);
    if (ids.size == 0 && user_name.size <= ACCOUNT_ID_BYTES_MAX) {
        for (size_t i = 0; i < user_name.size; i++) {
            buf_append_byte(&ids, (uint8_t)to_lower(((const char *)user_name.data)[i]));
        }
        buf_append_byte(&ids, 0);
    }
    struct bytes list = buf_bytes(&ids);
    struct bytes id = {0};
    struct provisioned_person person = {0};
    (void)account_list_next(&list, &id);
    rc = rc == 0 && buf_failed(&ids) ? ERR_NOMEM : rc;
    rc = rc == 0 ? lookup_person(reader, id, &person) : rc;
    if (rc == 0 && lookup_is_same_name(person.user.texts[PROVISIONED_USER_NAME], user_name)) {
        account_list_add(out, id);
    }
    lookup_finish(&person);
    buf_finish(&ids);
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

int lookup_user_name(const struct record_reader *reader, struct bytes user_name,
                     const uint8_t hash[ACCOUNT_HASH_BYTES], struct buf *out)
{
    const size_t size = out->size;
    int rc = list_ids(
        reader, RECORD_PREFIX(provisioned_index_record, PROVISIONED_BY_USER_NAME, hash), 1, out);
    rc = rc == 0 && out->size == size ? find_unprovisioned(reader, user_name, out) : rc;
    return rc == 0 && buf_failed(out) ? ERR_NOMEM : rc;
}
