/* The order in which restrictions are carried. */
#include "chat/restrictions/restrictions.h"

#include "chat/records/record_queries.h"
#include "chat/restrictions/carry_channels.h"
#include "chat/restrictions/carry_holds.h"
#include "chat/restrictions/carry_people.h"

uint64_t chat_restriction_index(const struct chat *chat)
{
    return atomic_load(&chat->restriction_index);
}

static bool has_admin(struct carry *carry)
{
    struct bytes list = carry->options->admin_roles;
    for (struct bytes role; account_list_next(&list, &role);) {
        if (carry_check(carry,
                        chat_get_record(carry->chat, RECORD_KEY(role_count_record, role), NULL))) {
            return true;
        }
    }
    return false;
}

/* A hold names a channel by its private id, and must keep what an erasure would destroy. */
static void carry_all(struct carry *carry)
{
    const bool had_admin = has_admin(carry);
    carry_moves(carry);
    carry_holds(carry);
    carry_people(carry);
    carry_erasures(carry);
    carry_removals(carry);
    if (had_admin && !has_admin(carry)) {
        carry_report(carry, (struct restriction){"noAdmin", .is_warning = true},
                     "no admin is left: create a new setup code (docs/admin/accounts.md)");
    }
}

int restrictions_carry(struct store *store, uint64_t first_index, struct later_state *later,
                       const struct carry_options *options)
{
    struct carry carry = {.later = later, .options = options, .first_index = first_index};
    const int rc = chat_create(store, &carry.chat);
    if (rc != 0) {
        return rc;
    }
    carry_all(&carry);
    while (carry.rc == 0 && chat_durable_applied(carry.chat) < chat_applied(carry.chat)) {
        carry.rc = chat_flush(carry.chat, CHAT_FLUSH_NOW, 0);
    }
    chat_destroy(carry.chat);
    return carry.rc;
}
