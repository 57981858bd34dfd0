/* A second chat, which sees the first one's store as of one transaction and never flushes. */
#include "chat/forecast.h"

#include "base/errors.h"
#include "chat/chat_internal.h"

#include <stdlib.h>

struct forecast {
    struct chat *origin;
    struct chat_read read;
    struct store view;
    struct store_ops view_ops;
    struct chat *chat;
};

static int lend_read(struct store *view, struct store_read **out)
{
    *out = CONTAINER_OF(view, struct forecast, view)->read.read;
    return 0;
}

static void keep_read(struct store_read *read)
{
    (void)read;
}

int forecast_create(struct chat *chat, struct forecast **out)
{
    struct forecast *forecast = calloc(1, sizeof(*forecast));
    if (forecast == NULL) {
        return ERR_NOMEM;
    }
    forecast->origin = chat;
    int rc = chat_read_begin(chat, &forecast->read);
    if (rc != 0) {
        goto free_forecast;
    }
    forecast->view_ops = *chat->ops;
    forecast->view_ops.read_begin = lend_read;
    forecast->view_ops.read_end = keep_read;
    forecast->view.ops = &forecast->view_ops;
    rc = chat_create(&forecast->view, &forecast->chat);
    if (rc != 0) {
        goto end_read;
    }
    *out = forecast;
    return 0;
end_read:
    chat_read_end(chat, &forecast->read);
free_forecast:
    free(forecast);
    return rc;
}

void forecast_destroy(struct forecast *forecast)
{
    if (forecast == NULL) {
        return;
    }
    chat_destroy(forecast->chat);
    chat_read_end(forecast->origin, &forecast->read);
    free(forecast);
}

uint64_t forecast_applied(const struct forecast *forecast)
{
    return chat_applied(forecast->chat);
}

bool forecast_is_full(const struct forecast *forecast)
{
    return chat_is_full(forecast->chat);
}

int forecast_apply(struct forecast *forecast, uint64_t term, struct bytes command,
                   struct command_result *out)
{
    chat_apply_begin(forecast->chat);
    int rc = chat_apply(forecast->chat, forecast_applied(forecast) + 1, term, command, out);
    chat_apply_end(forecast->chat);
    return rc;
}

/* Commands depend on the cluster's id, but not on its members, so the current ones will do. */
int forecast_apply_config(struct forecast *forecast, uint64_t term)
{
    struct store_meta meta;
    chat_get_meta(forecast->origin, &meta);
    chat_apply_begin(forecast->chat);
    int rc = chat_apply_config(forecast->chat, forecast_applied(forecast) + 1, term,
                               (struct bytes){meta.config, meta.config_size}, meta.cluster_id);
    chat_apply_end(forecast->chat);
    return rc;
}

int forecast_try(struct forecast *forecast, uint64_t term, struct bytes command,
                 struct command_result *out)
{
    struct store_meta *working = &forecast->chat->applier.working;
    const uint32_t format = working->command_format;
    int rc = forecast_apply(forecast, term, command, out);
    if (rc == 0 && out->outcome != COMMAND_OK) {
        working->command_format = format;
    }
    return rc;
}
