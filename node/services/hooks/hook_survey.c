/* Walks over all hooks, a page at a time, and checks each as a post or a delivery would. */
#include "services/hooks/hook_survey.h"

#include "base/errors.h"
#include "base/hex.h"
#include "base/log.h"
#include "chat/accounts/account_queries.h"
#include "chat/channels/conversation_queries.h"
#include "dispatch/handler.h"
#include "services/hooks/hook_access.h"

#include <stdio.h>
#include <stdlib.h>

#define PAGE_INTERVAL_NS (20 * NS_PER_MS)
#define REST_NS NS_PER_S

static uint64_t generation_of(struct dispatch *dispatch)
{
    if (dispatch->options.auth == NULL) {
        return 0;
    }
    struct auth_rules *rules = auth_acquire(dispatch->options.auth);
    uint64_t generation = auth_generation(rules);
    auth_release(rules);
    return generation;
}

static void begin_if_outdated(struct hook_survey *survey, struct dispatch *dispatch)
{
    struct chat *chat = dispatch->chat;
    uint64_t generation = generation_of(dispatch);
    survey->is_running = survey->index == 0 || generation != survey->generation ||
                         atomic_load(&chat_account_changes(chat)->newest) > survey->index ||
                         chat_hooks_index(chat) > survey->index ||
                         chat_removal_index(chat) > survey->index;
    if (survey->is_running) {
        survey->index = chat_applied(chat);
        survey->generation = generation;
        survey->page.count = 0;
        survey->new_count = 0;
        buf_reset(&survey->found);
    }
}

static int compare_ids(const void *a, const void *b)
{
    return memcmp(a, b, HOOK_ID_BYTES);
}

static void note_paused(struct hook_survey *survey, const uint8_t *id, const struct hook *hook)
{
    size_t count = hook_survey_paused_count(survey);
    buf_append(&survey->found, id, HOOK_ID_BYTES);
    if ((count > 0 &&
         bsearch(id, survey->paused.data, count, HOOK_ID_BYTES, compare_ids) != NULL) ||
        ++survey->new_count > HOOK_SURVEY_LINES_MAX) {
        return;
    }
    char text[2 * HOOK_ID_BYTES + 1];
    char creator[ACCOUNT_SUBJECT_BYTES_MAX + 1];
    hex_write(id, HOOK_ID_BYTES, text);
    (void)snprintf(creator, sizeof(creator), "%.*s", (int)hook->creator.size,
                   (const char *)hook->creator.data);
    log_warn("hooks",
             "a hook is paused, because its creator is disabled or lacks a permission: adopt or "
             "remove it",
             LOG_STR("event", "hook_paused"), LOG_STR("hook_id", text),
             LOG_STR("creator_id", creator));
}

static int look_at_page(struct hook_survey *survey, struct dispatch *dispatch)
{
    struct id_page *page = &survey->page;
    SCOPED(buf) memory = {};
    int rc = chat_turn_id_page(dispatch->chat, RECORD_PREFIX(hook_record), page);
    for (size_t i = 0; rc == 0 && i < page->count; i++) {
        struct hook hook;
        struct channel_info channel = {0};
        struct principal *creator = NULL;
        rc = chat_find_hook(dispatch->chat, page->ids[i], &memory, &hook);
        rc = rc == 0 ? hook_check(dispatch, &hook, &channel, &creator) : rc;
        principal_drop(creator);
        if (rc == ERR_ACCESS && !channel.is_trashed) {
            note_paused(survey, page->ids[i], &hook);
        }
        rc = rc == ERR_ACCESS || rc == ERR_NOT_FOUND ? 0 : rc;
    }
    return rc == 0 && buf_failed(&survey->found) ? ERR_NOMEM : rc;
}

static void conclude(struct hook_survey *survey)
{
    const struct buf before = survey->paused;
    survey->paused = survey->found;
    survey->found = before;
    survey->is_running = false;
    if (survey->new_count > HOOK_SURVEY_LINES_MAX) {
        log_warn("hooks", "more hooks are paused: raftogramctl hook list -creator shows them",
                 LOG_STR("event", "hooks_paused"),
                 LOG_U64("count", survey->new_count - HOOK_SURVEY_LINES_MAX));
    }
}

uint64_t hook_survey_step(struct hook_survey *survey, struct dispatch *dispatch, uint64_t now_ns)
{
    if (now_ns < survey->due_ns) {
        return survey->due_ns;
    }
    if (!survey->is_running) {
        begin_if_outdated(survey, dispatch);
    }
    if (survey->is_running && look_at_page(survey, dispatch) != 0) {
        survey->is_running = false;
        survey->index = 0;
    } else if (survey->is_running && survey->page.count < SHARE_STEP_IDS) {
        conclude(survey);
    }
    survey->due_ns = now_ns + (survey->is_running ? PAGE_INTERVAL_NS : REST_NS);
    return survey->due_ns;
}

uint64_t hook_survey_paused_count(const struct hook_survey *survey)
{
    return survey->paused.size / HOOK_ID_BYTES;
}

void hook_survey_finish(struct hook_survey *survey)
{
    buf_finish(&survey->paused);
    buf_finish(&survey->found);
    *survey = (struct hook_survey){0};
}
