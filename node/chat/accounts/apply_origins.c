/* Follows the index of origins from a person or a token to what they have created. */
#include "chat/accounts/apply_origins.h"

#include "base/errors.h"
#include "chat/accounts/origins.h"
#include "chat/end_users/end_user.h"
#include "chat/scheduled/apply_list.h"

#include <string.h>

/* Moves `key` to the origin's next token that this command has not ended. */
static bool next_token(struct record_access *records, const uint8_t origin[ACCOUNT_KEY_BYTES],
                       struct record_key *key, struct account_token *out)
{
    const struct record_key prefix = RECORD_PREFIX(token_origin_record, origin);
    while (records_next(records, prefix, key, NULL)) {
        if (records_get_token(records, (const uint8_t *)key->data + prefix.size, out)) {
            return true;
        }
    }
    return false;
}

/* What stands for a credential in the index. The tokens of a renewed login share it. */
static void name_credential(const struct account_token *token, uint8_t out[ACCOUNT_KEY_BYTES])
{
    if (token->kind == ACCOUNT_SESSION) {
        memset(out, 0, ACCOUNT_KEY_BYTES);
        store_u64(out, token->created_index);
    } else {
        memcpy(out, token->hash.data, ACCOUNT_KEY_BYTES);
    }
}

static void end_token(struct record_access *records, const struct account_token *token)
{
    records_end_tokens(records, token->owner,
                       (struct records_choice){.kind = token->kind, .only = token->hash.data});
}

/* ---- earlier formats ---- */

static void index_token_list(struct record_access *records, struct bytes value)
{
    const struct account_owned *items = value.data;
    for (size_t i = 0; i < value.size / sizeof(*items); i++) {
        struct account_token token;
        if (items[i].kind == ACCOUNT_API && records_get_token(records, items[i].id, &token)) {
            records_index_origins(records, &token, true);
            if (records_is_token_paused(records, &token)) {
                records_restrict(records, token.owner);
            }
        }
    }
}

int origins_build_index(struct chat *chat)
{
    return records_visit_all(chat, 0, RECORD_PREFIX(token_list_record), index_token_list);
}

/* ---- creators ---- */

void origins_inherit(struct record_access *records, const struct command_guard *guard,
                     struct account_token *token, uint8_t memory[ACCOUNT_ANCESTORS_BYTES_MAX])
{
    struct account_token caller;
    const bool is_invite = token->kind == ACCOUNT_INVITE;
    if (records_has_origins(records) && records_get_token(records, guard->token, &caller) &&
        (caller.kind == ACCOUNT_API || is_invite)) {
        /* In a full list, the caller takes the place of its own parent. */
        const size_t kept_max = ACCOUNT_ANCESTORS_BYTES_MAX - ACCOUNT_KEY_BYTES;
        const size_t kept = caller.ancestors.size < kept_max ? caller.ancestors.size : kept_max;
        if (kept > 0) {
            memcpy(memory, caller.ancestors.data, kept);
        }
        name_credential(&caller, memory + kept);
        token->ancestors = (struct bytes){memory, kept + ACCOUNT_KEY_BYTES};
        token->sponsor = caller.sponsor.size > 0 ? caller.sponsor : caller.creator;
        token->creator = is_invite ? caller.creator : token->creator;
    }
}

void origins_note_disabling(struct record_access *records, struct bytes subject)
{
    uint8_t origin[ACCOUNT_KEY_BYTES];
    struct record_key key = {0};
    struct account_token token;
    account_subject_key(subject, origin);
    while (records_has_origins(records) && next_token(records, origin, &key, &token)) {
        if (token.kind == ACCOUNT_INVITE) {
            end_token(records, &token);
        } else {
            records_restrict(records, token.owner);
        }
    }
}

/* What the loss of a subject does to the admins who can act. */
struct admin_survey {
    struct bytes subject;
    bool is_disabled;
    bool ignores_bots;
    bool is_any_lost;
    bool is_any_left;
};

