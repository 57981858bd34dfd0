/* What a mail address says about its person, whichever way they come in. For the files of apply,
 * with the chat's lock held. Before COMMAND_RESTRICTIONS_FORMAT, nothing is found or changed.
 *
 * An address is *barred* when its restriction has to outlast the invite or the account that has it.
 * Its keyed hash is then stored like that of an erased identity.
 *
 * From format 14 on, the address of somebody whom the provider has deleted is *freed*, and so is
 * one that a leaver of the provider has lost. It still refuses newcomers, but not provisioned ones.
 */
#ifndef RAFTOGRAM_CHAT_APPLY_ADDRESSES_H
#define RAFTOGRAM_CHAT_APPLY_ADDRESSES_H

#include "chat/apply_record_access.h"

/* Indexes the accounts and invites of earlier formats. Errors: those of the store. */
[[nodiscard]] int addresses_build_indexes(struct chat *chat, uint64_t now_ms);

/* What holds for a new account with the address, if no admin has chosen otherwise. */
struct address_check {
    bool is_refused;
    bool is_guest;
    uint64_t guest_until_ms;
    struct account_token invite; /* the open one that decides; without a hash: none */
};
struct address_check addresses_check(struct record_access *records, struct bytes email);
/* The same for an account that the provider creates or changes. */
struct address_check addresses_check_provided(struct record_access *records, struct bytes email);
bool addresses_has_disabled(struct record_access *records, struct bytes email);
/* True if claiming this account by its address would evade the restriction of another one. */
bool addresses_refuses_claim(struct record_access *records, const struct account *account);
/* An admin has created an account with the address, which is then no longer barred. */
void addresses_readmit(struct record_access *records, struct bytes email);

/* An admin's invite has succeeded: ends the earlier ones of its address. */
void addresses_settle_invite(struct record_access *records, const struct account_token *invite);
/* Ends the invites of the account's address, which include the admins' links for the account. */
void addresses_end_invites(struct record_access *records, const struct account *account);
/* The account loses its address, by a change or an erasure. Removes what else has it. */
void addresses_release(struct record_access *records, const struct account *account);

/* True if the invite, which has just been added, is within ADDRESS_REPLACEMENTS_MAX. */
bool addresses_may_exceed_limit(struct record_access *records, const struct account_token *invite);

#endif
