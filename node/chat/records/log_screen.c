/* Leaves out the grants that a lost record may have refused, and carries out the revocations that
 * it may have allowed. */
#include "chat/records/log_screen.h"

#include "base/array.h"
#include "base/errors.h"
#include "chat/accounts/account_command.h"
#include "chat/accounts/account_queries.h"
#include "chat/accounts/newcomers.h"
#include "chat/attention/attention.h"
#include "chat/attention/join_change.h"
#include "chat/channels/conversation_queries.h"
#include "chat/channels/managers.h"
#include "chat/guests/guest.h"
#include "chat/make_private/move.h"
#include "chat/messages/records.h"
#include "chat/people/erasure.h"
#include "chat/policy/policy.h"
#include "chat/records/record_queries.h"
#include "chat/records/record_types.h"
#include "chat/second_factor/second_factor.h"
#include "chat/trash/trash.h"

#include <inttypes.h>
#include <stdlib.h>

/* ---- what is lost ---- */

static int add_key(struct log_screen_keys *keys, struct record_key key)
{
    const int rc = ARRAY_RESERVE(&keys->items, keys->count, &keys->capacity);
    if (rc == 0) {
        keys->items[keys->count++] = key;
    }
    return rc;
}

static bool has_key(const struct log_screen_keys *keys, struct record_key key)
{
    for (size_t i = 0; i < keys->count; i++) {
        if (bytes_equal(record_key_bytes(&keys->items[i]), record_key_bytes(&key))) {
            return true;
        }
    }
    return false;
}

void log_screen_finish(struct log_screen *screen)
{
    free(screen->lost.items);
    free(screen->revoked.items);
    store_gaps_finish(&screen->gaps);
    buf_finish(&screen->to_archive);
    buf_finish(&screen->to_trash);
    buf_finish(&screen->replacement);
}

int log_screen_note_loss(struct log_screen *screen, struct bytes key)
{
    struct record_key copy = {0};
    struct key_parts parts;
    const struct record_type *type =
        record_key_copy(key, &copy) == 0 ? record_type_of(key, &parts) : NULL;
    screen->has_unnamed_losses |= type == NULL;
    return type != NULL && type->derive == NULL ? add_key(&screen->lost, copy) : 0;
}

bool log_screen_is_needed(const struct log_screen *screen)
{
    return screen->lost.count > 0 || screen->has_unnamed_losses;
}

static bool is_in_gap(const struct log_screen *screen, struct record_key key, bool is_prefix)
{
    return screen->has_unnamed_losses &&
           store_gaps_have_record(&screen->gaps, record_key_bytes(&key), is_prefix);
}

static bool may_be_lost(const struct log_screen *screen, struct record_key key)
{
    return is_in_gap(screen, key, false) || has_key(&screen->lost, key);
}

static bool may_lack_prefix(const struct log_screen *screen, struct record_key prefix)
{
    for (size_t i = 0; i < screen->lost.count; i++) {
        if (bytes_has_prefix(record_key_bytes(&screen->lost.items[i]), record_key_bytes(&prefix))) {
            return true;
        }
    }
    return is_in_gap(screen, prefix, true);
}

static bool may_lack_any(const struct log_screen *screen, const struct record_type *type)
{
    return may_lack_prefix(screen, record_key_make(type, NULL, 0));
}

static bool may_lack_account(const struct log_screen *screen, struct bytes id)
{
    return account_is_id(id) && may_be_lost(screen, RECORD_KEY(account_record, id));
}

/* Keeps the first error. */
static bool is_found(struct log_screen *screen, int rc)
{
    screen->rc = screen->rc != 0 || rc == ERR_NOT_FOUND ? screen->rc : rc;
    return rc == 0;
}

static bool has_record(struct log_screen *screen, struct record_key key)
{
    return is_found(screen, chat_get_record(screen->chat, key, NULL));
}

static void revoke_later(struct log_screen *screen, struct record_key key)
{
    (void)is_found(screen, add_key(&screen->revoked, key));
}

/* ---- accounts ---- */

