/* Private and direct channels. */
#include "commands.h"
#include "scenes.h"

void record_private_channels(void)
{
    DO(by("bob", COMMAND(CREATE_PRIVATE, .channel_id = TEXT(ROOM), .name = TEXT("room"),
                         .value = TEXT("topic"), .payload = LIST("bob\0cy"), .has_retention = true,
                         .retention = {.max_messages = 500},
                         .flags = CONVERSATION_SINCE_JOIN | CONVERSATION_NEEDS_ACCOUNTS)));
    DO(by("ann", COMMAND(CREATE_PRIVATE, .channel_id = TEXT(DIRECT), .payload = LIST("ann\0cy"),
                         .flags = CONVERSATION_IS_DIRECT)));
    DO(by("cy", COMMAND(CREATE_PRIVATE, .channel_id = TEXT(CLOSED), .payload = LIST("ann\0cy"),
                        .flags = CONVERSATION_IS_DIRECT)));
    DO(from("bob", message(ROOM, "bob", "before ann")));
    EXPECT(CHANNEL_NOT_FOUND, from("ann", message(ROOM, "ann", "outside")));
    struct command adding =
        member_change(COMMAND_ADD_MEMBERS, ROOM, "bob", LIST("ann\0dee\0guest"));
    adding.flags = CONVERSATION_NEEDS_ACCOUNTS;
    EXPECT(USER_NOT_FOUND, adding);
    adding.flags = 0;
    DO(adding);
    EXPECT(FORBIDDEN, member_change(COMMAND_REMOVE_MEMBER, ROOM, "ann", TEXT("guest")));
    struct command managed = member_change(COMMAND_REMOVE_MEMBER, ROOM, "root", TEXT("guest"));
    managed.reach |= REACH_MANAGE | REACH_NOT_PUBLIC;
    DO(managed);
    struct command relayed = from("ann", message(ROOM, "bob", "relayed"));
    relayed.reach |= REACH_NAMES_OTHER;
    EXPECT(AUTHOR_MISMATCH, relayed);
    relayed.reach |= REACH_ACCESS;
    relayed.sender_id = TEXT("ann");
    DO(relayed);
    EXPECT(NOT_MEMBER, member_change(COMMAND_SET_OWNER, ROOM, "bob", TEXT("guest")));
    DO(member_change(COMMAND_SET_OWNER, ROOM, "bob", TEXT("cy")));
    struct command handover = member_change(COMMAND_SET_OWNER, ROOM, "cy", TEXT("ann"));
    handover.minds_leavers = true;
    DO(handover);
    DO(member_change(COMMAND_SET_TOPIC, ROOM, "cy", TEXT("another")));
    DO(member_change(COMMAND_SET_TOPIC, "general", "ann", TEXT("all")));
    EXPECT(NOT_PRIVATE, member_change(COMMAND_ADD_MEMBERS, "general", "ann", LIST("bob")));
    EXPECT(DIRECT_CHANNEL, member_change(COMMAND_ADD_MEMBERS, DIRECT, "ann", LIST("bob")));
    DO(by("dee", COMMAND(CREATE_PRIVATE, .channel_id = TEXT(CLOSED), .payload = LIST("dee\0bob"))));
    struct command leaving = member_change(COMMAND_REMOVE_MEMBER, CLOSED, "dee", TEXT("dee"));
    leaving.minds_leavers = true;
    DO(leaving);
    DO(member_change(COMMAND_REMOVE_MEMBER, CLOSED, "bob", TEXT("bob")));
}
