/* Walks LMDB's trees, and checks only that each read stays inside the file. */
#include "store/scan.h"

#include "base/errors.h"
#include "base/unconst.h"
#include "store/lmdb_internal.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

struct descent {
    const struct store_scan *scan;
    uint8_t *seen;    /* a bit per page, which ends every loop */
    size_t item_size; /* with the checksum; 0: the database has plain rows */
    store_scan_fn each;
    void *context;
    bool marks_holes;
};

static int visit_hole(const struct descent *descent)
{
    const struct bytes none = {0};
    return descent->marks_holes ? descent->each(descent->context, none, none) : 0;
}

/* Returns the part of `size` bytes at `offset` that lies inside `whole`. */
static struct bytes part_of(struct bytes whole, uint64_t offset, uint64_t size)
{
    offset = offset < whole.size ? offset : whole.size;
    size = size < whole.size - offset ? size : whole.size - offset;
    return (struct bytes){(const uint8_t *)whole.data + offset, size};
}

static uint64_t page_count(const struct store_scan *scan)
{
    return scan->file.size / scan->meta.page_size;
}

static size_t count_nodes(struct bytes page)
{
    size_t lower = page.size >= PAGE_HEADER_BYTES ? load_u16((const uint8_t *)page.data + 12) : 0;
    return lower > PAGE_HEADER_BYTES && lower <= page.size ? (lower - PAGE_HEADER_BYTES) / 2 : 0;
}

static uint64_t node_bytes(const uint8_t *header, bool is_leaf)
{
    const uint64_t value_bytes =
        (load_u16(header + 4) & NODE_BIGDATA) != 0 ? sizeof(uint64_t) : load_u32(header);
    const uint64_t size = NODE_HEADER_BYTES + load_u16(header + 6) + (is_leaf ? value_bytes : 0);
    return size + size % 2;
}

static int visit_items(const struct descent *descent, struct bytes key, struct bytes page)
{
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < count_nodes(page); i++) {
        struct bytes item =
            part_of(page, PAGE_HEADER_BYTES + i * descent->item_size, descent->item_size);
        rc = descent->each(descent->context, key, item);
    }
    return rc;
}

static int visit_page(const struct descent *descent, uint64_t number, unsigned depth,
                      const struct bytes *key_of_items);

/* `node` reaches to the end of its page. */
/* NOLINTNEXTLINE(misc-no-recursion): a tree has at most TREE_DEPTH_MAX levels */
static int visit_leaf_node(const struct descent *descent, struct bytes node)
{
    const struct store_scan *scan = descent->scan;
    const uint8_t *header = node.data;
    uint32_t size = load_u32(header);
    uint16_t flags = load_u16(header + 4);
    const struct bytes key = part_of(node, NODE_HEADER_BYTES, load_u16(header + 6));
    const struct bytes rest = part_of(node, NODE_HEADER_BYTES + key.size, UINT64_MAX);
    struct bytes value = part_of(rest, 0, size);
    if (descent->item_size != 0 && (flags & NODE_SUBDATA) != 0 && value.size == TREE_BYTES) {
        const struct file_tree tree = file_tree_load(value.data);
        return visit_page(descent, tree.root, tree.depth, &key);
    }
    if (descent->item_size != 0 && (flags & NODE_DUPDATA) != 0) {
        return visit_items(descent, key, value);
    }
    if ((flags & NODE_BIGDATA) != 0 && rest.size >= sizeof(uint64_t) &&
        load_u64(rest.data) < page_count(scan)) {
        value = part_of(scan->file, load_u64(rest.data) * scan->meta.page_size + PAGE_HEADER_BYTES,
                        size);
    }
    return descent->each(descent->context, key, value);
}