/* An identity that looks free may belong to somebody who is disabled or erased. */
static bool are_identities_in_doubt(struct log_screen *screen)
{
    uint8_t subject[ACCOUNT_KEY_BYTES];
    struct account_standing standing;
    account_subject_key(bytes_of_text(NEWCOMERS_SUBJECT), subject);
    return is_found(screen, chat_find_standing(screen->chat, subject, &standing)) &&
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
        return may_lack_account(screen, id) && !has_record(screen, RECORD_KEY(account_record, id));
    case ACCOUNT_IMPORT: /* it would bring an erased person back */
        return may_lack_any(screen, &imported_user_record) ||
               may_lack_any(screen, &hash_key_record);
    case ACCOUNT_SET_DISABLED: /* the account may have been erased, or a guest */
        return (change->options & ACCOUNT_WITH_DISABLED) == 0 &&
               (may_lack_account(screen, id) || bytes_equal(id, bytes_of_text(NEWCOMERS_SUBJECT)));
    case ACCOUNT_CREATE_INVITE: /* a disabled substitute would not use its reset link up */
        return may_lack_account(screen, id);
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
    const bool is_admin =
        is_found(screen, chat_find_account(screen->chat, change->user_id, &memory, &account)) &&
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
           change.operation == ERASURE_BEGIN && may_lack_account(screen, change.user_id);
}

static bool read_account_change(const struct command *command, struct account_change *out)
{
    return (command->kind == COMMAND_ACCOUNT || command->kind == COMMAND_ACCOUNT_EXTENDED ||
            command->kind == COMMAND_GUEST) &&
           command_read_account(command, out) == 0;
}

/* Finds the account whose new password or second factor was refused for want of a record. A link
 * also ends with the account or the token list of its creator. */
static bool find_stale_password(struct log_screen *screen, const struct command *command,
                                enum command_outcome outcome, struct bytes *id)
{
    struct second_factor_change proof;
    struct command inner;
    struct account_change change;
    const bool is_of_factor = second_factor_read_command(command, &proof, &inner) == 0;
    if (is_of_factor && proof.operation == SECOND_FACTOR_CONFIRM) {
        *id = proof.user_id;
        return may_be_lost(screen, RECORD_KEY(factor_setup_record, *id));
    }
    const bool has_code = is_of_factor && proof.operation == SECOND_FACTOR_PROVE;
    if (!read_account_change(has_code ? &inner : command, &change) ||
        (change.operation != ACCOUNT_REGISTER && change.operation != ACCOUNT_SET_PASSWORD) ||
        !account_is_id(change.user_id) ||
        !has_record(screen, RECORD_KEY(account_record, change.user_id))) {
        return false;
    }
    *id = change.user_id;
    if (outcome == COMMAND_INVITE_INVALID) {
        return may_be_lost(screen, RECORD_KEY(token_record, change.proof.data)) ||
               may_lack_any(screen, &token_list_record) || may_lack_any(screen, &account_record);
    }
    return has_code && (may_be_lost(screen, RECORD_KEY(second_factor_record, *id)) ||
                        may_be_lost(screen, RECORD_KEY(recovery_codes_record, *id)));
}

/* ---- channels ---- */

/* Returns the life of a private channel, or 0. */
static uint64_t find_private(struct log_screen *screen, struct bytes id)
{
    struct channel_info channel;
    return conversation_may_be_private(id) &&
                   is_found(screen, chat_find_private(screen->chat, id, NULL, &channel))
               ? channel_info_life(&channel)
               : 0;
}

static uint64_t find_public(struct log_screen *screen, struct bytes id)
{
    struct channel_info channel;
    return is_found(screen, chat_find_channel(screen->chat, id, &channel))
               ? channel_info_life(&channel)
               : 0;
}

/* Returns the life of the channel of a CHANGE_JOINS if its settings may be lost, or 0. */
static uint64_t find_doubtful_public(struct log_screen *screen, const struct command *command,
                                     struct join_change *change)
{
    const uint64_t life = join_change_decode(command->value, change) == 0
                              ? find_public(screen, change->channel_id)
                              : 0;
    return may_be_lost(screen, RECORD_KEY(conversation_record, life)) ? life : 0;
}

/* The channel may have been archived. A member who is added again keeps their part of the history,
 * but a lost one would get all of it. */
static bool is_doubtful_addition(struct log_screen *screen, const struct command *command)
{
    const uint64_t life = find_private(screen, command->channel_id);
    bool is_doubtful =
        may_be_lost(screen, RECORD_KEY(conversation_record, life)) ||
        has_key(&screen->revoked, RECORD_KEY(member_record, life, command->guard.subject));
    struct bytes list = command->payload;
    for (struct bytes id; !is_doubtful && account_list_next(&list, &id);) {
        uint8_t subject[ACCOUNT_KEY_BYTES];
        account_subject_key(id, subject);
        is_doubtful = may_be_lost(screen, RECORD_KEY(member_record, life, subject));
    }
    return is_doubtful;
}

