/* Hooks that deliver all conversations. */
#include "commands.h"
#include "scenes.h"

#include "base/hex.h"
#include "chat/hooks/global_hook.h"

#define GLOBAL(name, its_name, ...) \
    global_hook((its_name),         \
                (struct global_hook_change){.operation = GLOBAL_HOOK_##name, __VA_ARGS__})

/* `name` is NULL for the leader's operations. */
static struct command global_hook(const char *name, struct global_hook_change change)
{
    char hex[2 * HOOK_ID_BYTES + 1];
    struct buf entry = {0};
    if (name != NULL) {
        (void)hex_write(id("global", name).data, HOOK_ID_BYTES, hex);
        change.hook_id = TEXT(hex);
    }
    global_hook_append_command(&change, (struct command){.kind = COMMAND_GLOBAL_HOOK}, &entry);
    return decoded(&entry);
}

static struct command progress(const char *name, uint64_t sequence)
{
    const uint8_t *hook_id = id("global", name).data;
    struct buf reports = {0}, positions = {0};
    hook_reports_add(&reports, &(struct hook_report){hook_id, false, {0, TEXT("status 500")}});
    global_reports_add(&positions, &(struct global_report){hook_id, life_of(ORDER), sequence});
    return GLOBAL(PROGRESS, NULL, .reports = keep(&reports), .positions = keep(&positions));
}

void record_global_hooks(void)
{
    const struct bytes ann = TEXT("ann"), root = TEXT("root");
    const struct bytes of_ann = hook_data(HOOK_JSON, "ann", "all");
    const struct bytes of_root = hook_data(HOOK_JSON, "root", "all");
    const struct command create =
        by_admin("CreateHook", "", GLOBAL(CREATE, "kept", .hook = of_ann));
    DO(create);
    DO(create);
    EXPECT(REFUSED, GLOBAL(CREATE, "ended", .hook = hook_data(HOOK_INCOMING, "ann", "all")));
    EXPECT(TOO_MANY_HOOKS, GLOBAL(CREATE, "ended", .hook = of_ann, .share = 1));
    DO(GLOBAL(CREATE, "ended", .hook = of_ann));
    DO(progress("kept", 3));
    DO(progress("kept", 2));
    DO(progress("ended", 3));

    /* Each change of the owner or the end users ends a period. The two oldest are merged. */
    DO(member_change(COMMAND_SET_OWNER, ORDER, "ann", TEXT("bob")));
    DO(say(ORDER, "bob", none, false));
    for (int i = 0; i < PAST_PERIODS_MAX; i += 2) {
        DO(member_change(COMMAND_ADD_MEMBERS, ORDER, "bob", LIST(CUSTOMER)));
        DO(member_change(COMMAND_REMOVE_MEMBER, ORDER, "bob", TEXT(CUSTOMER)));
    }

    log_time_ms += 1000;
    EXPECT(HOOK_NOT_PAUSED, GLOBAL(ADOPT, "kept", .hook = of_root, .former_creator = root));
    DO(GLOBAL(ADOPT, "kept", .hook = of_root, .former_creator = ann));
    DO(GLOBAL(ADOPT, "kept", .hook = of_root, .former_creator = root));
    log_time_ms -= 500; /* a message with a time before the adoption */
    DO(say(ORDER, "bob", none, false));
    log_time_ms += 500;

    EXPECT(HOOK_NOT_FOUND, GLOBAL(DELETE, "ended", .former_creator = root));
    DO(GLOBAL(DELETE, "ended", .former_creator = ann));
    EXPECT(HOOK_NOT_FOUND, GLOBAL(DELETE, "ended", .former_creator = ann));
    DO(progress("ended", 4));
    DO(GLOBAL(SWEEP, NULL, .share = 0));
}
