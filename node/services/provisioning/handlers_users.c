/* ProvisionUser, DeprovisionUser and ListProvisionedUsers. */
#include "base/errors.h"
#include "base/unconst.h"
#include "chat/accounts/account_queries.h"
#include "chat/accounts/addresses.h"
#include "chat/provisioning/lookup.h"
#include "chat/record_codec.h"
#include "chat/records/record_queries.h"
#include "dispatch/login/account_fields.h"
#include "dispatch/login/account_status.h"
#include "dispatch/login/readable_id.h"
#include "services/provisioning/requests.h"

/* In the order of enum provisioned_text. Only a filter has the last one. */
static const char *const field_names[] = {
    "userName",   "displayName",     "formattedName",   "givenName", "familyName",
    "middleName", "honorificPrefix", "honorificSuffix", "title",     "externalId",
    "email",      "emailType",       "isActive",        "userId",    NULL};
#define FIELD_USER_ID (UINT64_C(1) << (PROVISIONED_TEXTS + 1))

static const Raftogram__V1__ProvisionedUser nobody = RAFTOGRAM__V1__PROVISIONED_USER__INIT;

static bool has_field(uint64_t fields, size_t text)
{
    return (fields >> text & 1) != 0;
}

/* The texts follow user_id in the message. */
static char **text_in(const Raftogram__V1__ProvisionedUser *user, size_t text)
{
    const size_t offset = raftogram__v1__provisioned_user__descriptor.fields[1 + text].offset;
    return (char **)unconst((const char *)user + offset);
}

static void hash_user_name(struct bytes name, struct buf *memory, uint8_t out[ACCOUNT_HASH_BYTES])
{
    SCOPED(buf) folded = {};
    accounts_fold(name, SIZE_MAX, &folded);
    (void)address_hash(buf_bytes(&folded), out);
    memory->failed |= buf_failed(&folded);
}

static bool check_texts(struct work *work, const Raftogram__V1__ProvisionedUser *user,
                        uint64_t fields)
{
    for (size_t i = 0; i < PROVISIONED_TEXTS; i++) {
        if (has_field(fields, i) &&
            !provisioning_check_text(work, field_names[i], bytes_of_text(*text_in(user, i)),
                                     PROVISIONED_TEXT_BYTES_MAX)) {
            return false;
        }
    }
    return true;
}

static void fill_user(struct arena *arena, struct bytes id, const struct provisioned_user *user,
                      bool is_active, Raftogram__V1__ProvisionedUser *out)
{
    out->user_id = arena_text(arena, id);
    for (size_t i = 0; i < PROVISIONED_TEXTS; i++) {
        *text_in(out, i) = arena_text(arena, user->texts[i]);
    }
    out->is_active = is_active;
    out->created_unix_ms = (int64_t)user->created_ms;
    out->modified_unix_ms = (int64_t)user->modified_ms;
}

/* ---- ProvisionUser ---- */

static void encode_user(const Raftogram__V1__ProvisionedUser *sent, uint64_t fields,
                        struct buf *out)
{
    struct provisioned_user user = {0};
    struct buf folded[PROVISIONED_FOLDED_TEXTS] = {0};
    uint8_t hash[ACCOUNT_HASH_BYTES];
    for (size_t i = 0; i < PROVISIONED_TEXTS; i++) {
        user.texts[i] = bytes_of_text(has_field(fields, i) ? *text_in(sent, i) : "");
    }
    hash_user_name(user.texts[PROVISIONED_USER_NAME], out, hash);
    user.folded[PROVISIONED_USER_NAME] = (struct bytes){hash, sizeof(hash)};
    for (size_t i = PROVISIONED_DISPLAY_NAME; i < PROVISIONED_FOLDED_TEXTS; i++) {
        accounts_fold(user.texts[i], ACCOUNT_FOLDED_BYTES_MAX, &folded[i]);
        user.folded[i] = buf_bytes(&folded[i]);
    }
    RECORD_ENCODE(provisioned_user_record, &user, out);
    for (size_t i = 0; i < PROVISIONED_FOLDED_TEXTS; i++) {
        out->failed |= buf_failed(&folded[i]);
        buf_finish(&folded[i]);
    }
}