/* A member may take a channel over from a disabled owner, and every substitute is disabled. */
static bool is_doubtful_takeover(struct log_screen *screen, const struct command *command)
{
    if ((command->reach & (REACH_MANAGE | REACH_ACCESS)) != 0) {
        return false;
    }
    const uint64_t life = find_private(screen, command->channel_id);
    const struct bytes sender = {command->guard.subject, ACCOUNT_KEY_BYTES};
    struct buf memory[2] = {0};
    struct conversation settings;
    struct channel_member owner;
    const bool has_other_owner = is_found(screen, CHAT_FIND(screen->chat, &memory[0], &settings,
                                                            conversation_record, life)) &&
                                 settings.owner.size > 0 && !bytes_equal(settings.owner, sender);
    const bool is_doubtful =
        has_other_owner &&
        is_found(screen, CHAT_FIND(screen->chat, &memory[1], &owner, member_record, life,
                                   settings.owner.data)) &&
        may_lack_account(screen, owner.subject);
    buf_finish(&memory[0]);
    buf_finish(&memory[1]);
    return is_doubtful;
}

static bool is_doubtful_channel_grant(struct log_screen *screen, const struct command *command)
{
    struct join_change change;
    switch (command->kind) {
    case COMMAND_ADD_MEMBERS:
        return is_doubtful_addition(screen, command);
    case COMMAND_SET_OWNER:
        return is_doubtful_takeover(screen, command);
    case COMMAND_CHANGE_JOINS: /* a guest would get into a channel that may have been archived */
        return find_doubtful_public(screen, command, &change) != 0 &&
               change.operation == JOINS_ADD && (change.options & JOINS_BY_MANAGE) != 0;
    default:
        return false;
    }
}

static bool may_lack_members(const struct log_screen *screen, uint64_t life)
{
    return may_be_lost(screen, RECORD_KEY(conversation_record, life)) ||
           may_lack_prefix(screen, RECORD_PREFIX(member_record, life));
}

static struct conversation read_settings(struct log_screen *screen, uint64_t life)
{
    struct conversation settings = {0};
    (void)is_found(screen, CHAT_READ(screen->chat, NULL, &settings, conversation_record, life));
    return settings;
}

/* A lost owner may have passed the private channel on to any member. */
static bool may_have_owned(struct log_screen *screen, const struct command *command, uint64_t life)
{
    const struct record_key sender = RECORD_KEY(member_record, life, command->guard.subject);
    const struct conversation settings = read_settings(screen, life);
    if (life == 0 || (settings.flags & CONVERSATION_IS_DIRECT) != 0) {
        return false;
    }
    return has_record(screen, sender) ? settings.owner.size == 0 && may_lack_members(screen, life)
                                      : may_be_lost(screen, sender);
}

/* Finds the channel that a refused command would have hidden, if its sender may have owned it. */
static bool find_hidden(struct log_screen *screen, const struct command *command, struct bytes *id)
{
    struct move_change move;
    struct trash_change trash;
    uint64_t claims = 0;
    if (command->kind == COMMAND_MAKE_PRIVATE && move_change_decode(command->value, &move) == 0) {
        claims = move.claims;
        *id = move.channel_id;
    } else if (command->kind == COMMAND_TRASH && trash_change_decode(command->value, &trash) == 0 &&
               trash.operation == TRASH_PUT) {
        claims = trash.claims;
        *id = trash.channel_id;
    } else if (command->kind == COMMAND_DELETE_CHANNEL && !command->is_from_trash) {
        *id = command->channel_id;
    } else {
        return false;
    }
    const uint64_t life = find_public(screen, *id);
    if (life == 0) {
        return may_have_owned(screen, command, find_private(screen, *id));
    }
    return (claims & CLAIM_CREATE) != 0 &&
           may_be_lost(screen, RECORD_KEY(conversation_record, life)) &&
           read_settings(screen, life).owner.size == 0;
}

/* As find_hidden(), for archiving a private channel or setting its policy. */
static bool find_restricted(struct log_screen *screen, const struct command *command,
                            uint64_t *life)
{
    struct policy_change policy;
    if (command->kind == COMMAND_SET_POLICY && policy_change_decode(command->value, &policy) == 0) {
        *life = find_private(screen, policy.channel_id);
    } else if (command->kind == COMMAND_ATTEND && command->operation == ATTENTION_ARCHIVE &&
               command->setting != 0) {
        *life = find_private(screen, command->channel_id);
    } else {
        return false;
    }
    return may_have_owned(screen, command, *life);
}

