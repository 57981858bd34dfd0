/* An application's end users, and metadata. */
#include "commands.h"
#include "scenes.h"

#include "chat/attention/join_change.h"
#include "chat/channels/claims.h"
#include "chat/end_users/end_user.h"
#include "chat/metadata/metadata.h"
#include "chat/metadata/metadata_change.h"

#include <string.h>

/* Apply moves the second id into the block of the first. */
#define PROPOSED "eu--ffffff000000000000000002"
#define SHOPPER "eu--000001000000000000000002"

static struct command end_user(enum end_user_operation operation, const char *subject,
                               const char *new_id, const char *name, struct bytes metadata)
{
    struct buf entry = {0};
    end_user_change_append_command(
        &(struct end_user_change){operation, TEXT(subject), TEXT(new_id), TEXT(name), metadata},
        &entry);
    return decoded(&entry);
}

/* Valid alone, but too large beside another entry. */
static struct bytes largest_metadata(void)
{
    static char value[METADATA_TEXT_BYTES_MAX];
    struct buf metadata = {0};
    memset(value, 'v', sizeof(value) - 1);
    metadata_add(&metadata, (struct metadata_entry){"k", value});
    return keep(&metadata);
}

static void create_end_users(void)
{
    DO(end_user(END_USER_SET, "customer", CUSTOMER, "First", LIST("city\0Oslo\0plan\0free")));
    DO(end_user(END_USER_SET, "customer", PROPOSED, "Second", LIST("city\0\0plan\0paid")));
    EXPECT(METADATA_TOO_LARGE,
           end_user(END_USER_SET, "customer", PROPOSED, "", largest_metadata()));
    EXPECT(USER_EXISTS, end_user(END_USER_SET, "bob", PROPOSED, "", none));
    EXPECT(USER_DISABLED, end_user(END_USER_ENROL, "CN=service", PROPOSED, "", none));
    DO(end_user(END_USER_ENROL, "shopper", PROPOSED, "Shopper", none));
    DO(end_user(END_USER_ENROL, "shopper", PROPOSED, "Ignored", none));

    EXPECT(USER_EXISTS, ACCOUNT(CREATE_BOT, .user_id = TEXT("customer")));
    EXPECT(USER_EXISTS, ACCOUNT(CREATE_BOT, .user_id = TEXT("eu--bot")));
    DO(EXTENDED(IMPORT, .user_id = TEXT("eu--imported"), .proof = hash("source", "prefixed")));
    EXPECT(IS_END_USER, ACCOUNT(SET_ROLES, .user_id = TEXT(CUSTOMER), .roles = LIST("member")));
    DO(EXTENDED(SET_AVATAR, .user_id = TEXT(CUSTOMER), .image = TEXT("picture")));
    DO(subscription(CUSTOMER, "no session", "https://push.example.org/4"));
}

void record_end_users(void)
{
    create_end_users();
    DO(by("ann", COMMAND(CREATE_PRIVATE, .channel_id = TEXT(SUPPORT),
                         .payload = LIST("ann\0" CUSTOMER), .shares_reads = true)));
    EXPECT(USER_NOT_FOUND, member_change(COMMAND_ADD_MEMBERS, SUPPORT, "ann", LIST("shopper")));
    DO(with_event(event_of("ann", "AddMembers", SUPPORT),
                  member_change(COMMAND_ADD_MEMBERS, SUPPORT, "ann", LIST(SHOPPER))));
    struct buf value = {0};
    join_change_encode(
        &(struct join_change){JOINS_ADD, JOINS_BY_MANAGE, TEXT("club"), LIST(CUSTOMER)}, &value);
    EXPECT(IS_END_USER, from("root", COMMAND(CHANGE_JOINS, .value = keep(&value))));
    DO(marking(SUPPORT, "ann", DO(say(SUPPORT, CUSTOMER, LIST("ann\0bob"), false))));

    const struct command direct =
        COMMAND(CREATE_PRIVATE, .channel_id = TEXT(CUSTOMER_DIRECT),
                .payload = LIST("app\0" CUSTOMER), .flags = CONVERSATION_IS_DIRECT);
    EXPECT(IS_END_USER, by("app", direct));
    DO(by(CUSTOMER, direct));
    EXPECT(IS_END_USER, say(CUSTOMER_DIRECT, CUSTOMER, none, false));

    DO(attachment(SUPPORT, CUSTOMER, upload(SUPPORT, CUSTOMER, "receipt")));
    DO(beginning(FILE_BEGIN, SUPPORT, CUSTOMER, "large"));
    struct command write =
        from(CUSTOMER, UPLOAD(WRITE, "", named("", "", 500), .ids = id(CUSTOMER, "large")));
    EXPECT(END_USER_FILE_QUOTA, write);
    write.payload = TEXT("data");
    write.share = 7;
    EXPECT(END_USER_FILE_QUOTA, write);
}

void record_end_user_erasure(void)
{
    DO(say(SUPPORT, SHOPPER, none, false));
    DO(disabling(SHOPPER));
    DO(erasure(SHOPPER, false));
    finish_erasures();
    DO(end_user(END_USER_ENROL, "shopper", "eu--ffffff000000000000000003", "Again", none));
    DO(from("bob", COMMAND(DELETE_CHANNEL, .channel_id = TEXT(ORDER))));
    drop_stale_records(NULL);
}

static struct command metadata_change(const char *who, struct bytes entries)
{
    struct buf value = {0};
    metadata_change_encode(
        &(struct metadata_change){claims_pack(CLAIMS_OF_MEMBER), TEXT(ORDER), entries}, &value);
    return from(who, COMMAND(METADATA, .value = keep(&value)));
}

void record_metadata(void)
{
    DO(by("ann", COMMAND(CREATE_PRIVATE, .channel_id = TEXT(ORDER), .payload = LIST("ann\0bob"),
                         .metadata = LIST("order\0A1\0state\0open"))));
    DO(metadata_change("ann", LIST("agent\0bob\0state\0")));
    EXPECT(FORBIDDEN, metadata_change("bob", LIST("agent\0ann")));
    EXPECT(CHANNEL_NOT_FOUND, metadata_change("una", LIST("agent\0una")));
    EXPECT(METADATA_TOO_LARGE, metadata_change("ann", largest_metadata()));

    /* An edit without metadata keeps that of the latest version. */
    struct command sent = say(ORDER, "ann", none, false);
    sent.metadata = LIST("step\0first");
    const uint64_t original = DO(sent);
    sent.metadata = LIST("step\0second");
    const struct command edit = about(MESSAGE_EDIT, original, sent);
    send_batch(COMMAND_OK, &edit, &edit, 1);
    DO(about(MESSAGE_EDIT, original, say(ORDER, "ann", none, false)));
    DO(rewriting(ORDER, "ann", original));
}
