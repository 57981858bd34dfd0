/* Asks the request's callbacks, once for each channel. */
#include "search/channel_views.h"

#include "base/errors.h"
#include "chat/accounts/account.h"
#include "chat/channels/conversation.h"

static const struct view unreadable;

int channel_views_init(struct channel_views *views, struct channels *channels,
                       const struct search_request *request)
{
    pthread_mutex_lock(&channels->lock);
    *views = (struct channel_views){.channels = channels,
                                    .request = request,
                                    .count = channels->count,
                                    .last_public = channels->last_public};
    pthread_mutex_unlock(&channels->lock);
    views->pages = (struct view_page **)arena_array(
        &views->memory, views->count / VIEWS_PER_PAGE + 1, sizeof(struct view_page *));
    return views->pages != NULL ? 0 : ERR_NOMEM;
}

void channel_views_finish(struct channel_views *views)
{
    arena_finish(&views->memory);
}

static const struct view **slot_of(struct channel_views *views, uint64_t ordinal)
{
    struct view_page **page = &views->pages[ordinal / VIEWS_PER_PAGE];
    if (*page == NULL) {
        *page = ARENA_NEW(&views->memory, struct view_page);
    }
    return &(*page)->views[ordinal % VIEWS_PER_PAGE];
}

/* Accepts NULL. */
static int look_up(struct channel_views *views, const struct indexed_channel *channel)
{
    if (channel == NULL || channel->ordinal >= views->count ||
        *slot_of(views, channel->ordinal) != NULL) {
        return 0;
    }
    const struct bytes id = bytes_of_text(channel->id);
    struct channel_info info;
    const int rc = views->request->find_channel(views->request->context, id, &info);
    *slot_of(views, channel->ordinal) = &unreadable;
    if (rc != 0) {
        return rc == ERR_NOT_FOUND ? 0 : rc;
    }
    struct view *view = ARENA_NEW(&views->memory, struct view);
    *view = (struct view){.next = views->readable,
                          .ordinal = channel->ordinal,
                          .first_sequence = info.first_sequence,
                          .span = {info.first_timestamp_ms, info.last_timestamp_ms},
                          .key = channel_key_of(&info),
                          .is_own_direct = info.is_member && info.is_direct};
    if (info.first_sequence > info.last_sequence) {
        view->span = (struct time_span){INT64_MAX, INT64_MIN};
    }
    view->key.id = id;
    *slot_of(views, channel->ordinal) = views->readable = view;
    views->readable_count++;
    return 0;
}

int channel_views_find(struct channel_views *views, uint64_t ordinal, const struct view **out)
{
    if (ordinal >= views->count) {
        return ERR_NOT_FOUND;
    }
    const struct view **slot = slot_of(views, ordinal);
    if (*slot == NULL) {
        pthread_mutex_lock(&views->channels->lock);
        const struct indexed_channel *channel = channels_at(views->channels, ordinal);
        pthread_mutex_unlock(&views->channels->lock);
        const int rc = look_up(views, channel);
        if (rc != 0) {
            return rc;
        }
    }
    *out = *slot;
    return *out == NULL || *out == &unreadable ? ERR_NOT_FOUND : 0;
}

static int look_up_private(struct channel_views *views, struct bytes plain_id)
{
    SCOPED(buf) id = {};
    buf_append_text(&id, PRIVATE_MARK);
    buf_append(&id, plain_id.data, plain_id.size);
    if (buf_failed(&id)) {
        return ERR_NOMEM;
    }
    pthread_mutex_lock(&views->channels->lock);
    const struct indexed_channel *channel = channels_find(views->channels, buf_bytes(&id));
    pthread_mutex_unlock(&views->channels->lock);
    return look_up(views, channel);
}

int channel_views_find_private(struct channel_views *views, size_t count_max)
{
    if (views->request->list_private == NULL) {
        return ERR_FULL;
    }
    SCOPED(buf) ids = {};
    int rc = views->request->list_private(views->request->context, count_max + 1, &ids);
    struct bytes list = buf_bytes(&ids);
    rc = rc == 0 && account_list_count(list) > count_max ? ERR_FULL : rc;
    for (struct bytes id; rc == 0 && account_list_next(&list, &id);) {
        rc = look_up_private(views, id);
    }
    return rc;
}

int channel_views_find_all(struct channel_views *views, size_t count_max)
{
    if (views->readable_count > count_max) {
        return ERR_FULL;
    }
    int rc = channel_views_find_private(views, count_max);
    for (const struct indexed_channel *channel = views->last_public;
         rc == 0 && channel != NULL && views->readable_count <= count_max;
         channel = channel->next_public) {
        rc = look_up(views, channel);
    }
    return rc == 0 && views->readable_count > count_max ? ERR_FULL : rc;
}
