/* Guests, groups, and the name, logo and links of the organization. */
#include "commands.h"
#include "scenes.h"

#include "chat/groups/group.h"
#include "chat/organization/links.h"
#include "chat/organization/organization.h"

void record_guests(void)
{
    const struct bytes ann = TEXT("ann"), eve = TEXT("eve");
    EXPECT(DIRECT_CHANNEL,
           OF_GUESTS(CREATE_INVITE, .actor = ann, .uses = 1, .token = hash("", ""),
                     .channels = LIST(DIRECT), .options = ACCOUNT_WITH_CONFIGURED_ACTOR));
    DO(OF_GUESTS(CREATE_INVITE, .actor = ann, .uses = 1, .token = hash("gus", "invite"),
                 .options = ACCOUNT_WITH_CONFIGURED_ACTOR | ACCOUNT_WITH_GUEST | ACCOUNT_WITH_MAIL,
                 .email = TEXT("gus@example.org"), .channels = LIST("club\0" ROOM),
                 .until_ms = (uint64_t)log_time_ms + 5000));
    DO(ACCOUNT(REGISTER, .user_id = TEXT("gus"), .password = TEXT("secret"),
               .proof = hash("gus", "invite"), .token = hash("gus", "session")));
    DO(say("club", "bob", LIST("gus"), false));
    DO(say("general", "bob", LIST("gus"), false));
    DO(OF_GUESTS(IMPORT, .user_id = TEXT("visitor"), .proof = hash("source", "visitor"),
                 .options = ACCOUNT_WITH_GUEST));

    const struct command demotion =
        by_admin("SetGuest", "eve",
                 OF_GUESTS(SET_GUEST, .user_id = eve, .options = ACCOUNT_WITH_GUEST,
                           .channels = LIST("team")));
    DO(demotion);
    DO(demotion);
    finish_guests();
    finish_upkeep();
    DO(by_admin("SetGuest", "eve", OF_GUESTS(SET_GUEST, .user_id = eve)));
    log_time_ms += 5000;
    finish_guests();
}

static struct command group(enum group_operation operation, const char *group_id,
                            struct bytes members)
{
    struct buf value = {0};
    group_change_encode(&(struct group_change){operation, TEXT(group_id),
                                               operation == GROUP_SET ? TEXT("A group") : none,
                                               .members = members},
                        &value);
    return by_admin(operation == GROUP_SET ? "SetGroup" : "DeleteGroup", group_id,
                    COMMAND(GROUP, .value = keep(&value)));
}

void record_groups(void)
{
    EXPECT(USER_EXISTS, group(GROUP_SET, "bob", none));
    EXPECT(USER_NOT_FOUND, group(GROUP_SET, "oncall", LIST("nobody")));
    DO(group(GROUP_SET, "oncall", LIST("ann\0bob")));
    DO(group(GROUP_SET, "oncall", LIST("ann\0cy\0dee")));
    EXPECT(USER_EXISTS, ACCOUNT(CREATE_BOT, .user_id = TEXT("oncall")));
    const uint64_t sequence = DO(say("general", "bob", LIST("oncall\0eve"), false));
    DO(about(MESSAGE_EDIT, sequence, say("general", "bob", LIST("oncall"), false)));
    DO(group(GROUP_SET, "dissolved", LIST("bob")));
    DO(group(GROUP_DELETE, "dissolved", none));
    EXPECT(GROUP_NOT_FOUND, group(GROUP_DELETE, "dissolved", none));
}

void record_organization(void)
{
    const struct organization_change changes[] = {
        {TEXT("First"), TEXT("logo")}, {none, none}, {TEXT("Second"), TEXT("image")}};
    for (size_t i = 0; i < sizeof(changes) / sizeof(changes[0]); i++) {
        struct buf entry = {0};
        organization_encode_command(&changes[i], &entry);
        DO(by_admin("SetOrganization", "", decoded(&entry)));
    }
}

void record_links(void)
{
    const struct links all = {TEXT("https://example.org/call/{id}"),
                              LIST("PAY-\0https://example.org/{id}")};
    const struct links changes[] = {all, {none, none}, all};
    for (size_t i = 0; i < sizeof(changes) / sizeof(changes[0]); i++) {
        struct buf entry = {0};
        links_encode_command(&changes[i], &entry);
        DO(by_admin("SetLinks", "", decoded(&entry)));
    }
}
