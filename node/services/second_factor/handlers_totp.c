/* BeginTotp, ConfirmTotp and RemoveTotp. */
#include "base/errors.h"
#include "base/percent.h"
#include "base/random.h"
#include "chat/organization/organization.h"
#include "chat/records/record_queries.h"
#include "chat/second_factor/second_factor.h"
#include "dispatch/handler.h"
#include "raftogram/v1/accounts.pb-c.h"
#include "services/accounts/accounts.h"
#include "services/second_factor/notice.h"

#include <string.h>

#define ISSUER_BYTES_MAX 48 /* escaped twice, it keeps the QR code readable */
#define CLUSTER_DIGITS 8
#define SECRET_CHARACTERS (TOTP_SECRET_BYTES * 8 / 5)
#define RECOVERY_CHARACTERS 19 /* four groups of four, and so 80 bits */

/* What only the response shows: work->kept. */
struct shown {
    char secret[SECRET_CHARACTERS + 1];
    struct buf uri;
    char recovery_codes[SECOND_FACTOR_RECOVERY_CODES][RECOVERY_CHARACTERS + 1];
};

static void wipe_shown(void *kept)
{
    struct shown *shown = kept;
    if (shown->uri.size > 0) {
        explicit_bzero(shown->uri.data, shown->uri.size);
    }
    buf_finish(&shown->uri);
    explicit_bzero(shown, sizeof(*shown));
}

static struct shown *keep_shown(struct work *work)
{
    struct shown *shown = ARENA_NEW(&work->arena, struct shown);
    work_keep(work, shown, wipe_shown);
    return shown;
}

static struct second_factor_change change_of_caller(const struct work *work,
                                                    enum second_factor_operation operation)
{
    const struct principal *caller = work->call->caller.principal;
    const bool names_session = operation != SECOND_FACTOR_REMOVE;
    return (struct second_factor_change){
        .operation = operation,
        .user_id = bytes_of_text(caller->subject),
        .session = {caller->token, names_session ? ACCOUNT_KEY_BYTES : 0},
    };
}

static bool check_session(struct work *work)
{
    if (!accounts_check_enabled(work)) {
        return false;
    }
    return work->call->caller.principal->standing.token_kind == ACCOUNT_SESSION ||
           work_fail(work, DISPATCH_PERMISSION_DENIED, "FORBIDDEN",
                     "only a session can set up a second factor: log in with the password first");
}

static bool find_event(const struct command *command, unsigned operation, struct admin_event *out)
{
    struct second_factor_change change;
    struct command inner;
    if (second_factor_read_command(command, &change, &inner) != 0 ||
        change.operation != operation) {
        return false;
    }
    out->target = change.user_id;
    return true;
}

/* ---- BeginTotp ---- */

/* RFC 4648, 6. The size needs no padding. */
static void write_base32(const uint8_t secret[TOTP_SECRET_BYTES], char out[SECRET_CHARACTERS])
{
    uint32_t bits = 0;
    unsigned count = 0;
    for (size_t i = 0; i < TOTP_SECRET_BYTES; i++) {
        bits = (bits & 0xff) << 8 | secret[i];
        for (count += 8; count >= 5; count -= 5) {
            *out++ = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567"[bits >> (count - 5) & 31];
        }
    }
}

/* Apps replace an entry that has the same label. A node's own address may be that of another chat
 * too, such as localhost. */
static void append_place(const struct dispatch *dispatch, struct buf *out)
{
    const char *url = dispatch->options.public_url;
    if (url != NULL && url[0] != '\0') {
        const char *host = strstr(url, "://") + 3;
        buf_append(out, host, strlen(host) - 1);
        return;
    }
    char id[CLUSTER_ID_HEX_BYTES + 1];
    const char *address = dispatch_member_record(dispatch, dispatch->options.self)->http_addr;
    dispatch_get_cluster_id(dispatch, id);
    buf_printf(out, "%s (%.*s)", address[0] != '\0' ? address : "raftogram", CLUSTER_DIGITS, id);
}

/* Even an escaped colon would end the issuer, so it becomes a space. */
static void append_label_part(struct bytes text, size_t size_max, struct buf *out)
{
    size_t size;
    while ((size = bytes_utf8_character(text)) > 0 && size <= size_max) {
        const char *at = text.data;
        if (!bytes_has_prefix(text, bytes_of_text(": "))) {
            percent_append(out, (struct bytes){*at == ':' ? " " : at, size});
        }
        text = (struct bytes){at + size, text.size - size};
        size_max -= size;
    }
}

