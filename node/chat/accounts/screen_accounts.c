/* The log screen's rules for accounts and their credentials. */
#include "base/errors.h"
#include "chat/accounts/account_command.h"
#include "chat/accounts/account_queries.h"
#include "chat/accounts/newcomers.h"
#include "chat/people/erasure.h"
#include "chat/records/record_queries.h"
#include "chat/records/screening.h"
#include "chat/second_factor/second_factor.h"

/* An identity that looks free may belong to somebody who is disabled or erased. */
static bool are_identities_in_doubt(struct log_screen *screen)
{
    uint8_t subject[ACCOUNT_KEY_BYTES];
    struct account_standing standing;
    account_subject_key(bytes_of_text(NEWCOMERS_SUBJECT), subject);
    return screen_is_found(screen, chat_find_standing(screen->chat, subject, &standing)) &&
           standing.is_disabled != 0;
}

static bool is_doubtful_account_grant(struct log_screen *screen,
                                      const struct account_change *change)
{
    const struct bytes id = change->user_id;
    switch (change->operation) {
    case ACCOUNT_ENROL:
        return chat_refuses_newcomer(screen->chat, change);
    case ACCOUNT_LINK:
    case ACCOUNT_CONNECT:
        return are_identities_in_doubt(screen);
    case ACCOUNT_REGISTER:
    case ACCOUNT_CREATE_BOT:
    case ACCOUNT_CREATE_USER: /* an unnamed account has no substitute that keeps its id */
        return screen_may_lack_account(screen, id) &&
               !screen_has_record(screen, RECORD_KEY(account_record, id));
    case ACCOUNT_IMPORT: /* it would bring an erased person back */
        return screen_may_lack_any(screen, &imported_user_record) ||
               (change->email.size > 0 && screen_may_lack_any(screen, &erased_identity_record)) ||
               screen_may_lack_any(screen, &hash_key_record);
    case ACCOUNT_SET_DISABLED: /* the account may have been erased, or a guest */
        return (change->options & ACCOUNT_WITH_DISABLED) == 0 &&
               (screen_may_lack_account(screen, id) ||
                bytes_equal(id, bytes_of_text(NEWCOMERS_SUBJECT)));
    case ACCOUNT_CREATE_INVITE: /* a disabled substitute would not use its reset link up */
        return screen_may_lack_account(screen, id);
    default:
        return false;
    }
}

static bool demotes_admin(struct log_screen *screen, const struct account_change *change)
{
    const bool disables =
        change->operation == ACCOUNT_SET_DISABLED && (change->options & ACCOUNT_WITH_DISABLED) != 0;
    const bool makes_guest =
        change->operation == ACCOUNT_SET_GUEST && (change->options & ACCOUNT_WITH_GUEST) != 0;
    const bool takes_roles = change->operation == ACCOUNT_SET_ROLES &&
                             !account_lists_meet(change->roles, change->admin_roles);
    if (!disables && !makes_guest && !takes_roles) {
        return false;
    }
    struct buf memory = {0};
    struct account account;
    const bool is_admin = screen_is_found(screen, chat_find_account(screen->chat, change->user_id,
                                                                    &memory, &account)) &&
                          account_lists_meet(account.roles, change->admin_roles);
    buf_finish(&memory);
    return is_admin;
}

/* Without admin roles, nobody is the last admin. */
static struct bytes encode_without_admin_roles(struct log_screen *screen, struct command command,
                                               struct account_change change)
{
    struct buf encoded = {0};
    change.admin_roles = (struct bytes){0};
    account_change_encode(&change, &encoded);
    *(command.kind == COMMAND_GUEST ? &command.value : &command.payload) = buf_bytes(&encoded);
    buf_reset(&screen->replacement);
    command_encode(&command, &screen->replacement);
    screen->rc = buf_failed(&encoded) || buf_failed(&screen->replacement) ? ERR_NOMEM : screen->rc;
    buf_finish(&encoded);
    return buf_bytes(&screen->replacement);
}

/* Only a disabled account can be erased, and every substitute is disabled. */
static bool is_doubtful_erasure(const struct log_screen *screen, const struct command *command)
{
    struct erasure_change change;
    return command->kind == COMMAND_ERASURE &&
           erasure_change_decode(command->value, &change) == 0 &&
           change.operation == ERASURE_BEGIN && screen_may_lack_account(screen, change.user_id);
}

static bool read_account_change(const struct command *command, struct account_change *out)
{
    return (command->kind == COMMAND_ACCOUNT || command->kind == COMMAND_ACCOUNT_EXTENDED ||
            command->kind == COMMAND_GUEST) &&
           command_read_account(command, out) == 0;
}

/* Up to release 0.2.0, a reset need not name its account. Only the link does. */
struct reset_link {
    uint8_t id[ACCOUNT_KEY_BYTES];
    char user_id[ACCOUNT_ID_BYTES_MAX + 1];
};

static void note_link(struct log_screen *screen, struct bytes hash, struct bytes user_id)
{
    struct reset_link link = {0};
    if (account_is_id(user_id)) {
        memcpy(link.id, hash.data, sizeof(link.id));
        memcpy(link.user_id, user_id.data, user_id.size);
        buf_append(&screen->reset_links, &link, sizeof(link));
        screen->rc = buf_failed(&screen->reset_links) ? ERR_NOMEM : screen->rc;
    }
}

