/* Hooks, and the shares of files and hooks. */
#include "commands.h"
#include "scenes.h"

#include "chat/accounts/shares.h"

static struct command shares(uint64_t operation, struct bytes ids)
{
    struct buf value = {0};
    share_change_encode(&(struct share_change){.operation = operation, .ids = ids}, &value);
    return COMMAND(SHARES, .value = keep(&value));
}

void record_hooks(void)
{
    const struct bytes in = id("bob", "in"), out = id("bob", "out");
    struct buf reports = {0};
    DO(new_hook(HOOK_INCOMING, "general", "bob", "in"));
    DO(new_hook(HOOK_JSON, "general", "bob", "out"));
    DO(new_hook(HOOK_SLACK, "general", "bob", "ended"));
    struct command post = hook(HOOK_POST, "general", in, TEXT("key"), TEXT("posted"));
    DO(post);
    DO(post);
    post = hook(HOOK_POST, "general", in, none, TEXT("@ann"));
    post.mentions = mentions(LIST("ann"), false);
    DO(post);
    EXPECT(HOOK_NOT_FOUND, hook(HOOK_POST, "general", out, none, none));
    hook_reports_add(&reports, &(struct hook_report){out.data, false, {30, TEXT("status 500")}});
    hook_reports_add(&reports, &(struct hook_report){id("bob", "ended").data, true, {0, none}});
    DO(hook(HOOK_PROGRESS, "", none, none, keep(&reports)));
    DO(new_hook(HOOK_INCOMING, "general", "bob", "deleted"));
    DO(from("bob", hook(HOOK_DELETE, "general", id("bob", "deleted"), none, none)));

    DO(shares(1, none));
    DO(shares(SHARE_COUNT_FILES, join(id("bob", "moved"), id("ann", "removed"))));
    DO(shares(SHARE_COUNT_HOOKS, join(in, out)));
    DO(shares(4, none));
    DO(shares(SHARE_DELETE_FILES, id("ann", "removed")));
    DO(UPLOAD(SWEEP, "", none, .ids = id("ann", "removed")));
    struct command limited = new_hook(HOOK_INCOMING, "general", "bob", "second");
    limited.share = 1;
    EXPECT(TOO_MANY_HOOKS, limited);
    DO(beginning(FILE_BEGIN, "general", "bob", "large"));
    limited = from("bob", UPLOAD(WRITE, "", TEXT("data"), .ids = id("bob", "large")));
    limited.share = 7;
    EXPECT(FILE_QUOTA, limited);
    limited.share = 8;
    DO(limited);

    const struct bytes adopted = hook_data(HOOK_JSON, "root", "out");
    struct command adoption = from("root", hook(HOOK_ADOPT, "general", out, adopted, TEXT("cy")));
    adoption.minds_leavers = true;
    EXPECT(HOOK_NOT_PAUSED, adoption);
    adoption.payload = TEXT("bob");
    adoption.share = 5;
    DO(adoption);
}
