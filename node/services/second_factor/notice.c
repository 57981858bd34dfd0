/* Whoever has stolen a password or a session must not change the factor unnoticed. */
#include "services/second_factor/notice.h"

#include "base/log.h"
#include "base/table_hash.h"
#include "chat/accounts/account_queries.h"
#include "dispatch/handler.h"
#include "services/languages/languages.h"
#include "services/mail/mail.h"
#include "services/second_factor/second_factor.h"

#include <stdio.h>
#include <string.h>

#define HOUR_NS (3600 * NS_PER_S)

/* Adding and removing a factor in a loop must not flood the relay. */
static bool take_turn(struct factor_notices *notices, const char *user_id)
{
    const uint64_t now_ns = clock_monotonic_ns(clock_system());
    struct factor_notice_slot *slot =
        &notices->slots[table_hash(user_id, strlen(user_id)) % FACTOR_NOTICE_SLOTS];
    pthread_mutex_lock(&notices->lock);
    if (now_ns >= slot->until_ns || strcmp(slot->user_id, user_id) != 0) {
        *slot = (struct factor_notice_slot){.until_ns = now_ns + HOUR_NS};
        (void)snprintf(slot->user_id, sizeof(slot->user_id), "%s", user_id);
    }
    const bool has_turn = slot->count < FACTOR_NOTICES_PER_HOUR_MAX;
    slot->count += has_turn;
    pthread_mutex_unlock(&notices->lock);
    return has_turn;
}

static void write_notice(const struct work *work, bool is_added, struct mail *mail)
{
    const char *actor = work->call->caller.principal->subject;
    SCOPED(buf) site = {};
    mail_append_site_name(work->dispatch, &site);
    mail->language = languages_choose(work->dispatch, bytes_of_text(mail->user_id));
    TRANSLATE(&mail->subject, mail->language,
              is_added ? N_("Your second factor for {site} was added")
                       : N_("Your second factor for {site} was removed"),
              "site", buf_text(&site));
    mail->subject.failed |= buf_failed(&site);
    mail_add_heading(mail, buf_bytes(&mail->subject));
    if (is_added) {
        MAIL_TRANSLATE(mail, N_("Your account {user} now needs a code from an authenticator app."),
                       "user", mail->user_id);
    } else {
        MAIL_TRANSLATE(mail, N_("The password alone now opens your account {user}."), "user",
                       mail->user_id);
    }
    if (strcmp(actor, mail->user_id) != 0) {
        MAIL_TRANSLATE(mail, N_("The admin {name} has made this change."), "name", actor);
    }
    MAIL_TRANSLATE(mail, N_("If you did not expect this, tell an admin at once."));
}

void factor_send_notice(struct work *work, const char *user_id, bool is_added,
                        void (*respond)(struct work *work))
{
    struct dispatch *dispatch = work->dispatch;
    if (!mail_options_of(dispatch).is_on) {
        respond(work);
        return;
    }
    SCOPED(buf) memory = {};
    struct account account;
    struct mail *mail = NULL;
    const int rc = chat_find_account(dispatch->chat, bytes_of_text(user_id), &memory, &account);
    const bool is_due = rc != 0 || account.email.size > 0;
    if (rc == 0 && is_due &&
        take_turn(dispatch_state_of(dispatch, &second_factor_service), user_id)) {
        mail = mail_create(MAIL_BACKGROUND, "notice", account.email, account.id);
    }
    if (mail != NULL) {
        mail->owner = dispatch_owner_of(&work->call->caller);
        write_notice(work, is_added, mail);
    } else if (is_due) {
        log_warn("accounts", "a change of a second factor was not mailed",
                 LOG_STR("event", "factor_notice_skipped"), LOG_STR("user", user_id));
    }
    work->request.result.items = (struct bytes){0}; /* no longer valid on this thread */
    mail_send_notice(work, mail, respond);
}