static int write_uri(struct work *work, struct bytes user_id, struct shown *shown)
{
    SCOPED(buf) memory = {};
    SCOPED(buf) place = {};
    struct buf *uri = &shown->uri;
    struct organization organization = {0};
    const int rc = CHAT_READ(work->dispatch->chat, &memory, &organization, organization_record);
    append_place(work->dispatch, &place);
    const struct bytes issuer =
        rc == 0 && organization.name.size > 0 ? organization.name : buf_bytes(&place);
    buf_append_text(uri, "otpauth://totp/");
    append_label_part(issuer, ISSUER_BYTES_MAX, uri);
    buf_printf(uri, ":%.*s%%40", (int)user_id.size, (const char *)user_id.data);
    append_label_part(buf_bytes(&place), place.size, uri);
    buf_printf(uri, "?secret=%s&issuer=", shown->secret);
    append_label_part(issuer, ISSUER_BYTES_MAX, uri);
    buf_append_byte(uri, 0);
    uri->failed |= buf_failed(&place);
    return rc == 0 && buf_failed(uri) ? ERR_NOMEM : rc;
}

static void begin_verified(struct work *work, struct bytes password)
{
    uint8_t secret[TOTP_SECRET_BYTES];
    struct second_factor_change change = change_of_caller(work, SECOND_FACTOR_BEGIN);
    random_bytes(secret, sizeof(secret));
    change.password = password;
    change.secret = (struct bytes){secret, sizeof(secret)};
    work->request.lifetime_ms = SECOND_FACTOR_SETUP_TTL_MS;
    second_factor_append_command(&change, &work->command);
    struct shown *shown = keep_shown(work);
    write_base32(secret, shown->secret);
    explicit_bzero(secret, sizeof(secret));
    const int rc = write_uri(work, change.user_id, shown);
    if (rc != 0) {
        work_finish_with_error(work, rc);
    } else if (work_prepare_encoded(work)) {
        work_submit(work);
    }
}

static bool begin_prepare(struct work *work)
{
    const Raftogram__V1__BeginTotpRequest *request = (const void *)work->call->request;
    return check_session(work) && accounts_verify_own(work, request->password, begin_verified);
}

static void begin_applied(struct work *work)
{
    Raftogram__V1__BeginTotpResponse response = RAFTOGRAM__V1__BEGIN_TOTP_RESPONSE__INIT;
    struct shown *shown = work->kept;
    if (!work_refuse_result(work)) {
        response.secret = shown->secret;
        response.uri = (char *)shown->uri.data;
        dispatch_finish_work(work, &response.base);
    }
}

/* ---- ConfirmTotp ---- */

/* Without 0, 1, l and o, which are confused on paper. */
static void create_recovery_code(char out[RECOVERY_CHARACTERS])
{
    random_bytes(out, RECOVERY_CHARACTERS);
    for (size_t i = 0; i < RECOVERY_CHARACTERS; i++) {
        out[i] = "abcdefghijkmnpqrstuvwxyz23456789-"[i % 5 == 4 ? 32 : (uint8_t)out[i] % 32];
    }
}

static bool confirm_prepare(struct work *work)
{
    work->request.deadline_ns = UINT64_MAX; /* see mail_send_notice() */
    const Raftogram__V1__ConfirmTotpRequest *request = (const void *)work->call->request;
    if (!check_session(work)) {
        return false;
    }
    struct shown *shown = keep_shown(work);
    uint8_t code[ACCOUNT_HASH_BYTES];
    uint8_t hashes[SECOND_FACTOR_RECOVERY_CODES][ACCOUNT_HASH_BYTES];
    struct second_factor_change change = change_of_caller(work, SECOND_FACTOR_CONFIRM);
    accounts_hash_code(work, change.user_id, request->code, code);
    for (size_t i = 0; i < SECOND_FACTOR_RECOVERY_CODES; i++) {
        create_recovery_code(shown->recovery_codes[i]);
        second_factor_hash_code(change.user_id, bytes_of_text(shown->recovery_codes[i]), hashes[i]);
    }
    change.code = (struct bytes){code, sizeof(code)};
    change.recovery_codes = (struct bytes){hashes, sizeof(hashes)};
    second_factor_append_command(&change, &work->command);
    return work_prepare_encoded(work);
}

static void confirm_respond(struct work *work)
{
    Raftogram__V1__ConfirmTotpResponse response = RAFTOGRAM__V1__CONFIRM_TOTP_RESPONSE__INIT;
    struct shown *shown = work->kept;
    for (size_t i = 0; i < SECOND_FACTOR_RECOVERY_CODES; i++) {
        PROTO_ADD_VALUE(&work->arena, &response, recovery_codes, shown->recovery_codes[i]);
    }
    dispatch_finish_work(work, &response.base);
}

