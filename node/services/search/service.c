/* The methods and the life of the service `search`. */
#include "dispatch/handler.h"
#include "services/search/search.h"
#include "services/search/workers.h"

extern const struct method_row search_methods[];

static int start(struct dispatch *dispatch, void *state)
{
    search_workers_init(state, dispatch);
    return 0;
}

static void stop(void *state)
{
    search_workers_stop(state);
}

static void finish(void *state)
{
    search_workers_finish(state);
}

const struct service search_service = {
    .methods = {search_methods},
    .state_size = sizeof(struct search_workers),
    .start = start,
    .stop = stop,
    .finish = finish,
};
