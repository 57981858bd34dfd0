/* Scans the owners' token lists. */
#include "services/mail/open_invites.h"

#include "base/cluster_time.h"
#include "base/errors.h"
#include "base/hex.h"
#include "chat/accounts/account_queries.h"
#include "chat/mail/mail.h"
#include "chat/records/record_queries.h"
#include "services/mail/awaited.h"

#include <stdlib.h>

#define PAGE_READS_MAX 1000 /* lists and invites; the last list is finished */
#define ID_TEXT_BYTES (2 * ACCOUNT_KEY_BYTES + 1)

struct row {
    Raftogram__V1__MailedInvite message;
    char token_id[ID_TEXT_BYTES];
    char user_id[ACCOUNT_ID_BYTES_MAX + 1];
    char email[ACCOUNT_EMAIL_BYTES_MAX + 1];
};

struct page {
    struct buf rows;
    Raftogram__V1__MailedInvite **list;
    char next[ID_TEXT_BYTES];
    struct buf owned, token, account; /* scratch memory */
};

static void destroy_page(void *kept)
{
    struct page *page = kept;
    buf_finish(&page->rows);
    buf_finish(&page->owned);
    buf_finish(&page->token);
    buf_finish(&page->account);
    free(page->list);
    free(page);
}

static int add_invite(struct dispatch *dispatch, const uint8_t *id, struct page *page)
{
    const uint64_t now_ms = (uint64_t)cluster_time_ms();
    const bool is_awaited = mail_is_awaited(dispatch, id); /* first: it may be revoked meanwhile */
    struct account_token invite;
    struct account account = {0};
    buf_reset(&page->token);
    buf_reset(&page->account);
    int rc = chat_find_token(dispatch->chat, id, &page->token, &invite);
    if (rc == 0 && invite.user_id.size > 0) {
        rc = chat_find_account(dispatch->chat, invite.user_id, &page->account, &account);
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
    struct row row = {.message = RAFTOGRAM__V1__MAILED_INVITE__INIT};
    row.message.is_pending =
        is_awaited || (is_unsettled && now_ms < invite.created_ms + MAIL_AWAITED_MAX_MS);
    row.message.is_sent = !is_awaited && !is_unsettled;
    row.message.is_guest = invite.is_guest != 0;
    hex_write(id, ACCOUNT_KEY_BYTES, row.token_id);
    if (account.id.size > 0) {
        memcpy(row.user_id, account.id.data, account.id.size);
    }
    if (invite.email.size > 0) {
        memcpy(row.email, invite.email.data, invite.email.size);
    }
    buf_append(&page->rows, &row, sizeof(row));
    return buf_failed(&page->rows) ? ERR_NOMEM : 0;
}

static int scan(struct dispatch *dispatch, struct record_key key, struct page *page)
{
    const struct record_key prefix = RECORD_PREFIX(token_list_record);
    for (size_t reads = 0; reads < PAGE_READS_MAX; reads++) {
        int rc = chat_next_record(dispatch->chat, &prefix, &key, &page->owned);
        const struct account_owned *items = (const void *)page->owned.data;
        for (size_t i = 0; rc == 0 && i < page->owned.size / sizeof(*items); i++) {
            if (items[i].kind == ACCOUNT_INVITE) {
                rc = add_invite(dispatch, items[i].id, page);
                reads++;
            }
        }
        if (rc != 0) {
            return rc == ERR_NOT_FOUND ? 0 : rc;
        }
    }
    hex_write((const uint8_t *)key.data + prefix.size, ACCOUNT_KEY_BYTES, page->next);
    return 0;
}

static int fill_response(struct page *page, Raftogram__V1__GetMailStatusResponse *response)
{
    struct row *rows = (void *)page->rows.data;
    const size_t count = page->rows.size / sizeof(*rows);
    page->list = calloc(count + 1, sizeof(Raftogram__V1__MailedInvite *));
    if (page->list == NULL) {
        return ERR_NOMEM;
    }
    for (size_t i = 0; i < count; i++) {
        rows[i].message.token_id = rows[i].token_id;
        rows[i].message.user_id = rows[i].user_id;
        rows[i].message.email = rows[i].email;
        page->list[i] = &rows[i].message;
    }
    response->invites = page->list;
    response->n_invites = count;
    response->next_page_token = page->next;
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
    struct page *page = calloc(1, sizeof(*page));
    int rc = ERR_NOMEM;
    if (page != NULL) {
        work_keep(work, page, destroy_page);
        rc = scan(work->dispatch, after, page);
    }
    if (rc == 0) {
        rc = fill_response(page, response);
    }
    if (rc != 0) {
        work_finish_with_error(work, rc);
    }
    return rc == 0;
}
