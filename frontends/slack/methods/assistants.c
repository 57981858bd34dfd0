/* The status, title and prompts of a thread, under both of Slack's names. */
#include "base/unconst.h"
#include "raftogram/v1/apps.pb-c.h"
#include "slack/target.h"

#define ITEMS_MAX 10 /* no more prompts or loading messages count */

struct setting {
    Raftogram__V1__SetAssistantThreadRequest request;
    Raftogram__V1__AssistantStatus status;
    char *loading[ITEMS_MAX];
    Raftogram__V1__SuggestedPrompts suggested;
    Raftogram__V1__SuggestedPrompt prompts[ITEMS_MAX];
    Raftogram__V1__SuggestedPrompt *prompt_list[ITEMS_MAX];
};

static const struct slack_state_kind setting_kind = {.size_bytes = sizeof(struct setting)};

/* NULL: the call has ended. */
static struct setting *begin(struct slack_call *call)
{
    struct setting *setting = slack_state(call, &setting_kind);
    if (setting == NULL || slack_target(call) == NULL) {
        slack_ok(call);
        return NULL;
    }
    raftogram__v1__set_assistant_thread_request__init(&setting->request);
    raftogram__v1__assistant_status__init(&setting->status);
    raftogram__v1__suggested_prompts__init(&setting->suggested);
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
    call->next = on_thread;
    slack_find_root(&call->exchange, slack_target(call), slack_text(call, "thread_ts"));
}

static void submit(struct slack_call *call)
{
    call->next = on_channel;
    slack_find_channel(&call->exchange, slack_target(call), slack_text(call, "channel_id"));
}

static char *text_of(const json_t *value)
{
    return unconst(json_is_string(value) ? json_string_value(value) : "");
}

static void set_status(struct slack_call *call)
{
    struct setting *setting = begin(call);
    if (setting == NULL) {
        return;
    }
    const json_t *loading = slack_json(call, "loading_messages");
    setting->request.status = &setting->status;
    setting->status.text = unconst(slack_text(call, "status"));
    setting->status.loading_messages = setting->loading;
    for (size_t i = 0; i < json_array_size(loading) && i < ITEMS_MAX; i++) {
        setting->loading[setting->status.n_loading_messages++] =
            text_of(json_array_get(loading, i));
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
    if (setting == NULL) {
        return;
    }
    for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++) {
        if (strcmp(slack_text(call, "status"), words[i][0]) == 0) {
            setting->request.title = unconst(slack_text(call, "title"));
            setting->request.status = &setting->status;
            setting->status.text = unconst(words[i][1]);
            submit(call);
            return;
        }
    }
    slack_fail(call, "invalid_arguments", "status must be active, processing, suspended or closed");
}

static void set_title(struct slack_call *call)
{
    struct setting *setting = begin(call);
    if (setting != NULL) {
        setting->request.title = unconst(slack_text(call, "title"));
        submit(call);
    }
}

static void set_prompts(struct slack_call *call)
{
    const json_t *prompts = slack_json(call, "prompts");
    if (!json_is_array(prompts)) {
        slack_fail(call, "invalid_arguments", "prompts must be a list");
        return;
    }
    struct setting *setting = begin(call);
    if (setting == NULL) {
        return;
    }
    setting->request.suggested = &setting->suggested;
    setting->suggested.title = unconst(slack_text(call, "title"));
    setting->suggested.prompts = setting->prompt_list;
    for (size_t i = 0; i < json_array_size(prompts) && i < ITEMS_MAX; i++) {
        Raftogram__V1__SuggestedPrompt *prompt = &setting->prompts[i];
        raftogram__v1__suggested_prompt__init(prompt);
        prompt->title = text_of(json_object_get(json_array_get(prompts, i), "title"));
        prompt->message = text_of(json_object_get(json_array_get(prompts, i), "message"));
        setting->prompt_list[setting->suggested.n_prompts++] = prompt;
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
