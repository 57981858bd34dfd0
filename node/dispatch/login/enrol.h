/* Finds or creates the account of a person whom the OpenID provider has identified. For the files
 * of dispatch. */
#ifndef RAFTOGRAM_DISPATCH_ENROL_H
#define RAFTOGRAM_DISPATCH_ENROL_H

#include "auth/account.h"
#include "chat/accounts/account.h"
#include "dispatch/dispatch.h"

/* The memory is the caller's until done(). */
struct enrolment {
    /* In: the person, with `profile` and with the provider's `sub` as subject. Kept by the caller.
     */
    const struct principal *person;
    const char *address;       /* the client's, for the audit log; valid until done() */
    bool is_login;             /* set the account's roles, and create a session */
    struct bytes ticket;       /* not empty: a login that connects to this ticket's account */
    struct bytes stated_email; /* the claim, verified or not; only read during enrol() */
    bool keeps_email;          /* the account does not take even a verified address */
    uint16_t device;           /* see base/device.h */
    /* Runs once, on any thread, possibly inside enrol(). Must not block. */
    void (*done)(struct enrolment *enrolment);
    /* Out. The rest is valid if `status` is OK. */
    bool offers_email; /* the login gave no address, so the person may confirm one by mail */
    char offered_email[ACCOUNT_EMAIL_BYTES_MAX + 1]; /* the provider's suggestion; may be empty */
    struct dispatch_status status;
    char user_id[AUTH_SUBJECT_BYTES_MAX + 1];
    struct auth_secret session;
    int64_t expires_ms;
};

/* Any thread. Ends within DISPATCH_DEADLINE_MAX_MS. */
void enrol(struct dispatch *dispatch, struct enrolment *enrolment);

#endif
