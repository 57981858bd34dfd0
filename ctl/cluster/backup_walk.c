/* Copies each record, because a read's views end with its next call. */
#include "cluster/backup_walk.h"

#include "base/errors.h"
#include "cli/stop.h"

int backup_walk(struct store *store, struct store_read *read, struct record_key prefix,
                backup_visit_fn visit, void *context)
{
    struct record_key after = prefix;
    SCOPED(buf) copy = {};
    int rc = 0;
    while (rc == 0) {
        struct bytes key, value;
        rc = stop_is_wanted()
                 ? ERR_CLOSED
                 : store->ops->seek_value(read, record_key_bytes(&after), true, &key, &value);
        if (rc != 0 || !bytes_has_prefix(key, record_key_bytes(&prefix))) {
            break;
        }
        buf_reset(&copy);
        buf_append(&copy, value.data, value.size);
        rc = buf_failed(&copy) ? ERR_NOMEM : record_key_copy(key, &after);
        if (rc == 0) {
            rc = visit(context, record_key_bytes(&after), buf_bytes(&copy));
        }
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}