static void survey_admin(struct record_access *records, const struct account *admin,
                         struct admin_survey *survey)
{
    if (bytes_equal(admin->id, survey->subject)) {
        survey->is_any_lost = true;
        return;
    }
    if ((admin->flags & ACCOUNT_IS_BOT) == 0) {
        survey->is_any_left = true;
        return;
    }
    if (survey->ignores_bots) {
        return;
    }
    uint8_t owner[ACCOUNT_KEY_BYTES];
    account_subject_key(admin->id, owner);
    const struct bytes list = records_get(records, RECORD_KEY(token_list_record, owner));
    const struct account_owned *items = list.data;
    for (size_t i = 0; i < list.size / sizeof(*items); i++) {
        struct account_token token;
        if (items[i].kind == ACCOUNT_API && records_get_token(records, items[i].id, &token) &&
            !records_is_expired(records, token.expires_ms) &&
            !records_is_token_paused(records, &token)) {
            const bool pauses = survey->is_disabled && origin_has_person(&token, survey->subject);
            survey->is_any_lost |= pauses;
            survey->is_any_left |= !pauses;
        }
    }
}

static bool is_admin(const struct account *account, struct bytes admin_roles)
{
    return account_has_active_roles(account) && account_lists_meet(account->roles, admin_roles);
}

static bool loses_last_admin(struct record_access *records, struct bytes admin_roles,
                             struct admin_survey survey)
{
    struct account account;
    struct record_key key = {0};
    for (bool has_more = true; has_more && !survey.is_any_left;) {
        struct record_access one = {
            .chat = records->chat, .index = records->index, .now_ms = records->now_ms};
        has_more = records_next(&one, RECORD_PREFIX(account_record), &key, NULL);
        const bool is_found = has_more && records_find_value(&one, &account_record, &account, key);
        if (is_found && account_is_end_user(&account) && end_user_is_id(account.id)) {
            key = end_user_key_after_block(account.id);
        } else if (is_found && is_admin(&account, admin_roles)) {
            survey_admin(&one, &account, &survey);
        }
        const int rc = records_finish(&one);
        records_fail(records, rc);
        has_more &= rc == 0;
    }
    return survey.is_any_lost && !survey.is_any_left;
}

bool origins_is_last_person(struct record_access *records, const struct account *account,
                            struct bytes admin_roles)
{
    const struct admin_survey survey = {.subject = account->id, .ignores_bots = true};
    return is_admin(account, admin_roles) && loses_last_admin(records, admin_roles, survey);
}

/* No index lists the admins, so this reads the accounts, but only for an admin or a creator. */
bool origins_would_lock_out(struct record_access *records, struct bytes subject,
                            struct bytes admin_roles, bool is_disabled)
{
    uint8_t origin[ACCOUNT_KEY_BYTES];
    struct record_key key = {0};
    struct account_token token;
    struct account account;
    account_subject_key(subject, origin);
    if (!records_has_origins(records) || admin_roles.size == 0 ||
        !((records_get_account(records, subject, &account) && is_admin(&account, admin_roles)) ||
          next_token(records, origin, &key, &token))) {
        return false;
    }
    return loses_last_admin(records, admin_roles,
                            (struct admin_survey){.subject = subject, .is_disabled = is_disabled});
}

static enum command_outcome adopt(struct record_access *records, const struct command_guard *guard,
                                  const struct token_adoption *adoption)
{
    struct account_token token;
    struct account bot;
    if (!records_get_token(records, adoption->token_id.data, &token) || token.kind != ACCOUNT_API ||
        records_is_expired(records, token.expires_ms) ||
        !records_get_account(records, token.owner, &bot) || (bot.flags & ACCOUNT_IS_BOT) == 0) {
        return COMMAND_TOKEN_NOT_FOUND;
    }
    if (!bytes_equal(token.owner, adoption->user_id) &&
        !origin_has_person(&token, adoption->user_id)) {
        return COMMAND_TOKEN_NOT_FOUND;
    }
    /* Or a leaked token could become its own origin. */
    if (bytes_equal(token.owner, adoption->actor)) {
        return COMMAND_FORBIDDEN;
    }
    records_index_origins(records, &token, false);
    token.creator = adoption->actor;
    token.ancestors = token.sponsor = (struct bytes){0};
    uint8_t ancestors[ACCOUNT_ANCESTORS_BYTES_MAX];
    origins_inherit(records, guard, &token, ancestors);
    records_put_token(records, &token);
    records_index_origins(records, &token, true);
    return COMMAND_OK;
}

