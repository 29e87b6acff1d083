/* A heap with int64_t keys. The caller owns the nodes, so arming a timer never needs memory and cannot fail.
 *
 * Here: a pairing heap (Fredman, Sedgewick, Sleator, Tarjan 1986). Inserting and finding the first node take O(1),
 * removing takes amortised O(log n). Not here: the meaning of the keys. Nodes with equal keys come in no particular
 * order. */
#ifndef LEASEHOLD_BASE_HEAP_H
#define LEASEHOLD_BASE_HEAP_H

#include <stddef.h>
#include <stdint.h>

/* A node whose fields are all zero is in no heap. Only the heap reads and writes these fields. */
struct heap_node {
    int64_t key;
    bool in_heap;
    struct heap_node *child;
    struct heap_node *next;     /* next sibling */
    struct heap_node *previous; /* previous sibling; for a first child its parent */
};

/* A heap whose fields are all zero is empty. */
struct heap {
    struct heap_node *root;
};

/* Inserts a node. Stops with BUG_UNLESS when the node is already in a heap. */
void heap_insert(struct heap *heap, struct heap_node *node, int64_t key);

/* Removes a node. Does nothing when it is in no heap. */
void heap_remove(struct heap *heap, struct heap_node *node);

/* Returns the node with the smallest key, or NULL when the heap is empty. */
static inline struct heap_node *heap_first(const struct heap *heap)
{
    return heap->root;
}

/* Returns the structure that contains a node, for example HEAP_OWNER(node, struct loop_timer, node). */
#define HEAP_OWNER(pointer, type, member) ((type *)(void *)((char *)(pointer) - offsetof(type, member)))

#endif
