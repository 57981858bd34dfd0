/* The rows of the service `blocks`, and its look-ups for frontends. */
#include "base/errors.h"
#include "base/hex.h"
#include "chat/accounts/account_queries.h"
#include "chat/files/file_queries.h"
#include "chat/messages/content.h"
#include "dispatch/handler.h"
#include "services/blocks/blocks.h"
#include "json/json.h"

extern const struct method_row blocks_element_methods[];

const struct service blocks_service = {.methods = {blocks_element_methods}};

bool blocks_are_kept(const struct dispatch *dispatch, const struct dispatch_caller *caller)
{
    const struct principal *principal = caller->principal;
    if (principal == NULL || !principal->standing.has_account) {
        return false;
    }
    SCOPED(buf) memory = {};
    struct account account;
    const int rc =
        chat_find_account(dispatch->chat, bytes_of_text(principal->subject), &memory, &account);
    return rc == 0 && (account.flags & ACCOUNT_IS_BOT) != 0;
}

bool blocks_may_attach(struct dispatch *dispatch, const struct dispatch_caller *caller,
                       const char *file_id)
{
    uint8_t id[FILE_ID_BYTES];
    uint8_t owner[ACCOUNT_KEY_BYTES];
    SCOPED(buf) memory = {};
    struct file file;
    account_subject_key(bytes_of_text(caller->principal->subject), owner);
    return hex_read(file_id, sizeof(id), id) &&
           chat_find_file(dispatch->chat, id, &memory, &file) == 0 &&
           file.state == FILE_UNATTACHED && file_is_unbound(&file) &&
           bytes_equal(file.owner, (struct bytes){owner, sizeof(owner)});
}

static int copy_version(struct message *version, ProtobufCMessage **out)
{
    struct message_page *page = page_create(1);
    if (page == NULL) {
        return ERR_NOMEM;
    }
    page->messages[page->count++] = message_ref(version);
    struct stored_messages *rows = stored_messages_create(page);
    SCOPED(buf) packed = {};
    int rc = ERR_NOMEM;
    if (rows != NULL) {
        json_pack_protobuf(&rows->list[0]->base, &packed);
        rc = buf_failed(&packed)
                 ? ERR_NOMEM
                 : json_unpack_protobuf(rows->list[0]->base.descriptor, buf_bytes(&packed), out);
    }
    stored_messages_destroy(rows);
    page_unref(page);
    return rc;
}

int blocks_read_own(struct dispatch *dispatch, const struct dispatch_caller *caller,
                    const char *channel_id, uint64_t sequence, ProtobufCMessage **out)
{
    struct channel_info channel;
    int rc = channel_access_find_named(dispatch, caller, bytes_of_text(channel_id), CHANNEL_WRITE,
                                       &channel);
    if (rc != 0) {
        return rc;
    }
    const struct channel_key key = channel_key_of(&channel);
    struct content content;
    rc = content_read(dispatch->chat, &key, sequence, &content);
    if (rc != 0) {
        return rc;
    }
    if (!bytes_equal(message_author_id(content.original),
                     bytes_of_text(caller->principal->subject))) {
        rc = ERR_ACCESS;
    } else if (content_editor_id(&content).size > 0 || content.original->is_from_hook ||
               message_sender_id(content.original).size > 0) {
        /* These are not its own words. */
        rc = channel_access_find_named(dispatch, caller, bytes_of_text(channel_id), CHANNEL_READ,
                                       &channel);
        rc = rc == ERR_ACCESS ? ERR_NOT_FOUND : rc;
    }
    if (rc == 0) {
        rc = copy_version(content.edit != NULL ? content.edit : content.original, out);
    }
    content_finish(&content);
    return rc;
}