int log_screen_read_links(struct log_screen *screen, struct store *store)
{
    struct store_read *read;
    const int rc = store->ops->read_begin(store, &read);
    if (rc != 0) {
        return rc;
    }
    const struct record_key prefix = RECORD_PREFIX(token_record);
    struct record_key after = prefix;
    for (struct bytes key, value;
         screen_is_found(
             screen, store->ops->seek_value(read, record_key_bytes(&after), true, &key, &value)) &&
         bytes_has_prefix(key, record_key_bytes(&prefix)) && record_key_copy(key, &after) == 0;) {
        struct account_token token;
        if (RECORD_DECODE(token_record, value, &token) == 0) {
            note_link(screen, token.hash, token.user_id);
        }
    }
    store->ops->read_end(read);
    return screen->rc;
}

static struct bytes user_of_link(const struct log_screen *screen, struct bytes hash)
{
    const struct reset_link *links = buf_bytes(&screen->reset_links).data;
    for (size_t i = 0; i < screen->reset_links.size / sizeof(*links); i++) {
        if (bytes_has_prefix(hash, (struct bytes){links[i].id, ACCOUNT_KEY_BYTES})) {
            return bytes_of_text(links[i].user_id);
        }
    }
    return (struct bytes){0};
}

/* Finds the account whose new password or second factor was refused for want of a record. A link
 * also ends with the account or the token list of its creator. An empty id: it can be any. */
static bool find_stale_password(struct log_screen *screen, const struct command *command,
                                enum command_outcome outcome, struct bytes *id)
{
    struct second_factor_change proof;
    struct command inner;
    struct account_change change;
    const bool is_of_factor = second_factor_read_command(command, &proof, &inner) == 0;
    if (is_of_factor && proof.operation == SECOND_FACTOR_CONFIRM) {
        *id = proof.user_id;
        return screen_may_be_lost(screen, RECORD_KEY(factor_setup_record, *id));
    }
    const bool has_code = is_of_factor && proof.operation == SECOND_FACTOR_PROVE;
    if (!read_account_change(has_code ? &inner : command, &change) ||
        (change.operation != ACCOUNT_REGISTER && change.operation != ACCOUNT_SET_PASSWORD)) {
        return false;
    }
    *id = has_code ? proof.user_id : change.user_id;
    *id = id->size > 0 ? *id : user_of_link(screen, change.proof);
    if (id->size == 0) {
        return outcome == COMMAND_INVITE_INVALID &&
               screen_may_be_lost(screen, RECORD_KEY(token_record, change.proof.data));
    }
    if (!account_is_id(*id) || !screen_has_record(screen, RECORD_KEY(account_record, *id))) {
        return false;
    }
    if (outcome == COMMAND_INVITE_INVALID) {
        return screen_may_be_lost(screen, RECORD_KEY(token_record, change.proof.data)) ||
               screen_may_lack_any(screen, &token_list_record) ||
               screen_may_lack_any(screen, &account_record);
    }
    return has_code && (screen_may_be_lost(screen, RECORD_KEY(second_factor_record, *id)) ||
                        screen_may_be_lost(screen, RECORD_KEY(recovery_codes_record, *id)));
}

void screen_account_entry(struct log_screen *screen, const struct command *command,
                          struct bytes *data)
{
    struct account_change change = {0};
    const bool is_of_account = read_account_change(command, &change);
    if (is_of_account && change.operation == ACCOUNT_CREATE_INVITE) {
        note_link(screen, change.token, change.user_id);
    }
    if (is_of_account && is_doubtful_account_grant(screen, &change)) {
        screen_leave_out_grant(screen, data);
    } else if (is_of_account && demotes_admin(screen, &change) &&
               screen_may_lack_any(screen, &account_record)) {
        screen_report(
            screen, *data,
            "is applied even to the last admin, because a lost account may have been another; "
            "if none is left, use a new setup code");
        *data = encode_without_admin_roles(screen, *command, change);
    } else if (is_doubtful_erasure(screen, command)) {
        screen_report(
            screen, *data,
            "is left out, because the lost account may have been enabled; repeat it if it had "
            "succeeded");
        *data = (struct bytes){0};
    }
}

static void end_password(struct log_screen *screen, struct bytes id)
{
    uint8_t owner[ACCOUNT_KEY_BYTES];
    account_subject_key(id, owner);
    screen_revoke_later(screen, RECORD_KEY(account_record, id));
    screen_revoke_later(screen, RECORD_KEY(token_list_record, owner));
}

static void end_all_passwords(struct log_screen *screen)
{
    const struct record_key prefix = RECORD_PREFIX(account_record);
    struct record_key key = {0};
    struct buf value = {0};
    while (screen_is_found(screen, chat_next_record(screen->chat, &prefix, &key, &value))) {
        struct account account;
        if (RECORD_DECODE(account_record, buf_bytes(&value), &account) == 0 &&
            account.password.size > 0) {
            end_password(screen, account.id);
        }
    }
    buf_finish(&value);
}

bool screen_account_refusal(struct log_screen *screen, const struct command *command,
                            struct bytes data, enum command_outcome outcome)
{
    struct bytes id;
    if (!find_stale_password(screen, command, outcome, &id)) {
        return false;
    }
    if (id.size > 0) {
        screen_report(screen, data,
                      "ends the password and the tokens of its account, because it may have "
                      "replaced them; send a reset invite");
        end_password(screen, id);
    } else {
        screen_report(screen, data,
                      "ends ALL passwords and their accounts' tokens, because only its lost link "
                      "said whose it replaced; use a new setup code, and send reset invites");
        end_all_passwords(screen);
    }
    return true;
}