/* As for a first single sign-on: the first of these that has enough letters. */
static struct bytes choose_id(const Raftogram__V1__ProvisionedUser *user,
                              char memory[ACCOUNT_ID_BYTES_MAX + 1])
{
    const char *const names[] = {user->user_name, user->email, user->display_name,
                                 user->formatted_name, user->given_name};
    for (size_t i = 0; i < RECORD_COUNT(names); i++) {
        if (readable_id_make(bytes_of_text(names[i]), memory)) {
            return bytes_of_text(memory);
        }
    }
    return bytes_of_text("user");
}

static struct bytes hash_identity(const struct work *work, const char *external_id,
                                  uint8_t memory[ACCOUNT_HASH_BYTES])
{
    struct auth_rules *rules = auth_acquire(work->dispatch->options.auth);
    const char *issuer = auth_accounts_of(rules)->oidc.issuer;
    const bool has_both = issuer[0] != '\0' && auth_is_subject(bytes_of_text(external_id));
    if (has_both) {
        account_status_hash_identity(issuer, external_id, memory);
    }
    auth_release(rules);
    return (struct bytes){memory, has_both ? ACCOUNT_HASH_BYTES : 0};
}

static bool check_user(struct work *work, const Raftogram__V1__ProvisionedUser *user,
                       uint64_t fields)
{
    const bool is_new = user->user_id[0] == '\0';
    if (!is_new && !account_is_id(bytes_of_text(user->user_id))) {
        return work_refuse_field(work, "INVALID_FIELD",
                                 "user.user_id must be the id of an account");
    }
    if ((fields & FIELD_USER_ID) != 0) {
        return work_refuse_field(work, "INVALID_FIELD", "fields: userId cannot be set");
    }
    if (has_field(fields, PROVISIONED_USER_NAME) ? user->user_name[0] == '\0' : is_new) {
        return work_refuse_field(work, "INVALID_FIELD", "userName: it is required");
    }
    if (has_field(fields, PROVISIONED_EMAIL) && user->email[0] != '\0' &&
        !accounts_is_email(bytes_of_text(user->email))) {
        return work_refuse_field(work, "INVALID_FIELD",
                                 "emails: an address has an @, no spaces, and at most 254 bytes");
    }
    return check_texts(work, user, fields);
}

static bool provision_prepare(struct work *work)
{
    const Raftogram__V1__ProvisionUserRequest *request = (const void *)work->call->request;
    const Raftogram__V1__ProvisionedUser *sent = request->user != NULL ? request->user : &nobody;
    struct provision_change change = {.operation = PROVISION_USER,
                                      .id = bytes_of_text(sent->user_id),
                                      .is_new = sent->user_id[0] == '\0',
                                      .is_active = sent->is_active};
    if (!accounts_check_enabled(work) ||
        !provisioning_take_fields(work, request->fields, request->n_fields, field_names,
                                  &change.fields) ||
        !check_user(work, sent, change.fields)) {
        return false;
    }
    char id[ACCOUNT_ID_BYTES_MAX + 1];
    uint8_t identity[ACCOUNT_HASH_BYTES];
    SCOPED(buf) user = {};
    if (change.is_new != 0) {
        change.id = choose_id(sent, id);
        change.identity = hash_identity(
            work, has_field(change.fields, PROVISIONED_EXTERNAL_ID) ? sent->external_id : "",
            identity);
    }
    encode_user(sent, change.fields, &user);
    change.user = buf_bytes(&user);
    work->command.failed |= buf_failed(&user);
    return provisioning_encode(work, change);
}

