/* Any text as a layout, with a person's values in its member `values`.
 *
 * - Normalizing it again changes nothing, and its payload is UTF-8.
 * - Every element is found by its ids.
 * - Checked values pass the check unchanged, and have a state and an action. */
#include "base/check.h"
#include "base/errors.h"
#include "blocks/layout.h"

#include <stdlib.h>

#define PAYLOAD_BYTES_MAX 100
#define USES_MAX 32

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static int accept_choice(void *context, const struct blocks_choice *choice)
{
    CHECK(choice->id[0] != '\0');
    CHECK(blocks_accept_channel(context, choice, BLOCKS_PAIR) != ERR_NOMEM);
    return 0;
}

static void check_values(const json_t *root, const struct blocks_element *used)
{
    struct blocks_error error = {0};
    json_t *values = NULL;
    json_t *again = NULL;
    if (blocks_check_values(root, json_object_get(root, "values"), used, used == NULL, &values,
                            &error) != 0) {
        CHECK(error.text != NULL);
        return;
    }
    CHECK(blocks_check_values(root, values, used, used == NULL, &again, &error) == 0);
    CHECK(json_equal(values, again));
    CHECK(blocks_walk_choices(root, values, accept_choice, values) == 0);
    json_t *results = json_pack("[oo]", blocks_state_json(root, values),
                                used != NULL ? blocks_action_json(used, values) : json_null());
    CHECK(results != NULL);
    json_decref(results);
    json_decref(again);
    json_decref(values);
}

struct uses {
    json_t *root;
    size_t count;
};

static int use(void *context, const struct blocks_element *element)
{
    struct uses *uses = context;
    struct blocks_element found;
    CHECK(element->block_id[0] != '\0');
    CHECK(element->action_id[0] != '\0');
    CHECK(blocks_find(uses->root, element->block_id, element->action_id, &found));
    CHECK(found.json == element->json);
    check_values(uses->root, element);
    return ++uses->count == USES_MAX;
}

static void check_derived(Raftogram__V1__SendMessageRequest *request)
{
    struct uses uses = {0};
    CHECK(blocks_parse(bytes_of_text(request->layout), &uses.root) == 0);
    CHECK(bytes_is_utf8((struct bytes){request->payload.data, request->payload.len}));
    CHECK(request->payload.len <= PAYLOAD_BYTES_MAX || !layout_is_drawn(uses.root));
    (void)blocks_walk(uses.root, use, &uses);
    check_values(uses.root, NULL);

    const char *error;
    json_t *again = json_deep_copy(uses.root);
    struct buf stored = {0};
    CHECK(layout_encode(again, &stored, &error) == 0);
    CHECK(json_equal(again, uses.root));
    buf_finish(&stored);
    json_decref(again);
    json_decref(uses.root);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    Raftogram__V1__SendMessageRequest *request = malloc(sizeof(*request));
    CHECK(request != NULL);
    raftogram__v1__send_message_request__init(request);
    request->layout = strndup(size > 0 ? (const char *)data : "", size);
    CHECK(request->layout != NULL);
    const char *error = NULL;
    const int rc = layout_derive(request, PAYLOAD_BYTES_MAX, &error);
    CHECK(rc != ERR_NOMEM);
    if (rc == 0) {
        check_derived(request);
    } else {
        CHECK(error != NULL);
    }
    raftogram__v1__send_message_request__free_unpacked(request, NULL);
    return 0;
}
