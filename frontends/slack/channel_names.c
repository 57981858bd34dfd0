#include "slack/channel_names.h"

#include "base/unconst.h"
#include "raftogram/v1/apps.pb-c.h"
#include "slack/objects.h"

#define NAMES_AT_ONCE 250

struct naming {
    json_t *list;
    size_t at;
    size_t count;
    json_t *asked[NAMES_AT_ONCE];
};

static const struct slack_state_kind kind = SLACK_STATE_KIND(struct naming, NULL);

static const char *id_of(const json_t *conversation)
{
    return json_string_value(json_object_get(conversation, "id"));
}

static slack_step ask;

static void on_names(struct slack_call *call)
{
    const struct naming *naming = slack_state(call, &kind);
    const Raftogram__V1__FindChannelNameResponse *found = call->exchange.response;
    for (size_t i = 0; i < naming->count && i < found->n_names; i++) {
        json_t *conversation = naming->asked[i];
        const char *text = found->names[i][0] != '\0' ? found->names[i] : id_of(conversation);
        json_t *name = slack_put(call, conversation, "name", slack_name_json(text));
        (void)slack_put(call, conversation, "name_normalized", json_incref(name));
    }
    ask(call);
}

static void ask(struct slack_call *call)
{
    struct naming *naming = slack_state(call, &kind);
    char *ids[NAMES_AT_ONCE];
    naming->count = 0;
    while (naming->count < NAMES_AT_ONCE && naming->at < json_array_size(naming->list)) {
        json_t *conversation = json_array_get(naming->list, naming->at++);
        char id[LOOKUP_ID_BYTES_MAX + 1];
        if (json_is_true(json_object_get(conversation, "is_channel")) &&
            slack_read_id(bytes_of_text(id_of(conversation)), "CG", id)) {
            ids[naming->count] = unconst(slack_copy(call, bytes_of_text(id)));
            naming->asked[naming->count++] = conversation;
        }
    }
    Raftogram__V1__FindChannelNameRequest find = RAFTOGRAM__V1__FIND_CHANNEL_NAME_REQUEST__INIT;
    find.listed_ids = ids;
    find.n_listed_ids = naming->count;
    if (naming->count > 0) {
        slack_request(call, DISPATCH_FIND_CHANNEL_NAME, &find.base, on_names);
    } else {
        slack_ok(call);
    }
}

void slack_end_with_names(struct slack_call *call, json_t *list)
{
    struct naming *naming = slack_state(call, &kind);
    naming->list = list;
    ask(call);
}
