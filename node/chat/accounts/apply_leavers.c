#include "chat/accounts/apply_leavers.h"

#include "chat/channels/apply_access.h"

static bool find_open_invite(struct record_access *records, struct bytes id,
                             struct account_token *out)
{
    return id.size == ACCOUNT_KEY_BYTES && records_get_token(records, id.data, out) &&
           out->kind == ACCOUNT_INVITE && !records_is_expired(records, out->expires_ms) &&
           !records_is_expired(records, out->guest_until_ms);
}

void leavers_note_invite(struct record_access *records, struct bytes user_id,
                         const struct account_token *invite)
{
    const struct bytes id = {invite->hash.data, invite->hash.size > 0 ? ACCOUNT_KEY_BYTES : 0};
    struct account_token rest;
    if (records_has_identity_rules(records) && find_open_invite(records, id, &rest)) {
        uint8_t subject[ACCOUNT_KEY_BYTES];
        account_subject_key(user_id, subject);
        struct account_origin origin = records_get_origin(records, subject);
        origin.invite = id;
        RECORDS_PUT(records, &origin, account_origin_record, subject);
    }
}

static bool find_own_invite(struct record_access *records, struct bytes user_id,
                            struct account_token *out)
{
    uint8_t subject[ACCOUNT_KEY_BYTES];
    account_subject_key(user_id, subject);
    return find_open_invite(records, records_get_origin(records, subject).invite, out);
}

bool leavers_has_invite(struct record_access *records, struct bytes user_id)
{
    struct account_token invite;
    return find_own_invite(records, user_id, &invite);
}

const char *leavers_describe(struct record_access *records, struct bytes user_id, bool is_disabled)
{
    return !is_disabled                           ? "enabled"
           : leavers_has_invite(records, user_id) ? "disabled " LEAVERS_ENDED_INVITE
                                                  : "disabled";
}

bool leavers_end_invite(struct record_access *records, struct bytes user_id)
{
    struct account_token invite;
    if (!find_own_invite(records, user_id, &invite)) {
        return false;
    }
    records_end_tokens(records, invite.owner,
                       (struct records_choice){.kind = ACCOUNT_INVITE, .only = invite.hash.data});
    return true;
}

void leavers_prepare_return(struct record_access *records, struct account *account)
{
    if (!records_has_identity_rules(records) || (account->flags & ACCOUNT_IS_BOT) != 0) {
        return;
    }
    records_end_tokens(records, account->id, (struct records_choice){0});
    if (account_has_left_provider(account) && account->email.size > 0 &&
        records_get(records, account_key_of_email(account->email)).size > 0) {
        account->email = (struct bytes){0};
        account->flags &= ~(uint64_t)ACCOUNT_HAS_PROVEN_EMAIL;
    }
}