static void provision_applied(struct work *work)
{
    if (provisioning_refuse(work)) {
        return;
    }
    const struct command_result *result = &work->request.result;
    Raftogram__V1__ProvisionUserResponse response = RAFTOGRAM__V1__PROVISION_USER_RESPONSE__INIT;
    struct bytes items = result->items;
    struct bytes id;
    struct provisioned_user user;
    if (account_list_next(&items, &id) &&
        RECORD_DECODE(provisioned_user_record, items, &user) == 0) {
        fill_user(&work->arena, id, &user, result->sequence != 0,
                  PROTO_SET(&work->arena, &response, user));
        dispatch_finish_work(work, &response.base);
    } else {
        work->request.outcome = NODE_COMMIT_UNKNOWN;
        work_finish_with_outcome(work);
    }
}

static bool provision_event(const struct command *command, struct admin_event *out)
{
    return provisioning_find_event(command, PROVISION_USER, out);
}

/* ---- DeprovisionUser ---- */

static bool deprovision_prepare(struct work *work)
{
    const Raftogram__V1__DeprovisionUserRequest *request = (const void *)work->call->request;
    const struct provision_change change = {.operation = PROVISION_DELETE_USER,
                                            .id = bytes_of_text(request->user_id)};
    return accounts_check_enabled(work) &&
           (account_is_id(change.id) ||
            work_refuse_field(work, "INVALID_FIELD", "user_id must be the id of an account")) &&
           provisioning_encode(work, change);
}

static void deprovision_applied(struct work *work)
{
    if (!provisioning_refuse(work)) {
        work_respond_empty(work);
    }
}

static bool deprovision_event(const struct command *command, struct admin_event *out)
{
    return provisioning_find_event(command, PROVISION_DELETE_USER, out);
}

/* ---- ListProvisionedUsers ---- */

struct listing {
    struct arena *arena;
    struct record_reader reader;
    const Raftogram__V1__ProvisionedUser *filter;
    uint64_t fields;
    struct provisioning_page page;
    struct provisioned_person person;
    struct buf ids;
    struct buf folded[2];
    Raftogram__V1__ListProvisionedUsersResponse response;
};

static bool list_prepare(struct work *work)
{
    const Raftogram__V1__ListProvisionedUsersRequest *request = (const void *)work->call->request;
    uint64_t fields;
    return provisioning_check_page(work, request->limit) &&
           provisioning_take_fields(work, request->fields, request->n_fields, field_names,
                                    &fields) &&
           check_texts(work, request->filter != NULL ? request->filter : &nobody, fields);
}

static int add_if_seen(void *context, struct bytes key, struct bytes value)
{
    struct account account;
    const int rc = RECORD_DECODE(account_record, value, &account);
    if (rc == 0 && provisioning_sees(&account)) {
        account_list_add(context, account.id);
    }
    return rc;
}

/* Lists the ids of those who may match, in order. */
static int list_candidates(struct listing *listing)
{
    const Raftogram__V1__ProvisionedUser *filter = listing->filter;
    const struct record_reader *reader = &listing->reader;
    uint8_t hash[ACCOUNT_HASH_BYTES];
    if ((listing->fields & FIELD_USER_ID) != 0) {
        account_list_add(&listing->ids, bytes_of_text(filter->user_id));
        return 0;
    }
    if (has_field(listing->fields, PROVISIONED_USER_NAME)) {
        hash_user_name(bytes_of_text(filter->user_name), &listing->ids, hash);
        return lookup_user_name(reader, bytes_of_text(filter->user_name), hash, &listing->ids);
    }
    if (has_field(listing->fields, PROVISIONED_EXTERNAL_ID)) {
        provisioned_hash_external_id(bytes_of_text(filter->external_id), hash);
        return lookup_index(reader, PROVISIONED_BY_EXTERNAL_ID, hash, &listing->ids);
    }
    if (has_field(listing->fields, PROVISIONED_EMAIL)) {
        return lookup_address(reader, bytes_of_text(filter->email), &listing->ids);
    }
    return chat_walk_team(reader->chat, (struct bytes){0}, (struct bytes){0}, SIZE_MAX, add_if_seen,
                          &listing->ids);
}

