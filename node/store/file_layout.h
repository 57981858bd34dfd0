/* The layout of the data file, for the code that reads it without LMDB. */
#ifndef RAFTOGRAM_STORE_FILE_LAYOUT_H
#define RAFTOGRAM_STORE_FILE_LAYOUT_H

#include "base/buf.h"

/* LMDB's own format, version 1, on a 64-bit little-endian machine: nothing but LMDB documents it,
 * and it has not changed since 0.9.0. */
enum {
    PAGE_HEADER_BYTES = 16,
    PAGE_SIZE_MIN = 512,
    PAGE_SIZE_MAX = 65536,
    PAGE_BRANCH = 0x01,
    PAGE_LEAF = 0x02,
    PAGE_OVERFLOW = 0x04,
    PAGE_META = 0x08,
    PAGE_DIRTY = 0x10, /* stays set in sub-pages, where it means nothing */
    PAGE_LEAF2 = 0x20,
    PAGE_SUBPAGE = 0x40,
    NODE_HEADER_BYTES = 8,
    NODE_BIGDATA = 0x01,
    NODE_SUBDATA = 0x02,
    NODE_DUPDATA = 0x04,
    TREE_BYTES = 48,
    TREE_DEPTH_MAX = 32,
    TREE_DUPSORT = 0x04,
    TREE_INTEGERKEY = 0x08,
    TREE_DUPFIXED = 0x10,
    META_BYTES = 152,
    META_VERSION = 1,
};
#define META_MAGIC 0xBEEFC0DEu
#define PAGE_NONE UINT64_MAX

struct file_tree {
    uint16_t pad;
    uint16_t flags;
    uint16_t depth;
    uint64_t root;
};

struct file_meta {
    uint64_t page_size;
    uint64_t last_page;
    uint64_t transaction;
    struct file_tree free;
    struct file_tree main;
};

static inline struct file_tree file_tree_load(const uint8_t *data)
{
    return (struct file_tree){.pad = (uint16_t)load_u32(data),
                              .flags = load_u16(data + 4),
                              .depth = load_u16(data + 6),
                              .root = load_u64(data + 40)};
}

/* Reads the newer of the two meta pages. Errors: ERR_CORRUPT, ERR_VERSION, ERR_IO, with `reason`.
 */
[[nodiscard]] int store_file_read_meta(int fd, struct file_meta *out, const char **reason);

#endif
