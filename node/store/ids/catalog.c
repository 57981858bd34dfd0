/* The list of the tables of client ids, and its row. */
#include "store/ids/catalog.h"

#include "base/check.h"
#include "base/errors.h"

size_t id_catalog_encode(const struct id_catalog *catalog, uint8_t *body)
{
    size_t size = fields_put_integer(body, catalog->last_number);
    size += fields_put_integer(body + size, catalog->blocks);
    for (size_t i = 0; i < catalog->count; i++) {
        size += fields_put_integer(body + size, catalog->tables[i].number);
        size += fields_put_integer(body + size, catalog->tables[i].count);
        size += fields_put_integer(body + size, catalog->tables[i].target);
    }
    return size;
}

int id_catalog_open(struct bytes value, struct id_catalog *out)
{
    struct bytes body;
    uint64_t hash;
    int rc = row_open(ROW_IDS, ID_CATALOG_KEY, value, &body, &hash);
    if (rc != 0) {
        return rc;
    }
    struct bytes_reader reader = bytes_reader_of(body);
    out->last_number = fields_take_integer(&reader);
    out->blocks = fields_take_integer(&reader);
    out->count = 0;
    uint64_t previous = 0;
    while (!reader.failed && bytes_reader_left(&reader) > 0) {
        struct id_table table;
        table.number = fields_take_integer(&reader);
        table.count = fields_take_integer(&reader);
        table.target = fields_take_integer(&reader);
        if (out->count == ID_TABLES_MAX || table.number <= previous ||
            table.number > out->last_number ||
            (table.target != 0 && table.target <= table.number)) {
            return ERR_CORRUPT;
        }
        previous = table.number;
        out->tables[out->count++] = table;
    }
    return reader.failed ? ERR_CORRUPT : 0;
}

struct id_table *id_catalog_find(struct id_catalog *catalog, uint64_t number)
{
    for (size_t i = 0; i < catalog->count; i++) {
        if (catalog->tables[i].number == number) {
            return &catalog->tables[i];
        }
    }
    return NULL;
}

struct id_table *id_catalog_add(struct id_catalog *catalog)
{
    CHECK(catalog->count < ID_TABLES_MAX);
    catalog->tables[catalog->count] = (struct id_table){.number = ++catalog->last_number};
    return &catalog->tables[catalog->count++];
}

bool id_catalog_is_target(const struct id_catalog *catalog, uint64_t number)
{
    for (size_t i = 0; i < catalog->count; i++) {
        if (catalog->tables[i].target == number && catalog->tables[i].count > 0) {
            return true;
        }
    }
    return false;
}

void id_catalog_prune(struct id_catalog *catalog)
{
    size_t kept = 0;
    for (size_t i = 0; i < catalog->count; i++) {
        const struct id_table table = catalog->tables[i];
        /* Slots that were overwritten hold only tables that are kept, so the search stays right. */
        if (table.count > 0 || id_catalog_is_target(catalog, table.number)) {
            catalog->tables[kept++] = table;
        }
    }
    catalog->count = kept;
}