static bool is_same_text(struct listing *listing, size_t text)
{
    const struct bytes texts[] = {bytes_of_text(*text_in(listing->filter, text)),
                                  listing->person.user.texts[text]};
    if (text == PROVISIONED_EXTERNAL_ID) {
        return bytes_equal(texts[0], texts[1]);
    }
    for (size_t i = 0; i < RECORD_COUNT(texts); i++) {
        buf_reset(&listing->folded[i]);
        if (texts[i].size > 0) {
            accounts_fold(texts[i], SIZE_MAX, &listing->folded[i]);
        }
        listing->ids.failed |= buf_failed(&listing->folded[i]);
    }
    return bytes_equal(buf_bytes(&listing->folded[0]), buf_bytes(&listing->folded[1]));
}

static int consider(struct listing *listing, struct bytes id)
{
    const struct provisioned_person *person = &listing->person;
    const bool is_wanted = provisioning_page_wants(&listing->page);
    if (listing->fields == 0 && !is_wanted) {
        listing->page.total_count++;
        return 0;
    }
    const int rc = lookup_person(&listing->reader, id, &listing->person);
    if (rc != 0 || !provisioning_sees(&person->account)) {
        return rc == ERR_NOT_FOUND ? 0 : rc;
    }
    const bool is_active = (person->account.flags & ACCOUNT_IS_DISABLED) == 0;
    bool matches = (listing->fields & PROVISION_IS_ACTIVE) == 0 ||
                   is_active == (listing->filter->is_active != 0);
    for (size_t i = 0; matches && i < PROVISIONED_TEXTS; i++) {
        matches = !has_field(listing->fields, i) || is_same_text(listing, i);
    }
    listing->page.total_count += matches;
    if (matches && is_wanted) {
        fill_user(listing->arena, id, &person->user, is_active,
                  PROTO_ADD(listing->arena, &listing->response, users));
    }
    return 0;
}

static void list_read(struct work *work)
{
    const Raftogram__V1__ListProvisionedUsersRequest *request = (const void *)work->call->request;
    struct listing listing = {.arena = &work->arena,
                              .reader = record_reader_of_published(work->dispatch->chat),
                              .filter = request->filter != NULL ? request->filter : &nobody,
                              .page = {.offset = request->offset, .limit = request->limit},
                              .response = RAFTOGRAM__V1__LIST_PROVISIONED_USERS_RESPONSE__INIT};
    (void)provisioning_take_fields(work, request->fields, request->n_fields, field_names,
                                   &listing.fields);
    int rc = list_candidates(&listing);
    struct bytes ids = buf_bytes(&listing.ids);
    for (struct bytes id; rc == 0 && account_list_next(&ids, &id);) {
        rc = consider(&listing, id);
    }
    listing.response.total_count = listing.page.total_count;
    work_respond(work, rc == 0 && buf_failed(&listing.ids) ? ERR_NOMEM : rc,
                 &listing.response.base);
    lookup_finish(&listing.person);
    buf_finish(&listing.ids);
    buf_finish(&listing.folded[0]);
    buf_finish(&listing.folded[1]);
}

/* A leaver must be disabled whatever the day has brought, so no allowance applies. */
const struct method_row provisioned_user_methods[] = {
    METHOD(PROVISION_USER, "ProvisionUser", AUTH_USERS,
           METHOD_WRITES | METHOD_AUDITED | METHOD_RECENT_LOGIN | METHOD_NO_ALLOWANCE,
           provision_prepare, provision_applied, .event = provision_event),
    METHOD(DEPROVISION_USER, "DeprovisionUser", AUTH_USERS,
           METHOD_WRITES | METHOD_AUDITED | METHOD_NO_ALLOWANCE, deprovision_prepare,
           deprovision_applied, .event = deprovision_event),
    METHOD(LIST_PROVISIONED_USERS, "ListProvisionedUsers", AUTH_USERS, 0, list_prepare,
           work_finish_with_outcome, list_read),
    {0},
};
