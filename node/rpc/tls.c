/* TLS to the nodes that this one dials. gRPC's C core shakes hands and encrypts. Which certificates
 * are good is decided by tls/nodes.h. */
#include "base/check.h"
#include "base/memory.h"
#include "rpc/rpc_internal.h"
#include "tls/nodes.h"

#include <grpc/grpc_security.h>
#include <grpc/support/alloc.h>
#include <grpc/support/string_util.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- calls ---- */

static struct bytes find_property(const grpc_auth_context *context, const char *name)
{
    grpc_auth_property_iterator iterator = grpc_auth_context_find_properties_by_name(context, name);
    const grpc_auth_property *property = grpc_auth_property_iterator_next(&iterator);
    return property != NULL ? (struct bytes){property->value, property->value_length}
                            : (struct bytes){NULL, 0};
}

bool rpc_verify_node(grpc_call *call, struct tls_nodes *nodes, struct tls_names *out,
                     char reason[TLS_REASON_BYTES_MAX])
{
    grpc_auth_context *context = grpc_call_auth_context(call);
    struct bytes cert = {NULL, 0};
    bool is_good = false;
    if (context != NULL) {
        cert = find_property(context, GRPC_X509_PEM_CERT_PROPERTY_NAME);
    }
    if (cert.data != NULL) {
        struct bytes chain = find_property(context, GRPC_X509_PEM_CERT_CHAIN_PROPERTY_NAME);
        is_good = tls_nodes_verify(nodes, cert, chain, TLS_AS_SERVER, NULL, out, reason);
    } else {
        *out = (struct tls_names){.text = ""};
        snprintf(reason, TLS_REASON_BYTES_MAX, "expected TLS; came a plain connection");
    }
    grpc_auth_context_release(context);
    return is_good;
}

/* ---- channels ---- */

struct verifier {
    grpc_tls_certificate_verifier_external external;
    struct tls_nodes *nodes;
    char name[TLS_NAME_BYTES_MAX + 1];
};

static int verify_server(void *context, grpc_tls_custom_verification_check_request *request,
                         grpc_tls_on_custom_verification_check_done_cb callback, void *argument,
                         grpc_status_code *status, char **details)
{
    const struct verifier *verifier = context;
    const char *expected = verifier->name[0] == '\0' ? NULL : verifier->name;
    const char *cert = request->peer_info.peer_cert;
    const char *chain = request->peer_info.peer_cert_full_chain;
    struct tls_names names;
    char reason[TLS_REASON_BYTES_MAX];
    bool is_good = tls_nodes_verify(verifier->nodes, bytes_of_text(cert != NULL ? cert : ""),
                                    bytes_of_text(chain != NULL ? chain : ""), TLS_AS_SERVER,
                                    expected, &names, reason) &&
                   (expected == NULL || tls_names_have(&names, expected, reason));
    *status = is_good ? GRPC_STATUS_OK : GRPC_STATUS_UNAUTHENTICATED;
    if (!is_good) {
        *details = gpr_strdup(reason);
    }
    return 1; /* decided */
}

static void cancel_verifier(void *context, grpc_tls_custom_verification_check_request *request)
{
}

static void destroy_verifier(void *context)
{
    free(context);
}

grpc_channel_credentials *rpc_node_credentials(struct tls_nodes *nodes, const char *name)
{
    struct verifier *verifier = NEW(struct verifier);
    verifier->external = (grpc_tls_certificate_verifier_external){
        .user_data = verifier,
        .verify = verify_server,
        .cancel = cancel_verifier,
        .destruct = destroy_verifier,
    };
    verifier->nodes = nodes;
    snprintf(verifier->name, sizeof(verifier->name), "%s", name == NULL ? "" : name);
    const struct tls_node_files *files = tls_nodes_acquire(nodes);
    grpc_tls_identity_pairs *pairs = grpc_tls_identity_pairs_create();
    grpc_tls_identity_pairs_add_pair(pairs, files->key, files->cert);
    grpc_tls_certificate_provider *provider =
        grpc_tls_certificate_provider_static_data_create(files->ca, pairs); /* takes the pairs */
    tls_nodes_release(files);
    grpc_tls_certificate_verifier *check =
        grpc_tls_certificate_verifier_external_create(&verifier->external);
    grpc_tls_credentials_options *options = grpc_tls_credentials_options_create();
    grpc_tls_credentials_options_set_certificate_provider(options, provider);
    grpc_tls_credentials_options_watch_root_certs(options);
    grpc_tls_credentials_options_watch_identity_key_cert_pairs(options);
    /* verify_server() does both. */
    grpc_tls_credentials_options_set_verify_server_cert(options, 0);
    grpc_tls_credentials_options_set_check_call_host(options, 0);
    grpc_tls_credentials_options_set_certificate_verifier(options, check);
    grpc_tls_certificate_verifier_release(check);
    grpc_tls_certificate_provider_release(provider);
    return grpc_tls_credentials_create(options); /* takes the options */
}
