/* What sessions remember, and the ways back in that end when a person leaves. */
#include "commands.h"
#include "scenes.h"

#include "chat/activity/activity.h"
#include "chat/mail/mail.h"

static struct command single_sign_on(const char *who, const char *session, const char *email,
                                     uint64_t age_ms)
{
    return EXTENDED(ENROL, .user_id = TEXT(who), .roles = LIST("member"), .email = TEXT(email),
                    .proof = hash(who, "issuer"), .token = hash(who, session), .device = 0x21,
                    .authenticated_ms = (uint64_t)log_time_ms - age_ms);
}

static struct command address_change(const char *who, const char *session)
{
    struct buf entry = {0};
    mail_encode_command(&(struct mail_change){.operation = MAIL_SET_EMAIL,
                                              .user_id = TEXT(who),
                                              .hash = hash(who, "code"),
                                              .email = TEXT("new@example.org"),
                                              .proof = hash(who, session)},
                        &entry);
    return decoded(&entry);
}

void record_sessions(void)
{
    DO(ACCOUNT(LOGIN, .user_id = TEXT("bob"), .proof = TEXT("secret"),
               .token = hash("bob", "phone"), .device = 0x12));
    DO(single_sign_on("yan", "old", "yan@example.org", ACCOUNT_RECENT_LOGIN_MS));
    EXPECT(LOGIN_FAILED, address_change("yan", "old"));
    DO(single_sign_on("yan", "recent", "yan@example.org", 0));
    DO(address_change("yan", "recent"));
    EXPECT(NOT_CONNECTED, single_sign_on("twin", "session", "pat@example.org", 0));

    char token[ACCOUNT_ID_BYTES_MAX + 1];
    struct buf report = {0};
    log_time_ms += DAY_MS;
    activity_name_token(hash("bob", "phone").data, token);
    activity_report_add(&report, TEXT(token), activity_day_of(log_time_ms));
    DO(COMMAND(ACTIVITY, .value = keep(&report)));
}

static struct command by_link(const char *link, const char *who)
{
    return ACCOUNT(REGISTER, .user_id = TEXT(who), .password = TEXT("secret"),
                   .proof = hash("root", link), .token = hash(who, "session"));
}

/* A shared invite ends with anybody who came by it, and enabling them revives no session. */
void record_leavers(void)
{
    const struct bytes root = TEXT("root"), zed = TEXT("zed");
    DO(ACCOUNT(CREATE_INVITE, .actor = root, .uses = 5, .token = hash("root", "shared")));
    DO(by_link("shared", "zed"));
    DO(by_admin("SetDisabled", "zed", disabling("zed")));
    EXPECT(INVITE_INVALID, by_link("shared", "zed2"));
    DO(by_admin("SetDisabled", "zed", ACCOUNT(SET_DISABLED, .user_id = zed)));
    EXPECT(TOKEN_NOT_FOUND,
           ACCOUNT(REVOKE, .actor = zed, .proof = named("zed", "session", ACCOUNT_KEY_BYTES)));

    DO(OF_GUESTS(CREATE_INVITE, .actor = root, .uses = 5, .token = hash("root", "of guests"),
                 .options = ACCOUNT_WITH_GUEST, .channels = LIST("club"),
                 .until_ms = (uint64_t)log_time_ms + DAY_MS));
    DO(by_link("of guests", "gil"));
    DO(OF_GUESTS(SET_GUEST, .user_id = TEXT("gil"), .options = ACCOUNT_WITH_GUEST,
                 .until_ms = (uint64_t)log_time_ms + 1000));
    log_time_ms += 1000;
    finish_guests();
    EXPECT(INVITE_INVALID, by_link("of guests", "gil2"));
}
