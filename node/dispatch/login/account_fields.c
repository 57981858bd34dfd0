/* The fields of an account that logins read and write. */
#include "dispatch/login/account_fields.h"

#include "base/errors.h"
#include "base/text.h"
#include "base/text_file.h"
#include "dispatch/handler.h"

#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <utf8proc.h>
#include <zxcvbn.h>

#define PASSWORD_CHARACTERS_MIN 8
/* What takes fewer guesses is as bad as the 10,000 passwords of zxcvbn's list. */
#define PASSWORD_ENTROPY_BITS_MIN 13.3
#define PASSWORD_RATED_BYTES_MAX 64 /* limits zxcvbn's CPU time */

static_assert(AUTH_HASH_BYTES_MAX == ACCOUNT_PASSWORD_BYTES_MAX + 1, "a stored hash fits");

bool accounts_check_enabled(struct work *work)
{
    /* Without a principal, logins were still off when the call began. */
    if (dispatch_has_accounts(work->dispatch) &&
        (work->call->caller.principal != NULL || work->call->method->is_open)) {
        return true;
    }
    return work_fail(work, DISPATCH_FAILED_PRECONDITION, "ACCOUNTS_DISABLED",
                     "this node has no accounts: see auth.accounts.enabled");
}

bool accounts_prepare_read(struct work *work)
{
    return work_prepare_read(work) && accounts_check_enabled(work);
}

void accounts_clean_name(const char *name, struct buf *out)
{
    struct bytes rest = text_trim(bytes_of_text(name));
    size_t size;
    while ((size = bytes_utf8_character(rest)) > 0 && out->size + size <= ACCOUNT_NAME_BYTES_MAX) {
        if (!text_is_control(text_code_point((struct bytes){rest.data, size}))) {
            buf_append(out, rest.data, size);
        }
        rest = (struct bytes){(const char *)rest.data + size, rest.size - size};
    }
}

void accounts_fold(struct bytes text, size_t size_max, struct buf *out)
{
    utf8proc_uint8_t *folded = NULL;
    const unsigned options =
        UTF8PROC_STABLE | UTF8PROC_COMPOSE | UTF8PROC_COMPAT | UTF8PROC_CASEFOLD | UTF8PROC_IGNORE;
    /* NOLINTNEXTLINE(clang-analyzer-optin.core.EnumCastOutOfRange): the enum is a set of flags. */
    utf8proc_ssize_t size = utf8proc_map(text.data, (utf8proc_ssize_t)text.size, &folded, options);
    if (size < 0) {
        out->failed = true;
        return;
    }
    buf_append(out, folded, (size_t)size < size_max ? (size_t)size : size_max);
    free(folded);
}

void accounts_list_roles(const struct auth_rules *rules, uint64_t bits, struct buf *out)
{
    const char *name;
    for (size_t i = 0; (name = auth_role_name(rules, i)) != NULL; i++) {
        if ((bits >> i & 1) != 0) {
            account_list_add(out, bytes_of_text(name));
        }
    }
}

bool accounts_is_email(struct bytes email)
{
    const char *text = email.data;
    return email.size >= 3 && email.size <= ACCOUNT_EMAIL_BYTES_MAX && auth_is_subject(email) &&
           memchr(text + 1, '@', email.size - 2) != NULL && memchr(text, ' ', email.size) == NULL;
}

/* ---- passwords ---- */

struct normal_form {
    struct bytes text;
    utf8proc_uint8_t *memory;
};

/* What is not UTF-8 stays as it is. Finish `out` in every case. Errors: ERR_NOMEM. */
static int normalize(struct bytes password, struct normal_form *out)
{
    /* NOLINTNEXTLINE(clang-analyzer-optin.core.EnumCastOutOfRange): the enum is a set of flags. */
    const utf8proc_option_t options = UTF8PROC_STABLE | UTF8PROC_COMPOSE | UTF8PROC_COMPAT;
    utf8proc_uint8_t *memory = NULL;
    utf8proc_ssize_t size =
        utf8proc_map(password.data, (utf8proc_ssize_t)password.size, &memory, options);
    *out = (struct normal_form){size < 0 ? password : (struct bytes){memory, (size_t)size}, memory};
    return size == UTF8PROC_ERROR_NOMEM ? ERR_NOMEM : 0;
}

