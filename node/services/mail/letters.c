/* Each link starts with http.public_url, never with anything from a request, and has its code in
 * the fragment, which a browser sends to no server. */
#include "services/mail/letters.h"

#include "base/utc.h"
#include "chat/accounts/account_email.h"
#include "chat/accounts/account_queries.h"
#include "chat/mail/mail.h"
#include "dispatch/handler.h"
#include "services/languages/languages.h"

#include <stdio.h>

struct letter {
    struct mail *mail;
    const char *site;
    struct buf site_memory;
    struct buf url;
};

static struct letter begin(struct dispatch *dispatch, struct mail *mail)
{
    struct letter letter = {.mail = mail};
    mail->language = languages_choose(dispatch, bytes_of_text(mail->user_id));
    mail_append_site_name(dispatch, &letter.site_memory);
    letter.site = buf_text(&letter.site_memory);
    buf_append_text(&letter.url, dispatch->options.public_url);
    return letter;
}

/* Sets the subject too. The text may have {site} and {name}. */
static void add_heading(const struct letter *letter, const char *text, const char *name)
{
    struct mail *mail = letter->mail;
    TRANSLATE(&mail->subject, mail->language, text, "site", letter->site, "name", name);
    mail_add_heading(mail, buf_bytes(&mail->subject));
}

static struct mail *end(struct letter *letter)
{
    letter->mail->subject.failed |= buf_failed(&letter->site_memory) || buf_failed(&letter->url);
    buf_finish(&letter->site_memory);
    buf_finish(&letter->url);
    return letter->mail;
}

static void append_name(struct dispatch *dispatch, const char *subject, struct buf *out)
{
    SCOPED(buf) memory = {};
    struct account account;
    if (chat_find_account(dispatch->chat, bytes_of_text(subject), &memory, &account) == 0 &&
        account.name.size > 0) {
        buf_append(out, account.name.data, account.name.size);
    } else {
        buf_append_text(out, subject);
    }
}

static void add_expiry(struct mail *mail, int64_t expires_ms)
{
    const struct utc_text until = utc_format(expires_ms, UTC_MINUTES);
    SCOPED(buf) text = {};
    TRANSLATE(
        &text, mail->language,
        N_("The link works once, until {time}. It is only for you, so do not forward this mail."),
        "time", until.text);
    mail_add_note(mail, buf_text(&text), NULL, NULL);
    mail_add_note(mail, N_("Replies to this mail are not read."), NULL, NULL);
    mail->subject.failed |= buf_failed(&text);
}

struct mail *letter_invite(struct dispatch *dispatch, const char *inviter,
                           const struct mail_invite *invite)
{
    const bool is_reset = invite->user_id[0] != '\0' && !invite->is_unclaimed;
    struct mail *mail = mail_create(MAIL_AWAITED, is_reset ? "reset" : "invite", invite->email,
                                    bytes_of_text(invite->user_id));
    struct letter letter = begin(dispatch, mail);
    const struct language *chosen = language_find(bytes_of_text(invite->language));
    mail->language = chosen != NULL ? chosen : mail->language;
    SCOPED(buf) name = {};
    append_name(dispatch, inviter, &name);
    if (is_reset) {
        add_heading(&letter, N_("Set a new password for {site}"), "");
        MAIL_TRANSLATE(
            mail, N_("{name} has sent you a link to set a new password for your account {user}."),
            "name", buf_text(&name), "user", invite->user_id);
    } else {
        add_heading(&letter, N_("{name} invites you to {site}"), buf_text(&name));
        if (invite->is_unclaimed) {
            MAIL_TRANSLATE(
                mail, N_("Your account {user} is ready. Choose a password, and join the chat."),
                "user", invite->user_id);
        } else {
            MAIL_TRANSLATE(mail, N_("Create your account, and join the chat."));
        }
    }
    mail_add_button(mail, is_reset ? N_("Set a new password") : N_("Accept the invite"),
                    invite->url);
    add_expiry(mail, invite->expires_ms);
    return end(&letter);
}