static void confirm_notify(struct reader_job *job, struct reader *reader)
{
    struct work *work = CONTAINER_OF(job, struct work, job);
    factor_send_notice(work, work->call->caller.principal->subject, true, confirm_respond);
}

static void confirm_applied(struct work *work)
{
    if (work->request.outcome == NODE_OK &&
        work->request.result.outcome == COMMAND_NO_SECOND_FACTOR) {
        work_fail(work, DISPATCH_FAILED_PRECONDITION, "NO_SECOND_FACTOR",
                  "the setup has expired, or was not begun in this session: delete its "
                  "entry in the app, and start again");
    } else if (!accounts_refuse_result(work)) {
        work_post(work, confirm_notify);
    }
}

static bool confirm_event(const struct command *command, struct admin_event *out)
{
    return find_event(command, SECOND_FACTOR_CONFIRM, out);
}

/* ---- RemoveTotp ---- */

static void remove_verified(struct work *work, struct bytes password)
{
    const Raftogram__V1__RemoveTotpRequest *request = (const void *)work->call->request;
    uint8_t code[ACCOUNT_HASH_BYTES];
    struct second_factor_change change = change_of_caller(work, SECOND_FACTOR_REMOVE);
    if (request->code[0] == '\0' && work->call->caller.principal->standing.has_second_factor) {
        (void)work_refuse(work, COMMAND_SECOND_FACTOR_REQUIRED);
        return;
    }
    accounts_hash_code(work, change.user_id, request->code, code);
    change.password = password;
    change.code = (struct bytes){code, sizeof(code)};
    second_factor_append_command(&change, &work->command);
    if (work_prepare_encoded(work)) {
        work_submit(work);
    }
}

/* An admin's own factor needs the password and a code too, or a stolen session could remove it. */
static bool remove_prepare(struct work *work)
{
    work->request.deadline_ns = UINT64_MAX; /* see mail_send_notice() */
    const Raftogram__V1__RemoveTotpRequest *request = (const void *)work->call->request;
    const struct bytes user_id = bytes_of_text(request->user_id);
    if (!accounts_check_enabled(work)) {
        return false;
    }
    if (user_id.size == 0 || strcmp(request->user_id, work->call->caller.principal->subject) == 0) {
        work->waives_recent_login = true;
        return accounts_verify_own(work, request->password, remove_verified);
    }
    if (!account_is_id(user_id)) {
        return work_refuse_field(work, "INVALID_FIELD", "user_id must be the id of an account");
    }
    work->further_right = AUTH_USERS;
    second_factor_append_command(
        &(struct second_factor_change){.operation = SECOND_FACTOR_OVERRIDE, .user_id = user_id},
        &work->command);
    return work_prepare_encoded(work);
}

static void remove_respond(struct work *work)
{
    Raftogram__V1__RemoveTotpResponse response = RAFTOGRAM__V1__REMOVE_TOTP_RESPONSE__INIT;
    dispatch_finish_work(work, &response.base);
}

static void remove_notify(struct reader_job *job, struct reader *reader)
{
    struct work *work = CONTAINER_OF(job, struct work, job);
    const Raftogram__V1__RemoveTotpRequest *request = (const void *)work->call->request;
    const char *caller = work->call->caller.principal->subject;
    factor_send_notice(work, request->user_id[0] != '\0' ? request->user_id : caller, false,
                       remove_respond);
}

static void remove_applied(struct work *work)
{
    if (!accounts_refuse_result(work)) {
        work_post(work, remove_notify);
    }
}

static bool remove_event(const struct command *command, struct admin_event *out)
{
    return find_event(command, SECOND_FACTOR_REMOVE, out) ||
           find_event(command, SECOND_FACTOR_OVERRIDE, out);
}

const struct method_row totp_methods[] = {
    METHOD(BEGIN_TOTP, "BeginTotp", ANY_CALLER,
           METHOD_BEFORE_FACTOR | METHOD_WRITES | METHOD_AUDITED, begin_prepare, begin_applied,
           .activity = "Changing a second factor"),
    METHOD(CONFIRM_TOTP, "ConfirmTotp", ANY_CALLER,
           METHOD_BEFORE_FACTOR | METHOD_WRITES | METHOD_AUDITED, confirm_prepare, confirm_applied,
           .event = confirm_event, .activity = "Changing a second factor"),
    METHOD(REMOVE_TOTP, "RemoveTotp", ANY_CALLER,
           METHOD_WRITES | METHOD_AUDITED | METHOD_RECENT_LOGIN, remove_prepare, remove_applied,
           .event = remove_event, .activity = "Changing a second factor"),
    {0},
};
