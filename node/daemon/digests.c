/* Hands the digests of the configuration to the service `agreement`. */
#include "daemon/digests.h"

#include "config/digests.h"
#include "services/agreement/agreement.h"

static_assert(CONFIG_DIGESTS_MAX <= AGREEMENT_KEYS_MAX, "every key is compared");
static_assert(CONFIG_KEY_BYTES_MAX <= AGREEMENT_KEY_BYTES_MAX, "names are kept whole");

void daemon_publish_digests(struct dispatch *dispatch, const struct config *config, bool is_reload)
{
    struct config_digests digests;
    config_digest_keys(config, &digests);
    for (size_t i = 0; i < digests.count; i++) {
        const struct config_digest *digest = &digests.items[i];
        if (digest->reloads || !is_reload) {
            agreement_set(dispatch, digest->key,
                          digest->file != NULL ? config_digest_file(digest->file) : digest->value,
                          digest->is_for_voters);
        }
    }
}