/* Apply would delete the channel with its last member, who may be the last only by the loss. */
static bool find_last_leaver(struct log_screen *screen, const struct command *command,
                             struct record_key *out)
{
    if (command->kind != COMMAND_REMOVE_MEMBER) {
        return false;
    }
    const uint64_t life = find_private(screen, command->channel_id);
    uint8_t subject[ACCOUNT_KEY_BYTES];
    account_subject_key(command->payload, subject);
    *out = RECORD_KEY(member_record, life, subject);
    const struct conversation settings = read_settings(screen, life);
    const bool is_allowed = (settings.flags & CONVERSATION_IS_DIRECT) == 0 &&
                            (memcmp(subject, command->guard.subject, sizeof(subject)) == 0 ||
                             (command->reach & (REACH_MANAGE | REACH_ACCESS)) != 0);
    return is_allowed && settings.member_count == 1 && may_lack_members(screen, life) &&
           has_record(screen, *out);
}

/* Finds the member or guest of a refused removal whose sender may have owned the channel. */
static bool find_revoked(struct log_screen *screen, const struct command *command,
                         struct record_key *out)
{
    uint8_t subject[ACCOUNT_KEY_BYTES];
    if (command->kind == COMMAND_CHANGE_JOINS) {
        struct join_change change;
        struct bytes id;
        const uint64_t life = find_doubtful_public(screen, command, &change);
        if (life == 0 || change.operation != JOINS_REMOVE ||
            !account_list_next(&change.user_ids, &id)) {
            return false;
        }
        account_subject_key(id, subject);
        *out = RECORD_KEY(guest_member_record, life, subject);
        return has_record(screen, *out);
    }
    if (command->kind != COMMAND_REMOVE_MEMBER) {
        return false;
    }
    const uint64_t life = find_private(screen, command->channel_id);
    account_subject_key(command->payload, subject);
    *out = RECORD_KEY(member_record, life, subject);
    return may_have_owned(screen, command, life) && has_record(screen, *out);
}

/* ---- after the log ---- */

/* Without its record, a channel stays in the trash until somebody decides. */
static int trash_channel(struct log_screen *screen, struct bytes id)
{
    const struct trash_change change = {.operation = TRASH_PUT,
                                        .channel_id = id,
                                        .claims = CLAIM_MANAGE | REACH_PRIVATE | REACH_MANAGE};
    const uint64_t private_life = find_private(screen, id);
    const uint64_t life = private_life != 0 ? private_life : find_public(screen, id);
    revoke_later(screen, RECORD_KEY(trashed_record, life));
    buf_reset(&screen->replacement);
    trash_append_command(&change, (struct command){.kind = COMMAND_TRASH}, &screen->replacement);
    if (buf_failed(&screen->replacement)) {
        return ERR_NOMEM;
    }
    struct store_meta meta;
    struct command_result result;
    chat_get_meta(screen->chat, &meta);
    chat_apply_begin(screen->chat);
    const int rc = chat_apply(screen->chat, meta.applied_index + 1, meta.applied_term,
                              buf_bytes(&screen->replacement), &result);
    chat_apply_end(screen->chat);
    return rc != 0 ? rc : chat_flush(screen->chat, CHAT_FLUSH_NOW, 0);
}

/* No password has this hash. With an empty one, the account would take no reset invite. */
static struct bytes encode_locked_account(struct log_screen *screen, struct bytes id)
{
    struct buf memory = {0};
    struct account account;
    buf_reset(&screen->replacement);
    if (is_found(screen, chat_find_account(screen->chat, id, &memory, &account))) {
        if (account.password.size > 0) {
            account.password =
                bytes_of_text("$argon2id$v=19$m=19456,t=2,p=1$AAAAAAAAAAAAAAAAAAAAAA$"
                              "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA");
        }
        account.password_index = chat_applied(screen->chat) + 1;
        RECORD_ENCODE(account_record, &account, &screen->replacement);
    }
    screen->rc = buf_failed(&screen->replacement) ? ERR_NOMEM : screen->rc;
    buf_finish(&memory);
    return buf_bytes(&screen->replacement);
}

/* As if they were lost too. A command would delete the channel with its last member. */
static int remove_revoked(struct log_screen *screen, struct store *store)
{
    struct store_read *read;
    struct store_meta meta;
    int rc = store->ops->read_begin(store, &read);
    if (rc != 0) {
        return rc;
    }
    rc = store->ops->read_meta(read, &meta);
    store->ops->read_end(read);
    for (size_t i = 0; rc == 0 && i < screen->revoked.count; i++) {
        struct store_value value = {.key = record_key_bytes(&screen->revoked.items[i])};
        struct key_parts parts;
        if (record_type_of(value.key, &parts) == &account_record) {
            value.value = encode_locked_account(screen, parts.person);
        }
        value.is_deleted = value.value.size == 0;
        const struct store_batch batch = {.values = &value, .value_count = 1, .meta = &meta};
        rc = screen->rc != 0 ? screen->rc : store->ops->commit(store, &batch);
    }
    return rc;
}

