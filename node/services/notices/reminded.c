/* A reminder without a note is only a link, so that it keeps nothing of a message that is deleted.
 * This finds the message, as web/messages/link_previews.js does. */
#include "base/decimal.h"
#include "base/errors.h"
#include "base/percent.h"
#include "chat/channels/conversation.h"
#include "chat/scheduled/reminder.h"
#include "dispatch/handler.h"
#include "services/notices/notices.h"

#include <stdio.h>
#include <string.h>

#define LINK_BYTES_MAX 2048
#define FORWARD_DIGITS 8 /* of the cluster's id */

/* Reads "[label](address?forward=CLUSTER#CHANNEL/1/thread/2)", whose last number is the message.
 * The thread may be absent. */
static bool parse_link(struct bytes text, const char *cluster_id, struct buf *channel_id,
                       uint64_t *sequence)
{
    char link[LINK_BYTES_MAX];
    if (text.size == 0 || text.size >= sizeof(link)) {
        return false;
    }
    (void)snprintf(link, sizeof(link), "%.*s", (int)text.size, (const char *)text.data);
    int begin = 0;
    int end = 0;
    int root_end = 0;
    int reply_size = 0;
    char forward[FORWARD_DIGITS + 1] = "";
    (void)sscanf(link, "[%*[^]\n]](http%*[^?# \n]?forward=%8[0-9a-f]#%n%*[^/ \n]%n/%*[0-9]%n",
                 forward, &begin, &end, &root_end);
    (void)sscanf(link + root_end, "/thread/%*[0-9]%n", &reply_size);
    if (root_end == 0 || strcmp(link + root_end + reply_size, ")") != 0 ||
        strncmp(forward, cluster_id, FORWARD_DIGITS) != 0) {
        return false;
    }
    for (size_t at = (size_t)begin; at < (size_t)end; at++) {
        const int escaped = percent_escape_at(text, at);
        buf_append_byte(channel_id, (uint8_t)(escaped >= 0 ? escaped : link[at]));
        at += escaped >= 0 ? 2 : 0;
    }
    const char *number = strrchr(link, '/') + 1;
    return !buf_failed(channel_id) &&
           decimal_parse((struct bytes){number, strlen(number) - 1}, UINT64_MAX, sequence);
}

static int read_as(struct dispatch *dispatch, const char *user_id, struct bytes channel_id,
                   uint64_t sequence, struct content *out)
{
    struct notice_reader reader;
    int rc = notice_reader_open(dispatch, user_id, &reader);
    if (rc != 0) {
        return rc;
    }
    struct channel_info channel;
    rc = channel_access_find_named(dispatch,
                                   &(struct dispatch_caller){.principal = reader.principal},
                                   channel_id, CHANNEL_READ, &channel);
    notice_reader_close(&reader);
    if (rc != 0) {
        return rc;
    }
    /* The permission `access` does not count, as for any other notification. */
    if (conversation_is_marked(bytes_of_text(channel.id)) && !channel.is_member) {
        return ERR_NOT_FOUND;
    }
    const struct channel_key key = channel_key_of(&channel);
    return content_read(dispatch->chat, &key, sequence, out);
}

int notice_read_reminded(struct dispatch *dispatch, const struct content *reminder,
                         struct content *out)
{
    SCOPED(buf) channel_id = {};
    uint64_t sequence;
    char cluster_id[CLUSTER_ID_HEX_BYTES + 1];
    dispatch_get_cluster_id(dispatch, cluster_id);
    if (!message_is_reminder(reminder->original) ||
        !parse_link(content_text(reminder), cluster_id, &channel_id, &sequence)) {
        return ERR_NOT_FOUND;
    }
    const struct bytes author = message_author_id(reminder->original);
    char user_id[ACCOUNT_ID_BYTES_MAX + 1];
    (void)snprintf(user_id, sizeof(user_id), "%.*s", (int)author.size, (const char *)author.data);
    return read_as(dispatch, user_id, buf_bytes(&channel_id), sequence, out);
}
