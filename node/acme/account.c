/* Reads the account's keys, and finds or registers it. */
#include "acme/account.h"

#include "acme/protocol.h"
#include "auth/pem_file.h"
#include "auth/secret_file.h"
#include "base/base64.h"
#include "base/errors.h"
#include "base/log.h"
#include "base/text_file.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define MAILTO "mailto:"
#define EAB_FILE_BYTES_MAX 4096

static const char what[] = "registering the account";

static int read_eab_key(const char *path, struct buf *key, char *error, size_t error_size)
{
    SCOPED_SECRET text = {};
    int rc = secret_file_read(path, EAB_FILE_BYTES_MAX, &text, error, error_size);
    if (rc == 0 &&
        (base64_parse(text_trim(buf_bytes(&text)), BASE64_ANY, key) != 0 || key->size == 0)) {
        snprintf(error, error_size,
                 "%s: not an HMAC key; write only the key, in base64url as the CA gives it", path);
        return ERR_INVALID;
    }
    return rc;
}

int acme_account_read_keys(struct acme_client *client, char *error, size_t error_size)
{
    const struct acme_options *options = &client->options;
    SCOPED_SECRET pem = {};
    int rc = pem_file_read_private_key(options->account_key_file, &pem, error, error_size);
    if (rc == 0 && acme_account_key_init(&client->key, buf_bytes(&pem)) != 0) {
        snprintf(error, error_size,
                 "%s: not a P-256 key; create one with: openssl genpkey -algorithm EC -pkeyopt "
                 "ec_paramgen_curve:P-256",
                 options->account_key_file);
        return ERR_INVALID;
    }
    if (rc == 0 && options->eab_key_file[0] != '\0') {
        rc = read_eab_key(options->eab_key_file, &client->eab_key, error, error_size);
    }
    return rc;
}

/* RFC 8555, 7.3.4. Returns NULL if there is no memory. */
static json_t *create_binding(const struct acme_client *client, const char *url)
{
    SCOPED(buf) text = {};
    json_auto_t *header =
        json_pack("{s:s, s:s, s:s}", "alg", "HS256", "kid", client->options.eab_key_id, "url", url);
    char *header_text = json_dumps(header, JSON_COMPACT);
    if (header_text != NULL) {
        acme_append_maced(buf_bytes(&client->eab_key), bytes_of_text(header_text),
                          bytes_of_text(client->key.jwk), &text);
    }
    free(header_text);
    return json_loads(buf_text(&text), 0, NULL);
}

/* RFC 8555, 7.3.1: for a key that has an account, this only returns its URL. */
static int register_account(struct acme_client *client, const char *url)
{
    const char *contact = client->options.contact;
    const char *scheme = strncmp(contact, MAILTO, strlen(MAILTO)) == 0 ? "" : MAILTO;
    json_t *contacts = contact[0] != '\0' ? json_pack("[s+]", scheme, contact) : NULL;
    json_t *payload = json_pack("{s:b, s:o*}", "termsOfServiceAgreed", true, "contact", contacts);
    const bool has_binding = client->eab_key.size > 0;
    if (has_binding &&
        json_object_set_new(payload, "externalAccountBinding", create_binding(client, url)) != 0) {
        json_decref(payload);
        payload = NULL;
    }
    int rc = acme_client_post_new(client, what, url, payload);
    const json_t *meta = json_object_get(client->directory, "meta");
    if (rc != 0 && acme_client_was_refused(client) &&
        (has_binding || json_is_true(json_object_get(meta, "externalAccountRequired")) ||
         acme_is_problem(client->response.json, "externalAccountRequired"))) {
        size_t size = strlen(client->error);
        snprintf(client->error + size, sizeof(client->error) - size,
                 "; %s tls.acme.eab_key_id and eab_key_file", has_binding ? "check" : "set");
    }
    return rc;
}

int acme_account_find(struct acme_client *client)
{
    const char *url = acme_text_of(client->directory, "newAccount");
    int rc = 0;
    bool may_be_new = true;
    /* Some CAs accept a binding only once, and all nodes share the account. */
    if (client->eab_key.size > 0) {
        rc =
            acme_client_post_new(client, what, url, json_pack("{s:b}", "onlyReturnExisting", true));
        may_be_new = rc != 0 && acme_client_was_refused(client);
    }
    rc = may_be_new ? register_account(client, url) : rc;
    if (rc != 0) {
        return rc;
    }
    if (client->response.location[0] == '\0') {
        snprintf(client->error, sizeof(client->error), "%s: the response has no Location", what);
        return ERR_INVALID;
    }
    memcpy(client->account, client->response.location, sizeof(client->account));
    if (client->response.status == 201) {
        const json_t *meta = json_object_get(client->directory, "meta");
        log_info("acme", "registered an account", LOG_STR("event", "acme_registered"),
                 LOG_STR("account", client->account),
                 LOG_STR("terms", acme_text_of(meta, "termsOfService")));
    }
    return 0;
}
