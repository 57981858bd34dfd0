/* The service `mail`: sends invites, reset links and security notices, and confirms addresses.
 * Other services send their mail through it. The SMTP client is in node/mail/. */
#ifndef RAFTOGRAM_SERVICES_MAIL_H
#define RAFTOGRAM_SERVICES_MAIL_H

#include "mail/mail.h"

struct account;
struct dispatch;
struct work;

extern const struct service mail_service;

/* ---- for other services. Any thread ---- */

struct mail_options {
    bool is_on; /* dispatch->options.public_url is then set */
    uint64_t delay_ns;
    uint64_t missed_per_day; /* 0: no limit */
    bool includes_text;
};
struct mail_options mail_options_of(const struct dispatch *dispatch);

/* As mailer_submit(). Failures are logged, counted and shown by GetMailStatus. Every done() has run
 * before any service's finish(). */
[[nodiscard]] int mail_send(struct dispatch *dispatch, struct mail *mail);
/* Appends what mails call this cluster: the organization's name, or else the host of
 * http.public_url. May read the store. */
void mail_append_site_name(struct dispatch *dispatch, struct buf *out);

/* These fail the call if mail is off, or if `email` is not a valid address. False: the call has
 * been ended. */
[[nodiscard]] bool mail_check_enabled(struct work *work);
[[nodiscard]] bool mail_check_address(struct work *work, struct bytes email);

/* An invite that the caller has created. */
struct mail_invite {
    struct bytes email;
    const char *url;
    const char *user_id;  /* empty: it creates an account */
    const char *language; /* a tag; empty: that of the account */
    bool is_unclaimed;
    int64_t expires_ms;
    const uint8_t *hash; /* of its code; lasts as long as the call */
};
/* Mails the invite, and calls `respond`, on any thread, once the relay has accepted it. On failure
 * it ends the call, and revokes the invite unless the mail may still arrive. May read the store. */
void mail_send_invite(struct work *work, const struct mail_invite *invite,
                      void (*respond)(struct work *work));

/* The same for the code that confirms an address of the caller. */
void mail_send_confirmation(struct work *work, struct bytes email, const char *code,
                            void (*respond)(struct work *work));

/* Returns a notice to the account's current address that `email` replaces it; NULL if none is
 * needed. May read the store. */
[[nodiscard]] struct mail *mail_create_notice(struct dispatch *dispatch,
                                              const struct account *account, struct bytes email);
/* The same for a used reset link, which also sets the address to `email` unless that is empty. */
[[nodiscard]] struct mail *mail_create_reset_notice(struct dispatch *dispatch,
                                                    const struct account *account,
                                                    struct bytes email);
/* Stores a notice in the log, so that it is sent even if this node fails, and then calls `respond`.
 * Takes ownership of `mail`, which may be NULL. Because its text enters the log, it must contain no
 * secret code, and must suit mail/plain.h. The call's command must have had no deadline. Otherwise
 * a caller could have it applied after the call has ended, without a notice. */
void mail_send_notice(struct work *work, struct mail *mail, void (*respond)(struct work *work));

/* ---- for the daemon ---- */

struct mail_settings {
    struct mail_relay *relay; /* NULL: mail is off */
    uint64_t delay_ns;
    uint64_t missed_per_day; /* 0: no limit */
    bool includes_text;
};

/* Replaces the settings, and takes the reference to their relay. Any thread. */
void dispatch_set_mail(struct dispatch *dispatch, const struct mail_settings *settings);
/* Resumes unsent resets and notices. After dispatch_attach(). Errors: ERR_NOMEM. */
[[nodiscard]] int dispatch_start_mail(struct dispatch *dispatch);

#endif