int apply_adopt_token(struct chat *chat, const struct command *command, struct command_result *out)
{
    struct record_access records = {
        .chat = chat, .index = apply_index(chat), .now_ms = (uint64_t)command->timestamp_ms};
    struct token_adoption adoption;
    out->outcome = token_adoption_decode(command->value, &adoption) == 0
                       ? adopt(&records, &command->guard, &adoption)
                       : COMMAND_REFUSED;
    return records_finish(&records);
}

/* ---- revocations ---- */

static bool is_made_by(const struct account_token *invite, const uint8_t id[ACCOUNT_KEY_BYTES])
{
    const struct bytes ids = invite->ancestors;
    return ids.size > 0 && memcmp((const uint8_t *)ids.data + ids.size - ACCOUNT_KEY_BYTES, id,
                                  ACCOUNT_KEY_BYTES) == 0;
}

/* Only admins create invites and tokens for bots, so nobody else can make this long. An adoption
 * can form a cycle, which ends because an ended token is not found again. */
static void end_descendants(struct record_access *records, const uint8_t id[ACCOUNT_KEY_BYTES],
                            bool keeps_own_invites)
{
    struct buf parents = {0};
    buf_append(&parents, id, ACCOUNT_KEY_BYTES);
    for (size_t at = 0; at < parents.size; at += ACCOUNT_KEY_BYTES) {
        struct record_key key = {0};
        struct account_token child;
        while (next_token(records, (const uint8_t *)parents.data + at, &key, &child)) {
            if (child.kind != ACCOUNT_INVITE) {
                scheduled_note_revocation(records, &child);
                end_token(records, &child);
                buf_append(&parents, child.hash.data, ACCOUNT_KEY_BYTES);
            } else if (!keeps_own_invites || !is_made_by(&child, id)) {
                end_token(records, &child);
            }
        }
    }
    records_fail(records, buf_failed(&parents) ? ERR_NOMEM : 0);
    buf_finish(&parents);
}

/* A logout ends bots' tokens too: afterwards nobody could end them by revoking their parent. */
void origins_note_revocation(struct record_access *records, const struct account_token *token,
                             bool is_logout)
{
    if (!records_has_origins(records) || token->kind == ACCOUNT_INVITE) {
        return;
    }
    if (!is_logout) {
        scheduled_note_revocation(records, token);
    }
    uint8_t id[ACCOUNT_KEY_BYTES];
    name_credential(token, id);
    end_descendants(records, id, is_logout);
}

void origins_note_reset(struct record_access *records, struct bytes user_id, const uint8_t *kept)
{
    if (!records_has_origins(records)) {
        return;
    }
    struct account_token survivor;
    const bool has_survivor = kept != NULL && records_get_token(records, kept, &survivor);
    scheduled_note_reset(records, user_id, has_survivor ? &survivor : NULL);
    uint8_t spared[ACCOUNT_KEY_BYTES] = {0};
    if (has_survivor) {
        name_credential(&survivor, spared);
    }
    uint8_t subject[ACCOUNT_KEY_BYTES];
    account_subject_key(user_id, subject);
    const struct bytes list = records_get(records, RECORD_KEY(token_list_record, subject));
    const struct account_owned *items = list.data;
    for (size_t i = 0; i < list.size / sizeof(*items); i++) {
        const bool is_kept = kept != NULL && memcmp(items[i].id, kept, ACCOUNT_KEY_BYTES) == 0;
        if (items[i].kind == ACCOUNT_API && !is_kept &&
            !records_is_expired(records, load_u64(items[i].expires_ms))) {
            end_descendants(records, items[i].id, false);
        }
        struct account_token invite;
        if (items[i].kind == ACCOUNT_INVITE && records_get_token(records, items[i].id, &invite) &&
            !is_made_by(&invite, spared)) {
            end_token(records, &invite);
        }
    }
}
