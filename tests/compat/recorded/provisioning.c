/* People and groups from the identity provider, and the channels of groups. */
#include "commands.h"
#include "scenes.h"

#include "chat/accounts/addresses.h"
#include "chat/attention/additions.h"
#include "chat/channels/claims.h"
#include "chat/provisioning/provisioning.h"

#define PROVISION(name, ...) \
    provision((struct provision_change){.operation = PROVISION_##name, __VA_ARGS__})

static struct command provision(struct provision_change change)
{
    struct buf value = {0};
    change.roles = LIST("member");
    change.admin_roles = LIST("admin");
    provision_change_encode(&change, &value);
    return from("root", COMMAND(PROVISION, .value = keep(&value)));
}

static struct bytes attributes(const char *name, const char *external_id, const char *email)
{
    uint8_t folded[ACCOUNT_HASH_BYTES];
    const struct provisioned_user user = {
        .texts = {TEXT(name), [PROVISIONED_GIVEN_NAME] = TEXT("Given"),
                  [PROVISIONED_EXTERNAL_ID] = TEXT(external_id), [PROVISIONED_EMAIL] = TEXT(email)},
        .folded = {{address_hash(TEXT(name), folded), sizeof(folded)},
                   [PROVISIONED_GIVEN_NAME] = TEXT("given")}};
    struct buf value = {0};
    RECORD_ENCODE(provisioned_user_record, &user, &value);
    return keep(&value);
}

static struct command hire(const char *name, const char *external_id, const char *email)
{
    return PROVISION(USER, .id = TEXT(name), .is_new = 1, .fields = PROVISION_IS_ACTIVE - 1,
                     .user = attributes(name, external_id, email));
}

static struct command newcomer(const char *name, const char *email)
{
    return hire(name, name, email);
}

static struct command activation(const char *name, bool is_active)
{
    return PROVISION(USER, .id = TEXT(name), .fields = PROVISION_IS_ACTIVE, .is_active = is_active,
                     .user = attributes(name, name, ""));
}

void record_provisioning(void)
{
    const struct bytes sue = TEXT("sue"), tom = TEXT("tom");
    uint8_t claim[ACCOUNT_HASH_BYTES];
    DO(newcomer("sue", "sue@example.org"));
    EXPECT(USER_NAME_TAKEN, newcomer("sue", ""));
    EXPECT(ADDRESS_TAKEN, newcomer("tom", "sue@example.org"));
    DO(newcomer("tom", "tom@example.org"));
    provisioned_hash_external_id(sue, claim);
    DO(EXTENDED(ENROL, .user_id = TEXT("other"), .roles = LIST("member"),
                .proof = hash("sue", "issuer"), .token = hash("sue", "session"),
                .external_ids = {claim, sizeof(claim)}));
    DO(activation("tom", false));
    DO(activation("tom", true));
    DO(PROVISION(DELETE_USER, .id = tom));
    EXPECT(USER_NOT_FOUND, activation("tom", true));
    DO(newcomer("tom", "tom@example.org"));

    const struct command staff =
        PROVISION(GROUP, .id = TEXT("staff"), .is_new = 1, .name = TEXT("Staff"),
                  .fields = PROVISION_GROUP_NAME | PROVISION_GROUP_EXTERNAL_ID,
                  .external_id = TEXT("g1"), .added = LIST("sue\0tom"));
    DO(staff);
    EXPECT(GROUP_NAME_TAKEN, staff);
}

static struct command channels_of_staff(struct bytes ids, struct bytes public_ids)
{
    struct buf value = {0};
    group_channels_encode(&(struct group_channels_change){GROUP_CHANNELS_SET, TEXT("staff"), ids,
                                                          .public_ids = public_ids},
                          &value);
    return from("ann", COMMAND(GROUP_CHANNELS, .value = keep(&value)));
}

void record_group_channels(void)
{
    DO(by("ann", COMMAND(CREATE_PRIVATE, .channel_id = TEXT(OF_GROUP), .payload = LIST("ann"),
                         .adder = ADDER_HAS_JWT)));
    EXPECT(CHANNEL_NOT_FOUND, channels_of_staff(LIST(CLOSED), LIST("general")));
    DO(channels_of_staff(LIST("general\0" OF_GROUP), LIST("general")));
    finish_group_tasks();
    DO(say(OF_GROUP, "sue", LIST("staff"), false));
    DO(PROVISION(GROUP, .id = TEXT("staff"), .added = LIST("bob"), .removed = LIST("sue")));
    DO(PROVISION(DELETE_USER, .id = TEXT("tom")));
    finish_group_tasks();
    EXPECT(CHANNEL_NOT_FOUND, say(OF_GROUP, "sue", none, false));
}

/* From format 14 on, an account belongs to its external id. Its name and address can pass on. */
void record_returns(void)
{
    const struct bytes kim = TEXT("kim");
    DO(hire("kim", "first", "kim@example.org"));
    EXPECT(EXTERNAL_ID_TAKEN, hire("kimberly", "first", ""));
    DO(PROVISION(USER, .id = kim, .fields = PROVISION_IS_ACTIVE,
                 .user = attributes("kim", "first", "")));
    EXPECT(EXTERNAL_ID_FIXED, PROVISION(USER, .id = kim, .fields = 1 << PROVISIONED_EXTERNAL_ID,
                                        .user = attributes("kim", "second", "")));
    DO(PROVISION(DELETE_USER, .id = kim));
    DO(hire("kim", "second", "kim@example.org"));
    DO(EXTENDED(ENROL, .user_id = TEXT("other"), .options = ACCOUNT_WITH_CLAIM,
                .email = TEXT("kim@example.org"), .proof = hash("kim2", "issuer"),
                .token = hash("kim2", "session")));
    EXPECT(ADDRESS_TAKEN, hire("kimberly", "first", "kim@example.org"));
    DO(hire("kimberly", "first", "kimberly@example.org"));
    DO(PROVISION(DELETE_USER, .id = kim));
    DO(erasure("kim", false));
    finish_erasures();
    DO(hire("kimberly", "third", "kimberly@example.org"));

    DO(OF_GUESTS(SET_GUEST, .user_id = TEXT("kim2"), .options = ACCOUNT_WITH_GUEST));
    finish_guests();
    char letters[ACCOUNT_NAME_BYTES_MAX + 1];
    const struct bytes long_name = {memset(letters, 'g', sizeof(letters)), sizeof(letters)};
    CHECK(DO(PROVISION(GROUP, .id = TEXT("long"), .is_new = 1, .name = long_name,
                       .fields = PROVISION_GROUP_NAME, .added = LIST("kim2\0nobody\0sue"))) == 2);
    DO(PROVISION(DELETE_USER, .id = TEXT("kim2")));

    /* A leaver whom an admin enables loses an address that has passed on. */
    DO(hire("lee", "fourth", "tom@example.org"));
    DO(ACCOUNT(SET_DISABLED, .user_id = TEXT("tom")));
}

static void change_staff(struct bytes added, struct bytes removed)
{
    DO(PROVISION(GROUP, .id = TEXT("staff"), .added = added, .removed = removed));
    finish_group_tasks();
}

/* A group removes only those whom it has added. Finalizing has counted Bob among them. */
void record_group_grants(void)
{
    change_staff(LIST("ann\0sue\0una"), none);
    DO(member_change(COMMAND_ADD_MEMBERS, OF_GROUP, "ann", LIST("una")));
    change_staff(none, LIST("ann\0bob\0una"));
    DO(say(OF_GROUP, "una", none, false));
    EXPECT(CHANNEL_NOT_FOUND, say(OF_GROUP, "bob", none, false));

    /* Newcomers wait for a channel that is archived or in the trash. */
    DO(ATTEND("ann", OF_GROUP, ARCHIVE, .setting = 1));
    change_staff(LIST("bob"), none);
    DO(ATTEND("ann", OF_GROUP, ARCHIVE, .setting = 0));
    finish_group_tasks();
    DO(trash("ann", REACH_PRIVATE, TRASH_PUT, OF_GROUP));
    change_staff(LIST("eve"), none);
    DO(trash("ann", REACH_PRIVATE, TRASH_RESTORE, OF_GROUP));
    finish_group_tasks();
    DO(say(OF_GROUP, "eve", LIST("bob"), false));

    DO(creation("staffed", "ann"));
    DO(channels_of_staff(LIST("past\0staffed"), LIST("general\0past\0staffed")));
    finish_group_tasks();
    DO(moving("staffed", MOVED_OF_GROUP, CLAIM_MANAGE, LIST("ann\0bob\0eve\0sue")));
    finish_moves();
    change_staff(none, LIST("eve"));
    EXPECT(CHANNEL_NOT_FOUND, say(MOVED_OF_GROUP, "eve", none, false));
}