/* `key_of_items` is NULL except in the tree of one key's items. */
/* NOLINTNEXTLINE(misc-no-recursion): a tree has at most TREE_DEPTH_MAX levels */
static int visit_page(const struct descent *descent, uint64_t number, unsigned depth,
                      const struct bytes *key_of_items)
{
    const struct store_scan *scan = descent->scan;
    uint8_t bit = (uint8_t)(1u << (number % 8));
    if (depth == 0 || depth > TREE_DEPTH_MAX || number >= page_count(scan)) {
        return visit_hole(descent);
    }
    if ((descent->seen[number / 8] & bit) != 0) {
        return visit_hole(descent);
    }
    descent->seen[number / 8] |= bit;
    struct bytes page = part_of(scan->file, number * scan->meta.page_size, scan->meta.page_size);
    if (depth == 1 && key_of_items != NULL) {
        return visit_items(descent, *key_of_items, page);
    }
    int rc = count_nodes(page) == 0 ? visit_hole(descent) : 0;
    /* Nodes fill a page from this offset to its end, unless its count has lost some. */
    uint64_t end = load_u16((const uint8_t *)page.data + 14);
    for (size_t i = 0; rc == 0 && i < count_nodes(page); i++) {
        uint16_t offset = load_u16((const uint8_t *)page.data + PAGE_HEADER_BYTES + 2 * i);
        const struct bytes node = part_of(page, offset, UINT64_MAX);
        if (node.size < NODE_HEADER_BYTES) {
            rc = visit_hole(descent);
            continue;
        }
        end += node_bytes(node.data, depth == 1);
        uint64_t child = load_u64(node.data) & ((UINT64_C(1) << 48) - 1);
        rc = depth > 1 ? visit_page(descent, child, depth - 1, key_of_items)
                       : visit_leaf_node(descent, node);
    }
    return rc == 0 && end < page.size ? visit_hole(descent) : rc;
}

static int visit_tree(struct descent descent, const struct file_tree *tree)
{
    descent.seen = calloc(1, page_count(descent.scan) / 8 + 1);
    int rc = descent.seen != NULL ? visit_page(&descent, tree->root, tree->depth, NULL) : ERR_NOMEM;
    free(descent.seen);
    return rc;
}

int store_scan_rows(const struct store_scan *scan, enum row_database database, store_scan_fn each,
                    void *context)
{
    size_t item_size = store_has_items(database) ? row_item_size(database) + ROW_CHECKSUM_BYTES : 0;
    return visit_tree(
        (struct descent){scan, NULL, item_size, each, context, database == ROW_RECORDS},
        &scan->trees[database]);
}

struct bytes store_scan_root_nodes(const struct store_scan *scan, enum row_database database)
{
    uint64_t root = scan->trees[database].root;
    if (root >= page_count(scan)) {
        return part_of(scan->file, 0, 0);
    }
    struct bytes page = part_of(scan->file, root * scan->meta.page_size, scan->meta.page_size);
    return part_of(page, load_u16((const uint8_t *)page.data + 14), UINT64_MAX);
}

/* Goes by the order of the names, so that a damaged name does not cost its database. */
static int take_tree(void *context, struct bytes name, struct bytes value)
{
    struct store_scan *scan = context;
    for (size_t i = 0; i < ROW_DATABASES; i++) {
        size_t rank = 0;
        for (size_t other = 0; other < ROW_DATABASES; other++) {
            rank += strcmp(store_databases[other].name, store_databases[i].name) < 0;
        }
        if (rank == scan->tree_count && value.size >= TREE_BYTES) {
            scan->trees[i] = file_tree_load(value.data);
        }
    }
    scan->tree_count++;
    return 0;
}

static int map_file(struct store_scan *scan, int fd)
{
    struct stat status;
    const char *reason;
    if (fstat(fd, &status) != 0) {
        return ERR_IO;
    }
    int rc = status.st_size == 0 ? ERR_NOT_FOUND : store_file_read_meta(fd, &scan->meta, &reason);
    if (rc != 0) {
        return rc;
    }
    void *data = mmap(NULL, (size_t)status.st_size, PROT_READ, MAP_PRIVATE, fd, 0);
    if (data == MAP_FAILED) {
        return ERR_NOMEM;
    }
    scan->file = (struct bytes){data, (size_t)status.st_size};
    return 0;
}

int store_scan_open(struct store_scan *scan, const char *path)
{
    *scan = (struct store_scan){0};
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return errno == ENOENT ? ERR_NOT_FOUND : ERR_IO;
    }
    int rc = map_file(scan, fd);
    close(fd);
    if (rc == 0) {
        rc = visit_tree((struct descent){scan, NULL, 0, take_tree, scan, false}, &scan->meta.main);
    }
    if (rc == 0 && scan->tree_count != ROW_DATABASES) {
        rc = ERR_VERSION;
    }
    if (rc != 0) {
        store_scan_close(scan);
    }
    return rc;
}

void store_scan_close(struct store_scan *scan)
{
    if (scan->file.data != NULL) {
        (void)munmap(unconst(scan->file.data), scan->file.size);
        scan->file = (struct bytes){0};
    }
}
