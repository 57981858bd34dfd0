/* Slack advises apps to change the block ids with each update. A vote that crosses an update then
 * names a block of a former version. It counts if the latest version still offers the same. */
#include "services/blocks/versions.h"

#include "base/errors.h"
#include "chat/apps/extras.h"
#include "chat/messages/content.h"

#define GRACE_MS 10000 /* after a version was replaced */
#define VERSIONS_MAX 64
#define VERSIONS_BYTES_MAX (512u << 10)

static int search_version(struct element_search *search, const struct message *version)
{
    struct message_extras extras;
    json_decref(search->layout);
    search->layout = NULL;
    if (!message_extras_decode(message_extras(version), &extras) || extras.layout == NULL) {
        return ERR_NOT_FOUND;
    }
    const int rc = blocks_parse(bytes_of_text(extras.layout), &search->layout);
    if (rc != 0) {
        return rc == ERR_INVALID ? ERR_NOT_FOUND : rc;
    }
    return blocks_find(search->layout, search->block_id, search->action_id, &search->element)
               ? 0
               : ERR_NOT_FOUND;
}

/* From the newest back. The original comes before the first edit. */
static int search_former(struct element_search *search, struct bytes edits)
{
    const size_t count = edits.size / sizeof(uint64_t);
    size_t size_bytes = 0;
    bool is_recent = true;
    int rc = ERR_NOT_FOUND;
    for (size_t age = 1; rc == ERR_NOT_FOUND && is_recent && age <= count && age <= VERSIONS_MAX;
         age++) {
        const uint64_t sequence =
            age == count
                ? search->sequence
                : load_u64((const uint8_t *)edits.data + (count - age - 1) * sizeof(uint64_t));
        struct message_page *page = NULL;
        rc = chat_read_page(search->chat, &search->channel, sequence - 1, 1, &page);
        if (rc != 0 || page->count == 0) {
            page_unref(page);
            return rc == 0 || rc == ERR_TRIMMED ? ERR_NOT_FOUND : rc;
        }
        const struct message *version = page->messages[0];
        size_bytes += version->extras_size;
        is_recent =
            version->timestamp_ms + GRACE_MS >= search->now_ms && size_bytes < VERSIONS_BYTES_MAX;
        rc = search_version(search, version);
        page_unref(page);
    }
    return rc;
}

static bool have_same(const struct blocks_element *a, const struct blocks_element *b,
                      const char *key)
{
    const json_t *first = json_object_get(a->json, key);
    const json_t *second = json_object_get(b->json, key);
    return first == second || json_equal(first, second);
}

static int is_successor(void *context, const struct blocks_element *element)
{
    const struct blocks_element *former = context;
    const bool is_named_alike =
        strcmp(element->action_id, former->action_id) == 0 ||
        (json_object_get(former->json, "value") != NULL && have_same(element, former, "text"));
    return element->type == former->type && is_named_alike && have_same(element, former, "value") &&
           have_same(element, former, "options") && have_same(element, former, "option_groups");
}

static int find_replaced(struct element_search *search)
{
    json_auto_t *latest = json_incref(search->layout);
    SCOPED(buf) edits = {};
    int rc = content_list_edits(search->chat, &search->channel, search->sequence, &edits);
    if (rc == 0) {
        rc = search_former(search, buf_bytes(&edits));
    }
    return rc == 0 && blocks_walk(latest, is_successor, &search->element) == 0 ? ERR_NOT_FOUND : rc;
}

int versions_find_element(struct element_search *search)
{
    struct content content;
    int rc = content_read(search->chat, &search->channel, search->sequence, &content);
    if (rc != 0) {
        return rc;
    }
    const struct message *edit = content.edit;
    search->edit_sequence = edit != NULL ? edit->sequence : 0;
    rc = search_version(search, edit != NULL ? edit : content.original);
    const bool is_just_updated = edit != NULL && edit->timestamp_ms + GRACE_MS >= search->now_ms;
    content_finish(&content);
    return rc == ERR_NOT_FOUND && is_just_updated && search->layout != NULL ? find_replaced(search)
                                                                            : rc;
}
