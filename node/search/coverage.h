/* Waits until the index covers what a search's caller may read. Lag in other channels does not
 * count. */
#ifndef RAFTOGRAM_SEARCH_COVERAGE_H
#define RAFTOGRAM_SEARCH_COVERAGE_H

#include "search/search_internal.h"

/* Sets `*is_covered` if the index of `*generation` has everything that the chat had applied before
 * the call. Errors: ERR_NOMEM, those of the store. */
[[nodiscard]] int coverage_await(struct search *search, const struct search_request *request,
                                 bool *is_covered, uint64_t *generation);

#endif