int log_screen_revoke(struct log_screen *screen, struct store *store)
{
    int rc = buf_failed(&screen->to_trash) ? ERR_NOMEM : 0;
    struct bytes ids = buf_bytes(&screen->to_trash);
    for (struct bytes id; rc == 0 && account_list_next(&ids, &id);) {
        rc = trash_channel(screen, id);
    }
    if (rc == 0) {
        rc = remove_revoked(screen, store);
    }
    return rc != 0 ? rc : screen->rc;
}

/* ---- entries ---- */

static void report(struct log_screen *screen, struct bytes data, const char *effect)
{
    struct buf line = {0};
    buf_printf(&line, "log: entry %" PRIu64 " %s (", screen->index, effect);
    command_describe(data, &line);
    buf_append_byte(&line, ')');
    screen->rc = buf_failed(&line) ? ERR_NOMEM : screen->rc;
    screen->report(screen->context, buf_bytes(&line));
    buf_finish(&line);
}

int log_screen_entry(struct log_screen *screen, struct chat *chat, struct bytes *data)
{
    struct command command;
    struct account_change change = {0};
    struct record_key key;
    screen->chat = chat;
    screen->index = chat_applied(chat) + 1;
    if (data->size == 0 || command_decode(*data, &command) != 0) {
        return 0;
    }
    const bool is_of_account = read_account_change(&command, &change);
    if (is_of_account ? is_doubtful_account_grant(screen, &change)
                      : is_doubtful_channel_grant(screen, &command)) {
        report(screen, *data,
               "is left out, because it could grant what a lost record denied; repeat it if it had "
               "succeeded");
        *data = (struct bytes){0};
    } else if (is_of_account && demotes_admin(screen, &change) &&
               may_lack_any(screen, &account_record)) {
        report(screen, *data,
               "is applied even to the last admin, because a lost account may have been another; "
               "if none is left, use a new setup code");
        *data = encode_without_admin_roles(screen, command, change);
    } else if (is_doubtful_erasure(screen, &command)) {
        report(screen, *data,
               "is left out, because the lost account may have been enabled; repeat it if it had "
               "succeeded");
        *data = (struct bytes){0};
    } else if (find_last_leaver(screen, &command, &key)) {
        report(screen, *data,
               "removes its member but keeps the channel, which may have had others");
        revoke_later(screen, key);
        *data = (struct bytes){0};
    }
    return screen->rc;
}

/* A wrong code is counted, so its command succeeds. */
static bool is_refused(const struct command *command, const struct command_result *result)
{
    return result->outcome != COMMAND_OK ||
           (command->kind == COMMAND_SECOND_FACTOR && result->sequence == SECOND_FACTOR_WRONG_CODE);
}

int log_screen_take_result(struct log_screen *screen, struct bytes data,
                           const struct command_result *result)
{
    const enum command_outcome outcome = result->outcome;
    struct command command;
    struct record_key key;
    if (data.size == 0 || outcome == COMMAND_REFUSED || command_decode(data, &command) != 0) {
        return 0; /* invalid in any state */
    }
    if (!is_refused(&command, result)) {
        return 0;
    }
    const bool is_denied = outcome == COMMAND_FORBIDDEN || outcome == COMMAND_CHANNEL_NOT_FOUND;
    struct bytes id;
    uint64_t life;
    if (is_denied && find_revoked(screen, &command, &key)) {
        report(screen, data, "removes its member, because its sender may have owned the channel");
        revoke_later(screen, key);
    } else if (is_denied && find_hidden(screen, &command, &id)) {
        report(screen, data,
               "puts its channel into the trash, because its sender may have owned it; restore or "
               "delete the channel");
        account_list_add(&screen->to_trash, id);
    } else if (is_denied && find_restricted(screen, &command, &life)) {
        report(screen, data, "archives its channel, because its sender may have owned it");
        buf_append_u64(&screen->to_archive, life);
    } else if (find_stale_password(screen, &command, outcome, &id)) {
        uint8_t owner[ACCOUNT_KEY_BYTES];
        account_subject_key(id, owner);
        report(screen, data,
               "ends the password and the tokens of its account, because it may have replaced "
               "them; send a reset invite");
        revoke_later(screen, RECORD_KEY(account_record, id));
        revoke_later(screen, RECORD_KEY(token_list_record, owner));
    } else {
        report(screen, data, "is refused; repeat it if it had succeeded");
    }
    return screen->rc;
}
