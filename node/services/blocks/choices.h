/* Checks the people and channels that the caller has chosen in a message or a view. */
#ifndef RAFTOGRAM_SERVICES_CHOICES_H
#define RAFTOGRAM_SERVICES_CHOICES_H

#include "blocks/blocks.h"

#define CHOICES_MAX 200 /* people and channels in one call */

struct dispatch_status;
struct work;

/* Reader's thread. Parses a request's `values`, checks them as blocks_check_values() does, and
 * refuses a person or channel that the caller may not see, exactly like one that does not exist.
 * The caller owns `*out`. False: the call has been ended. */
bool choices_check_values(struct work *work, const json_t *root, const char *given,
                          const struct blocks_element *used, bool is_submission, json_t **out);
/* The same without ending the call. False: `status` says why. */
bool choices_read_values(struct work *work, const json_t *root, const char *given,
                         const struct blocks_element *used, bool is_submission, json_t **out,
                         struct dispatch_status *status);

#endif
