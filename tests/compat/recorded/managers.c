/* What a channel's managers do: policies, the trash, and making it private. */
#include "commands.h"
#include "scenes.h"

#include "chat/policy/policy.h"

static struct command policy(const char *who, uint64_t claims, const char *channel, uint64_t rules,
                             struct bytes posters)
{
    struct buf value = {0};
    policy_change_encode(&(struct policy_change){claims, rules, TEXT(channel), posters}, &value);
    return with_event(event_of(who, "SetChannelPolicy", channel),
                      from(who, COMMAND(SET_POLICY, .value = keep(&value))));
}

static struct command claiming(uint8_t claims, struct command command)
{
    command.claims = SENDER_IS_STATED | claims;
    return command;
}

void record_policies(void)
{
    const uint64_t all =
        RULES_ARE_SET | RULE_POSTING | RULE_REPLYING | RULE_EVERYONE | RULE_CURATING;
    DO(creation("news", "ann"));
    EXPECT(FORBIDDEN, policy("bob", CLAIM_CREATE, "news", all, none));
    DO(policy("ann", CLAIM_CREATE, "news", all, LIST("cy")));
    DO(policy("ann", CLAIM_CREATE, "news", all, LIST("cy")));
    const uint64_t root = DO(claiming(SENDER_HAS_CREATE, say("news", "ann", none, true)));
    DO(claiming(0, say("news", "cy", none, false)));
    EXPECT(CHANNEL_RESTRICTED, claiming(0, say("news", "bob", none, false)));
    EXPECT(CHANNEL_RESTRICTED,
           claiming(0, reply(THREAD_ONLY, root, say("news", "bob", none, false))));
    DO(claiming(0, about(MESSAGE_REACTION, root, from("bob", message("news", "bob", "+")))));
    EXPECT(CHANNEL_RESTRICTED,
           claiming(0, member_change(COMMAND_SET_TOPIC, "news", "bob", TEXT("mine"))));
    DO(claiming(SENDER_HAS_MANAGE, member_change(COMMAND_SET_TOPIC, "news", "root", TEXT("news"))));
    DO(claiming(SENDER_HAS_CREATE,
                ATTEND("ann", "news", PIN, .target_sequence = root, .setting = 1)));
    const struct command batch =
        claiming(SENDER_HAS_MANAGE, from("root", message("news", "root", "in a batch")));
    send_batch(COMMAND_OK, &batch, &batch, 1);

    DO(policy("root", CLAIM_MANAGE, "news", RULES_ARE_SET | RULE_EVERYONE, none));
    DO(claiming(0, say("news", "bob", LIST("cy"), true)));
    EXPECT(FORBIDDEN, policy("ann", CLAIM_CREATE, "news", 0, none));
    EXPECT(OTHERS_HAVE_WRITTEN, policy("ann", CLAIM_CREATE, "club", all, none));
    DO(policy("ann", REACH_PRIVATE, LEFT, all, none));
    EXPECT(CHANNEL_RESTRICTED, say(LEFT, "cy", none, false));
    DO(policy("ann", REACH_PRIVATE, LEFT, 0, none));
}

static struct command expiry(const char *channel)
{
    struct buf value = {0};
    struct admin_event event = event_of("ann", "DeleteChannel", channel);
    event.is_indirect = 1;
    trash_change_encode(&(struct trash_change){TRASH_EXPIRE, TEXT(channel), .keep_ms = 1000},
                        &value);
    return with_event(event, COMMAND(TRASH, .value = keep(&value)));
}

void record_trash(void)
{
    const struct command emptying =
        COMMAND(DELETE_CHANNEL, .channel_id = TEXT("emptied"), .is_from_trash = true);
    DO(creation("expired", "ann"));
    DO(say("expired", "ann", LIST("bob"), false));
    DO(trash("ann", CLAIM_CREATE, TRASH_PUT, "expired"));
    EXPECT(CHANNEL_NOT_FOUND, say("expired", "ann", none, false));
    EXPECT(CHANNEL_IN_TRASH, creation("expired", "bob"));
    DO(trash("ann", CLAIM_CREATE, TRASH_RESTORE, "expired"));
    DO(trash("ann", CLAIM_CREATE, TRASH_RESTORE, "expired"));
    DO(trash("ann", CLAIM_CREATE, TRASH_PUT, "expired"));
    EXPECT(CHANNEL_NOT_FOUND, expiry("expired"));
    log_time_ms += 1000;
    DO(expiry("expired"));

    DO(creation("emptied", "ann"));
    (void)converse("emptied");
    DO(ATTEND("root", "emptied", SET_DEFAULT, .setting = 1));
    EXPECT(CHANNEL_NOT_FOUND, emptying);
    DO(trash("root", CLAIM_MANAGE, TRASH_PUT, "emptied"));
    EXPECT(FORBIDDEN, trash("ann", CLAIM_CREATE, TRASH_RESTORE, "emptied"));
    DO(emptying);
    drop_stale_records(NULL);
    DO(trash("ann", REACH_PRIVATE, TRASH_PUT, LEFT));
}

void record_making_private(void)
{
    DO(creation("moved", "ann"));
    (void)converse("moved");
    DO(attachment("moved", "bob", upload("moved", "bob", "of a moved channel")));
    DO(new_hook(HOOK_INCOMING, "moved", "dee", "of a moved channel"));
    EXPECT(DEFAULT_CHANNEL, moving("team", MOVED, CLAIM_MANAGE, LIST("ann")));
    EXPECT(OTHERS_HAVE_WRITTEN, moving("moved", MOVED, CLAIM_CREATE, LIST("ann")));
    EXPECT(USER_NOT_FOUND, moving("moved", MOVED, CLAIM_MANAGE, LIST("ann\0nobody")));
    DO(moving("moved", MOVED, CLAIM_MANAGE, LIST("ann\0cy")));
    finish_moves();
    EXPECT(CHANNEL_MOVED, creation("moved", "bob"));
    DO(say(MOVED, "cy", LIST("ann\0bob"), false));
}
