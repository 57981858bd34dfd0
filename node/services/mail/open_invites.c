/* Scans the owners' token lists. */
#include "services/mail/open_invites.h"

#include "base/cluster_time.h"
#include "base/errors.h"
#include "base/hex.h"
#include "chat/accounts/account_queries.h"
#include "chat/mail/mail.h"
#include "chat/records/record_queries.h"
#include "services/mail/awaited.h"

#define PAGE_READS_MAX 1000 /* lists and invites; the last list is finished */

static char *write_id(struct arena *arena, const uint8_t *id)
{
    char *text = arena_new(arena, 2 * ACCOUNT_KEY_BYTES + 1);
    hex_write(id, ACCOUNT_KEY_BYTES, text);
    return text;
}

static int add_invite(struct work *work, const uint8_t *id,
                      Raftogram__V1__GetMailStatusResponse *out)
{
    struct dispatch *dispatch = work->dispatch;
    const uint64_t now_ms = (uint64_t)cluster_time_ms();
    const bool is_awaited = mail_is_awaited(dispatch, id); /* first: it may be revoked meanwhile */
    struct account_token invite;
    struct account account = {0};
    SCOPED(buf) invite_memory = {}, account_memory = {};
    int rc = chat_find_token(dispatch->chat, id, &invite_memory, &invite);
    if (rc == 0 && invite.user_id.size > 0) {
        rc = chat_find_account(dispatch->chat, invite.user_id, &account_memory, &account);
    }
    if (rc != 0) {
        return rc == ERR_NOT_FOUND ? 0 : rc;
    }
    const bool has_expired = invite.expires_ms <= now_ms ||
                             (invite.guest_until_ms != 0 && invite.guest_until_ms <= now_ms);
    if (invite.mailing != ACCOUNT_MAILED || has_expired ||
        account.password_index > invite.created_index) {
        return 0;
    }
    const bool is_unsettled = invite.name.size > 0;
    Raftogram__V1__MailedInvite *row = PROTO_ADD(&work->arena, out, invites);
    row->is_pending =
        is_awaited || (is_unsettled && now_ms < invite.created_ms + MAIL_AWAITED_MAX_MS);
    row->is_sent = !is_awaited && !is_unsettled;
    row->is_guest = invite.is_guest != 0;
    row->token_id = write_id(&work->arena, id);
    row->user_id = arena_text(&work->arena, account.id);
    row->email = arena_text(&work->arena, invite.email);
    return 0;
}

static int scan(struct work *work, struct record_key key, Raftogram__V1__GetMailStatusResponse *out)
{
    SCOPED(buf) owned = {};
    const struct record_key prefix = RECORD_PREFIX(token_list_record);
    for (size_t reads = 0; reads < PAGE_READS_MAX; reads++) {
        int rc = chat_next_record(work->dispatch->chat, &prefix, &key, &owned);
        const struct account_owned *items = (const void *)owned.data;
        for (size_t i = 0; rc == 0 && i < owned.size / sizeof(*items); i++) {
            if (items[i].kind == ACCOUNT_INVITE) {
                rc = add_invite(work, items[i].id, out);
                reads++;
            }
        }
        if (rc != 0) {
            return rc == ERR_NOT_FOUND ? 0 : rc;
        }
    }
    out->next_page_token = write_id(&work->arena, (const uint8_t *)key.data + prefix.size);
    return 0;
}

bool mail_list_invites(struct work *work, const char *page_token,
                       Raftogram__V1__GetMailStatusResponse *response)
{
    uint8_t owner[ACCOUNT_KEY_BYTES];
    struct record_key after = {0};
    if (page_token[0] != '\0') {
        if (!hex_read(page_token, sizeof(owner), owner)) {
            return work_refuse_field(work, "INVALID_FIELD",
                                     "page_token must be a response's next_page_token");
        }
        after = RECORD_KEY(token_list_record, owner);
    }
    const int rc = scan(work, after, response);
    if (rc != 0) {
        work_finish_with_error(work, rc);
    }
    return rc == 0;
}
