/* Profiles and keywords. */
#include "commands.h"
#include "scenes.h"

#include "chat/keywords/keywords.h"
#include "chat/profiles/profile.h"

static struct command profile(const char *who, uint64_t fields, struct profile texts)
{
    struct buf entry = {0};
    profile_encode_command(
        &(struct profile_change){TEXT(who), fields, TEXT("New Name"), TEXT("new name"), texts},
        &entry);
    return decoded(&entry);
}

void record_profiles(void)
{
    const uint64_t all = PROFILE_TITLE | PROFILE_PRONOUNS | PROFILE_PHONE;
    const struct profile full = {TEXT("Editor"), TEXT("they/them"), TEXT("+1 555 0100")};
    DO(profile("bob", all | PROFILE_NAME, full));
    DO(profile("bob", PROFILE_PHONE, (struct profile){0}));
    DO(profile("ann", PROFILE_TITLE, full));
    DO(profile("ann", all, (struct profile){0}));
    DO(profile("zed", all, full));
    EXPECT(USER_NOT_FOUND, profile("cy", all, full));
    EXPECT(IS_END_USER, profile(CUSTOMER, all, full));
}

/* Without a `language`, the stored one stays. */
static struct command keywords(const char *who, const char *language, struct bytes words)
{
    const struct notifications_change set = {
        .operation = NOTIFICATIONS_SET, .user_id = TEXT(who), .is_mail_off = 1};
    struct buf entry = {0};
    keywords_encode_command(
        &(struct keywords_change){{set, .tag = TEXT(language)}, language[0] != '\0', words},
        &entry);
    return decoded(&entry);
}

void record_keywords(void)
{
    DO(keywords("ann", "de", LIST("Outage\0release notes")));
    DO(keywords("ann", "", LIST("Outage\0release notes")));
    DO(keywords("bob", "", LIST("lunch")));
    DO(keywords("bob", "", none));
    EXPECT(ACCOUNT_CHANGED, keywords("nobody", "", LIST("lunch")));

    /* An erasure removes both the profile and the keywords. */
    DO(keywords("zed", "", LIST("lunch")));
    DO(disabling("zed"));
    DO(erasure("zed", true));
    finish_erasures();
}
