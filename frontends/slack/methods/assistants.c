/* The status, title and prompts of a thread, under both of Slack's names. */
#include "base/proto_builder.h"
#include "base/unconst.h"
#include "raftogram/v1/apps.pb-c.h"
#include "slack/target.h"

#define ITEMS_MAX 10 /* no more prompts or loading messages count */

struct setting {
    Raftogram__V1__SetAssistantThreadRequest request;
    struct arena arena;
};

static void finish(void *state)
{
    arena_finish(&((struct setting *)state)->arena);
}

static const struct slack_state_kind setting_kind = SLACK_STATE_KIND(struct setting, finish);

static struct setting *begin(struct slack_call *call)
{
    struct setting *setting = slack_state(call, &setting_kind);
    raftogram__v1__set_assistant_thread_request__init(&setting->request);
    return setting;
}

static void on_thread(struct slack_call *call)
{
    struct setting *setting = slack_state(call, &setting_kind);
    setting->request.channel_id = slack_target(call)->channel->channel_id;
    setting->request.root_sequence = slack_target(call)->sequence;
    slack_request(call, DISPATCH_SET_ASSISTANT_THREAD, &setting->request.base, slack_ok);
}

static void on_channel(struct slack_call *call)
{
    if (slack_text(call, "thread_ts")[0] == '\0') {
        on_thread(call);
        return;
    }
    slack_find_root(slack_then(call, on_thread), slack_target(call), slack_text(call, "thread_ts"));
}

static void submit(struct slack_call *call)
{
    slack_find_channel(slack_then(call, on_channel), slack_target(call),
                       slack_text(call, "channel_id"));
}

static char *text_of(const json_t *value)
{
    return unconst(json_is_string(value) ? json_string_value(value) : "");
}

static void set_status(struct slack_call *call)
{
    struct setting *setting = begin(call);
    const json_t *loading = slack_json(call, "loading_messages");
    Raftogram__V1__AssistantStatus *status = PROTO_SET(&setting->arena, &setting->request, status);
    status->text = unconst(slack_text(call, "status"));
    for (size_t i = 0; i < json_array_size(loading) && i < ITEMS_MAX; i++) {
        PROTO_ADD_VALUE(&setting->arena, status, loading_messages,
                        text_of(json_array_get(loading, i)));
    }
    submit(call);
}

static void set_session_status(struct slack_call *call)
{
    static const char *const words[][2] = {{"processing", "is working…"},
                                           {"suspended", "is waiting for a response"},
                                           {"active", ""},
                                           {"closed", ""}};
    struct setting *setting = begin(call);
    for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++) {
        if (strcmp(slack_text(call, "status"), words[i][0]) == 0) {
            setting->request.title = unconst(slack_text(call, "title"));
            PROTO_SET(&setting->arena, &setting->request, status)->text = unconst(words[i][1]);
            submit(call);
            return;
        }
    }
    slack_fail(call, "invalid_arguments", "status must be active, processing, suspended or closed");
}

static void set_title(struct slack_call *call)
{
    begin(call)->request.title = unconst(slack_text(call, "title"));
    submit(call);
}

static void set_prompts(struct slack_call *call)
{
    const json_t *prompts = slack_json(call, "prompts");
    if (!json_is_array(prompts)) {
        slack_fail(call, "invalid_arguments", "prompts must be a list");
        return;
    }
    struct setting *setting = begin(call);
    Raftogram__V1__SuggestedPrompts *suggested =
        PROTO_SET(&setting->arena, &setting->request, suggested);
    suggested->title = unconst(slack_text(call, "title"));
    for (size_t i = 0; i < json_array_size(prompts) && i < ITEMS_MAX; i++) {
        Raftogram__V1__SuggestedPrompt *prompt = PROTO_ADD(&setting->arena, suggested, prompts);
        prompt->title = text_of(json_object_get(json_array_get(prompts, i), "title"));
        prompt->message = text_of(json_object_get(json_array_get(prompts, i), "message"));
    }
    submit(call);
}

static const struct slack_error errors[] = {
    {"TARGET_NOT_FOUND", "invalid_thread_ts"},
    {"NOT_AN_ASSISTANT", "not_allowed_token_type"},
    {0},
};

const struct slack_method slack_assistants_methods[] = {
    {"assistant.threads.setStatus", set_status, .required = {"channel_id", "thread_ts"},
     .errors = errors},
    {"assistant.threads.setTitle", set_title, .required = {"channel_id", "thread_ts"},
     .errors = errors},
    {"assistant.threads.setSuggestedPrompts", set_prompts, .required = {"channel_id"},
     .errors = errors},
    {"agents.sessions.setStatus", set_session_status, .required = {"channel_id", "status"},
     .errors = errors},
    {"agents.sessions.rename", set_title, .required = {"channel_id", "title"}, .errors = errors},
    {0},
};