/* The library has decomposed the text in the same memory, which is therefore longer than it. */
static void normal_form_finish(struct normal_form *form)
{
    if (form->memory != NULL) {
        explicit_bzero(form->memory, malloc_usable_size(form->memory));
        free(form->memory);
    }
}

static size_t count_characters(struct bytes text)
{
    size_t count = 0;
    for (size_t i = 0; i < text.size; i++) {
        count += (((const uint8_t *)text.data)[i] & 0xc0) != 0x80;
    }
    return count;
}

/* A longer password is in no list. */
static bool is_common(struct bytes password)
{
    char text[PASSWORD_RATED_BYTES_MAX + 1] = "";
    if (password.size > PASSWORD_RATED_BYTES_MAX) {
        return false;
    }
    memcpy(text, password.data, password.size);
    const double entropy_bits = ZxcvbnMatch(text, NULL, NULL);
    explicit_bzero(text, sizeof(text));
    return entropy_bits < PASSWORD_ENTROPY_BITS_MIN;
}

/* Normalizing joins a letter with its accent, but also expands ligatures, so both forms count. */
int accounts_find_weakness(struct bytes password, const char **out)
{
    SCOPED(normal_form) form = {};
    const int rc = normalize(password, &form);
    if (count_characters(password) < PASSWORD_CHARACTERS_MIN ||
        count_characters(form.text) < PASSWORD_CHARACTERS_MIN) {
        *out = "a new password needs at least 8 characters";
    } else {
        *out = is_common(form.text) ? "this password is too common: choose another, such as a few "
                                      "unrelated words"
                                    : NULL;
    }
    return rc;
}

int accounts_hash_password(struct bytes password, char hash[AUTH_HASH_BYTES_MAX])
{
    SCOPED(normal_form) form = {};
    const int rc = normalize(password, &form);
    return rc == 0 ? auth_hash_password(form.text, hash) : rc;
}

/* A stored hash may be that of the password as it was typed, from before passwords were normalized.
 * How long a failure takes depends only on what was typed. */
static int check_forms(const char *hash, struct bytes password)
{
    SCOPED(normal_form) form = {};
    int rc = normalize(password, &form);
    rc = rc == 0 ? auth_check_password(hash, form.text) : rc;
    if (rc == ERR_ACCESS && !bytes_equal(form.text, password)) {
        rc = auth_check_password(hash, password);
    }
    return rc;
}

int accounts_check_password(struct dispatch *dispatch, struct bytes user_id, struct bytes password,
                            char hash[AUTH_HASH_BYTES_MAX])
{
    SCOPED(buf) memory = {};
    struct account account = {0};
    int rc = chat_find_account(dispatch->chat, user_id, &memory, &account);
    hash[0] = '\0';
    if (rc == 0) {
        (void)snprintf(hash, AUTH_HASH_BYTES_MAX, "%.*s", (int)account.password.size,
                       (const char *)account.password.data);
    }
    return rc == 0 || rc == ERR_NOT_FOUND ? check_forms(hash, password) : rc;
}

bool accounts_is_reserved(struct bytes user_id)
{
    static const char *const ids[] = {"nickserv", "chanserv", "here", "channel", "all", "everyone"};
    for (size_t i = 0; i < sizeof(ids) / sizeof(ids[0]); i++) {
        if (bytes_equal(user_id, bytes_of_text(ids[i]))) {
            return true;
        }
    }
    return false;
}

void accounts_list_reserved(const struct auth_rules *rules, struct bytes id, struct buf *out)
{
    const char *name;
    buf_init(out, ACCOUNT_RESERVED_BYTES_MAX);
    if (accounts_is_reserved(id)) {
        account_list_add(out, id);
    }
    for (size_t i = 0; (name = auth_name_at(rules, i)) != NULL; i++) {
        struct bytes stem = bytes_of_text(name);
        bool is_full = stem.size == ACCOUNT_ID_BYTES_MAX;
        bool is_id = account_is_id(stem);
        while (is_id && name[stem.size - 1] >= '0' && name[stem.size - 1] <= '9') {
            stem.size--;
        }
        if (is_id && bytes_has_prefix(id, stem) &&
            (is_full || bytes_has_prefix(bytes_of_text(name), id))) {
            account_list_add(out, bytes_of_text(name));
        }
    }
}
