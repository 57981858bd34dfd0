/* The sorted set of a guest's channels. */
#include "auth/guest.h"

#include "auth/auth_internal.h"

#include <stdlib.h>
#include <string.h>

static int compare_ids(const void *a, const void *b)
{
    return bytes_compare(*(const struct bytes *)a, *(const struct bytes *)b);
}

static struct principal_guest *create_set(struct bytes channels)
{
    size_t count = 0;
    for (size_t i = 0; i < channels.size; i++) {
        count += ((const char *)channels.data)[i] == '\0';
    }
    struct principal_guest *guest =
        malloc(sizeof(*guest) + count * sizeof(guest->channels[0]) + channels.size);
    if (guest == NULL) {
        return NULL;
    }
    guest->is_end_user = false;
    char *text = (char *)&guest->channels[count];
    if (channels.size > 0) {
        memcpy(text, channels.data, channels.size);
    }
    for (size_t i = 0; i < count; i++) {
        guest->channels[i] = bytes_of_text(text);
        text += guest->channels[i].size + 1;
    }
    qsort(guest->channels, count, sizeof(guest->channels[0]), compare_ids);
    guest->channel_count = count;
    return guest;
}

static int create_guest(const struct auth_rules *rules, struct principal *credential,
                        struct bytes subject, struct bytes channels, struct principal **out)
{
    CHECK(credential->guest == NULL);
    struct principal_guest *guest = create_set(channels);
    struct principal *principal = NULL;
    int rc = guest == NULL ? ERR_NOMEM
                           : principal_create_with(credential->kind, subject, rules, 0,
                                                   credential->expires_ms, &credential->profile,
                                                   (struct bytes){0}, &principal);
    if (rc != 0) {
        free(guest);
        return rc;
    }
    memcpy(principal->credential, credential->credential, sizeof(principal->credential));
    memcpy(principal->token, credential->token, sizeof(principal->token));
    principal->standing.has_account = true;
    guest->credential = principal_keep(credential);
    principal->guest = guest;
    *out = principal;
    return 0;
}

int auth_from_guest(const struct auth_rules *rules, struct principal *credential,
                    struct bytes channels, struct principal **out)
{
    return create_guest(rules, credential, bytes_of_text(credential->subject), channels, out);
}

int auth_from_end_user(const struct auth_rules *rules, struct principal *credential,
                       struct bytes user_id, struct principal **out)
{
    const int rc = create_guest(rules, credential, user_id, (struct bytes){0}, out);
    if (rc == 0) {
        (*out)->guest->is_end_user = true;
    }
    return rc;
}

size_t auth_guest_seek(const struct principal_guest *guest, struct bytes id)
{
    size_t low = 0;
    size_t high = guest->channel_count;
    while (low < high) {
        const size_t middle = low + (high - low) / 2;
        if (bytes_compare(guest->channels[middle], id) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

bool auth_guest_has(const struct principal_guest *guest, struct bytes id)
{
    const size_t at = auth_guest_seek(guest, id);
    return at < guest->channel_count && bytes_equal(guest->channels[at], id);
}

bool principal_has_same_rights(const struct principal *a, const struct principal *b)
{
    if (a->guest == NULL || b->guest == NULL) {
        return a->guest == b->guest && a->role_bits == b->role_bits;
    }
    bool is_same = a->guest->channel_count == b->guest->channel_count;
    for (size_t i = 0; is_same && i < a->guest->channel_count; i++) {
        is_same = bytes_equal(a->guest->channels[i], b->guest->channels[i]);
    }
    return is_same;
}

bool principal_is_end_user(const struct principal *principal)
{
    return principal != NULL && principal->guest != NULL && principal->guest->is_end_user;
}
