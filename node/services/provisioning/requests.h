/* What the methods about people and those about groups share. */
#ifndef RAFTOGRAM_SERVICES_PROVISIONING_REQUESTS_H
#define RAFTOGRAM_SERVICES_PROVISIONING_REQUESTS_H

#include "chat/provisioning/provisioning.h"
#include "dispatch/handler.h"
#include "raftogram/v1/accounts.pb-c.h"

/* ---- in prepare(). False: the call has been ended ---- */

/* Sets the bit of each named field, by its position in `known`, which ends with NULL. */
[[nodiscard]] bool provisioning_take_fields(struct work *work, char *const *names, size_t count,
                                            const char *const *known, uint64_t *out);
/* The text may be empty. */
[[nodiscard]] bool provisioning_check_text(struct work *work, const char *name, struct bytes text,
                                           size_t size_max);
[[nodiscard]] bool provisioning_check_page(struct work *work, uint32_t limit);
/* Fills in what the change needs of the configuration, and makes it the request. */
[[nodiscard]] bool provisioning_encode(struct work *work, struct provision_change change);

/* As work_refuse_result(), and names the account or group that is in the way. */
[[nodiscard]] bool provisioning_refuse(struct work *work);
/* For a row's `event`. */
bool provisioning_find_event(const struct command *command, enum provision_operation operation,
                             struct admin_event *out);

/* Counts the matches of a list, and tells those that are on the page. */
struct provisioning_page {
    uint32_t offset;
    uint32_t limit;
    uint32_t total_count;
};

static inline bool provisioning_page_wants(const struct provisioning_page *page)
{
    return page->total_count >= page->offset && page->total_count - page->offset < page->limit;
}

#endif
