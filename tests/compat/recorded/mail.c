/* Addresses, reset links, and mail about missed messages. */
#include "commands.h"
#include "scenes.h"

#include "chat/mail/mail.h"
#include "chat/notifications/notifications.h"
#include "chat/records/record_queries.h"

#define MAIL(name, ...) mail((struct mail_change){.operation = MAIL_##name, __VA_ARGS__})
#define NOTIFICATIONS(name, ...) \
    notifications((struct notifications_change){.operation = NOTIFICATIONS_##name, __VA_ARGS__})

static struct command mail(struct mail_change change)
{
    struct buf entry = {0};
    mail_encode_command(&change, &entry);
    return decoded(&entry);
}

static struct command notifications(struct notifications_change change)
{
    struct buf entry = {0};
    notifications_encode_command(&change, &entry);
    return decoded(&entry);
}

void record_mail(void)
{
    const struct bytes dee = TEXT("dee"), address = TEXT("dee@example.org"),
                       secret = TEXT("secret");
    EXPECT(NO_EMAIL,
           MAIL(REQUEST_RESET, .user_id = dee, .hash = hash("dee", "reset"), .email = address));
    EXPECT(LOGIN_FAILED, MAIL(SET_EMAIL, .user_id = dee, .hash = hash("dee", "1"), .email = address,
                              .proof = dee));
    DO(MAIL(SET_EMAIL, .user_id = dee, .hash = hash("dee", "1"), .email = TEXT("pat@example.org"),
            .proof = secret));
    EXPECT(EMAIL_TAKEN, MAIL(CONFIRM_EMAIL, .user_id = dee, .hash = hash("dee", "1")));
    DO(MAIL(SET_EMAIL, .user_id = dee, .hash = hash("dee", "2"), .email = address,
            .proof = secret));
    EXPECT(MAIL_CODE_INVALID, MAIL(CONFIRM_EMAIL, .user_id = dee, .hash = hash("dee", "1")));
    DO(MAIL(CONFIRM_EMAIL, .user_id = dee, .hash = hash("dee", "2")));
    DO(MAIL(SET_EMAIL, .user_id = dee, .hash = hash("dee", "3"), .email = TEXT("d@example.org"),
            .proof = secret));
    EXPECT(TOO_MANY_MAILS, MAIL(SET_EMAIL, .user_id = dee, .hash = hash("dee", "4"),
                                .email = address, .proof = secret));
    DO(MAIL(REQUEST_RESET, .user_id = dee, .hash = hash("dee", "reset"), .email = address));
    DO(MAIL(NOTE_SUCCESS, .user_id = none));
    DO(OF_GUESTS(CREATE_INVITE, .actor = TEXT("root"), .uses = 1, .token = hash("root", "mailed"),
                 .options = ACCOUNT_WITH_MAIL, .email = TEXT("unknown@example.org")));
    DO(MAIL(NOTE_FAILURE, .purpose = TEXT("invite"), .error = TEXT("550 unknown")));
    DO(MAIL(NOTE_FAILURE, .user_id = TEXT("cy"), .purpose = TEXT("reset"),
            .error = TEXT("550 unknown")));
    DO(MAIL(REVOKE_INVITE, .hash = hash("root", "mailed")));
}

void record_notifications(void)
{
    const struct bytes dee = TEXT("dee"), key = named("", "mail", NOTIFICATIONS_KEY_BYTES);
    struct buf hours = {0}, people = {0}, memory = {0};
    notification_hours_add(&hours, &(struct notification_hours){1, 540, 1020});
    DO(NOTIFICATIONS(SET, .user_id = TEXT("cy"), .time_zone = TEXT("Europe/Berlin"),
                     .hours = keep(&hours)));
    missed_mail_add(&people, TEXT("cy"), &(struct missed_mail){1, 2, 3});
    missed_mail_add(&people, dee, &(struct missed_mail){4, 0, 6});
    DO(NOTIFICATIONS(PROGRESS, .key = key, .position_ms = (uint64_t)log_time_ms,
                     .people = keep(&people)));

    struct account person;
    uint8_t secret[ACCOUNT_KEY_BYTES], proof[ACCOUNT_KEY_BYTES];
    CHECK(CHAT_READ(chat, &memory, &person, account_record, dee) == 0);
    notifications_derive_secret(key, &person, secret);
    buf_finish(&memory);
    account_subject_key((struct bytes){secret, sizeof(secret)}, proof);
    EXPECT(MAIL_CODE_INVALID,
           NOTIFICATIONS(STOP_MAIL, .user_id = dee, .proof = {secret, sizeof(secret)}));
    DO(NOTIFICATIONS(STOP_MAIL, .user_id = dee, .proof = {proof, sizeof(proof)}));
    DO(NOTIFICATIONS(SET, .user_id = dee));
    DO(NOTIFICATIONS(SET, .user_id = TEXT("bob"), .is_mail_off = 1));
    DO(NOTIFICATIONS(PROGRESS, .position_ms = 0));
}

void record_unsent_mail(void)
{
    const struct bytes dee = TEXT("dee"), address = TEXT("dee@example.org");
    const struct bytes first = hash("dee", "notice"), second = hash("dee", "taken");
    log_time_ms += (int64_t)MAIL_HOUR_MS;
    DO(MAIL(SET_EMAIL, .user_id = dee, .hash = hash("dee", "5"), .email = TEXT("e@example.org"),
            .proof = TEXT("secret")));
    DO(MAIL(CANCEL_EMAIL, .user_id = dee, .hash = hash("dee", "5")));
    DO(MAIL(REQUEST_RESET, .user_id = dee, .hash = hash("dee", "unsent"), .email = address));
    DO(MAIL(OWE_NOTICE, .user_id = dee, .hash = first, .email = address, .error = TEXT("notice")));
    DO(MAIL(RENEW_OWED, .user_id = dee, .hash = first));
    EXPECT(MAIL_CODE_INVALID, MAIL(TAKE_OWED, .user_id = dee, .hash = second, .proof = first));
    log_time_ms += (int64_t)MAIL_LEASE_MAX_MS;
    DO(MAIL(TAKE_OWED, .user_id = dee, .hash = second, .proof = first));
    DO(MAIL(TAKE_OWED, .user_id = dee, .hash = hash("dee", "resent"),
            .proof = hash("dee", "unsent")));
    DO(MAIL(SETTLE_OWED, .user_id = dee, .hash = second));
}

static struct command mailed_invite(const char *name, const char *address)
{
    const struct admin_event event = {TEXT("root"), TEXT("CreateInvite"), .list = EVENTS_OF_ADMINS,
                                      .is_conditional = 1};
    return with_event(
        event, from("root", OF_GUESTS(CREATE_INVITE, .actor = TEXT("root"), .uses = 1,
                                      .token = hash("root", name), .options = ACCOUNT_WITH_MAIL,
                                      .email = TEXT(address))));
}

void record_known_addresses(void)
{
    DO(mailed_invite("replaced", "wes@example.org"));
    DO(MAIL(SETTLE_INVITE, .hash = hash("root", "replaced")));
    DO(mailed_invite("settled", "wes@example.org"));
    DO(MAIL(SETTLE_INVITE, .hash = hash("root", "settled")));
    DO(ACCOUNT(REGISTER, .user_id = TEXT("wes"), .password = TEXT("secret"),
               .proof = hash("root", "settled"), .token = hash("wes", "session")));
    DO(disabling("wes"));
    EXPECT(EMAIL_OF_DISABLED_USER, mailed_invite("refused", "wes@example.org"));
    DO(mailed_invite("failed", "xia@example.org"));
    DO(MAIL(REVOKE_INVITE, .hash = hash("root", "failed")));
}

static struct command language(const char *who, const char *tag, bool is_suggestion)
{
    const struct language_change change = {
        {.operation = NOTIFICATIONS_SET, .user_id = TEXT(who)}, TEXT(tag), is_suggestion};
    struct buf entry = {0};
    language_encode_command(&change, &entry);
    return decoded(&entry);
}

void record_languages(void)
{
    DO(language("bob", "de", true));
    DO(language("bob", "fr", true));
    DO(language("bob", "", false));
    DO(language("cy", "ja", false));
}
