/* Calls, in channels and between two people. */
#include "commands.h"
#include "scenes.h"

#include "chat/calls/call.h"

#define CALL(who, channel, name, ...) \
    call((who), (channel), (struct call_change){.operation = CALL_##name, __VA_ARGS__})

static struct command call(const char *who, const char *channel, struct call_change change)
{
    struct buf entry = {0};
    change.who.user_id = TEXT(who);
    change.life = life_of(channel);
    call_append_command(&change, NULL, &entry);
    return change.operation == CALL_SWEEP ? decoded(&entry) : from(who, decoded(&entry));
}

/* With a `sequence`, it joins only that call. */
static struct command joining(const char *who, const char *channel, const char *request,
                              uint64_t sequence)
{
    const struct call_participant self = {.request = named(who, request, CALL_REQUEST_BYTES),
                                          .login = CALL_LOGIN_ACCOUNT,
                                          .token = named(who, "session", ACCOUNT_KEY_BYTES),
                                          .roles = LIST("member")};
    return call(who, channel,
                (struct call_change){
                    .operation = CALL_JOIN,
                    .sequence = sequence,
                    .who = self,
                    .channel_id = TEXT(channel),
                    .claims = conversation_may_be_private(TEXT(channel)) ? REACH_PRIVATE : 0,
                    .text = TEXT("A call"),
                    .relays = LIST("node1\0node2")});
}

static struct command media(const char *who, uint64_t joined_index, uint64_t media)
{
    return CALL(who, "general", SET_MEDIA, .who = {.joined_index = joined_index, .media = media});
}

/* The call in "general" keeps running. */
void record_calls(void)
{
    const char *const people[CALL_PARTICIPANTS_MAX] = {"ann", "bob", "tess", "eve",
                                                       "pat", "sue", "una",  "val"};
    uint64_t joined[CALL_PARTICIPANTS_MAX];
    EXPECT(CHANNEL_NOT_FOUND, joining("tess", ORDER, "1", 0));
    EXPECT(CHANNEL_ARCHIVED, joining("bob", "past", "1", 0));
    EXPECT(CALL_ENDED, joining("ann", "general", "1", 1));
    EXPECT(REFUSED, from("bob", joining("ann", "general", "1", 0)));
    const uint64_t sequence = channel_of("general").last_sequence + 1;
    for (size_t i = 0; i < CALL_PARTICIPANTS_MAX; i++) {
        DO(joining(people[i], "general", "1", i == 0 ? 0 : sequence));
        joined[i] = chat_applied(chat);
    }
    DO(joining("ann", "general", "1", 0));
    EXPECT(CALL_FULL, joining("root", "general", "1", 0));

    for (size_t i = 0; i < CALL_CAMERAS_MAX; i++) {
        DO(media(people[i], joined[i], CALL_CAMERA));
    }
    EXPECT(TOO_MANY_CAMERAS, media("pat", joined[4], CALL_CAMERA));
    DO(media("pat", joined[4], CALL_SCREEN));
    EXPECT(SCREEN_IN_USE, media("sue", joined[5], CALL_SCREEN));
    DO(joining("pat", "general", "from another device", 0));
    EXPECT(NOT_IN_CALL, media("pat", joined[4], 0));

    struct buf removed = {0};
    buf_append_u64(&removed, joined[7]);
    DO(CALL("", "general", SWEEP, .sequence = sequence, .removed = keep(&removed)));
    DO(CALL("una", "general", LEAVE, .who.joined_index = joined[6]));
}

/* Ann and Bob each leave the call in "general" by joining another. */
void record_ringing(void)
{
    const uint64_t answered = DO(joining("ann", IMPORTED_DIRECT, "1", 0));
    const uint64_t ann = chat_applied(chat);
    DO(joining("bob", IMPORTED_DIRECT, "1", answered));
    DO(CALL("bob", IMPORTED_DIRECT, LEAVE, .who.joined_index = ann + 1));
    DO(CALL("ann", IMPORTED_DIRECT, LEAVE, .who.joined_index = ann));
    DO(about(MESSAGE_DELETE, answered, from("ann", message(IMPORTED_DIRECT, "ann", ""))));

    const uint64_t declined = DO(joining("ann", IMPORTED_DIRECT, "2", 0));
    DO(CALL("bob", IMPORTED_DIRECT, DECLINE, .sequence = declined));
    EXPECT(CALL_ENDED, joining("bob", IMPORTED_DIRECT, "2", declined));

    /* The fourth call does not ring, and the fifth does, because time has passed. */
    for (int i = 3; i <= 5; i++) {
        log_time_ms += i == 5 ? (int64_t)CALL_RINGS_WINDOW_MS : 0;
        const uint64_t missed = DO(joining("ann", IMPORTED_DIRECT, "3", 0));
        DO(CALL("", IMPORTED_DIRECT, SWEEP, .sequence = missed, .ends_ringing = 1));
    }
}