struct mail *letter_reset(struct dispatch *dispatch, const struct account *account,
                          const char *code)
{
    struct mail *mail = mail_create(MAIL_BACKGROUND, "reset", account->email, account->id);
    struct letter letter = begin(dispatch, mail);
    mail->version = account->password_index;
    buf_printf(&letter.url, "#invite=%s&user=%s", code, mail->user_id);
    add_heading(&letter, N_("Reset your password for {site}"), "");
    MAIL_TRANSLATE(mail, N_("Somebody has asked to reset the password of your account {user}."),
                   "user", mail->user_id);
    mail_add_button(mail, N_("Set a new password"), buf_text(&letter.url));
    mail_add_note(
        mail,
        N_("The link works once, for an hour. If you did not ask for it, ignore this mail: "
           "your password stays as it is."),
        NULL, NULL);
    return end(&letter);
}

/* Any member can have it sent to any address, so it has no text of theirs but the user id. */
struct mail *letter_confirm(struct dispatch *dispatch, const char *user_id, struct bytes email,
                            const char *code)
{
    struct mail *mail = mail_create(MAIL_AWAITED, "confirm", email, bytes_of_text(user_id));
    struct letter letter = begin(dispatch, mail);
    buf_printf(&letter.url, "#confirm=%s", code);
    add_heading(&letter, N_("Confirm your address for {site}"), "");
    MAIL_TRANSLATE(mail,
                   /* NOLINTNEXTLINE(bugprone-suspicious-missing-comma): one text */
                   N_("Confirm that {address} is the address of your account {user}. The chat then "
                      "sends your mail there."),
                   "address", mail->to, "user", user_id);
    mail_add_button(mail, N_("Confirm this address"), buf_text(&letter.url));
    mail_add_note(mail,
                  N_("The link works for a day. With single sign-on, open it before you log out or "
                     "log in again. If this is not your account, ignore this mail."),
                  NULL, NULL);
    return end(&letter);
}

struct mail *mail_create_notice(struct dispatch *dispatch, const struct account *account,
                                struct bytes email)
{
    if (account->email.size == 0 || account_has_email(account, email) ||
        !mail_options_of(dispatch).is_on) {
        return NULL;
    }
    struct mail *mail = mail_create(MAIL_BACKGROUND, "notice", account->email, account->id);
    struct letter letter = begin(dispatch, mail);
    char address[MAIL_ADDRESS_BYTES_MAX + 1];
    (void)snprintf(address, sizeof(address), "%.*s", (int)email.size, (const char *)email.data);
    add_heading(&letter, N_("Your address for {site} has changed"), "");
    MAIL_TRANSLATE(mail,
                   /* NOLINTNEXTLINE(bugprone-suspicious-missing-comma): one text */
                   N_("The address of your account {user} is now {address}. This one gets no more "
                      "mail, and no longer logs you in."),
                   "user", mail->user_id, "address", address);
    MAIL_TRANSLATE(mail, N_("If you did not expect this, tell an admin at once."));
    return end(&letter);
}

struct mail *mail_create_reset_notice(struct dispatch *dispatch, const struct account *account,
                                      struct bytes email)
{
    if (email.size > 0 && !account_has_email(account, email)) {
        return mail_create_notice(dispatch, account, email);
    }
    if (!mail_may_reset(account) || !mail_options_of(dispatch).is_on) {
        return NULL;
    }
    struct mail *mail = mail_create(MAIL_BACKGROUND, "notice", account->email, account->id);
    struct letter letter = begin(dispatch, mail);
    add_heading(&letter, N_("Your password for {site} has changed"), "");
    MAIL_TRANSLATE(mail,
                   N_("A link has been used to set a new password for your account {user}. Its "
                      "other sessions and its API tokens have ended."),
                   "user", mail->user_id);
    MAIL_TRANSLATE(mail, N_("If you did not expect this, tell an admin at once."));
    return end(&letter);
}

struct mail *letter_test(struct dispatch *dispatch, struct bytes email)
{
    struct letter letter =
        begin(dispatch, mail_create(MAIL_AWAITED, "test", email, (struct bytes){0}));
    add_heading(&letter, N_("Test mail from {site}"), "");
    MAIL_TRANSLATE(letter.mail, N_("Mail works. If this one was filed as spam, check the SPF and "
                                   "DKIM records of the sender's domain."));
    mail_add_button(letter.mail, N_("Open the chat"), buf_text(&letter.url));
    return end(&letter);
}
