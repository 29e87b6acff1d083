/* A breadth-first search, tick by tick. So each state is first reached at its earliest tick, by a shortest path of moves within that
 * tick. Of a known state only a fingerprint of 128 bits is kept, and the move that led to it. States that are still to be expanded are
 * kept whole, without their zero words. */
#include "model/state.h"

#include <stdlib.h>
#include <string.h>

#include "base/bug.h"

enum { FIRST_SLOTS = 1 << 16 };
enum { WORDS = sizeof(struct model_state) / 8, MASKS = (WORDS + 63) / 64 };
static_assert(sizeof(struct model_state) % 8 == 0, "a state is packed by words");

struct node {
    uint64_t print[2];
    uint32_t parent;
    uint32_t depth;
    struct model_move move;
};

/* A packed state is the number of its node, MASKS words whose bits mark the words that are not zero, and those words. */
enum { PACKED_MAX = 1 + MASKS + WORDS, BLOCK_WORDS = 1 << 17 };

/* Packed states, one after the other. An allocation for each would take a third of the search's time. */
struct block {
    struct block *next;
    size_t read, written;
    uint64_t words[BLOCK_WORDS];
};

struct queue {
    struct block *head, *tail; /* NULL: it is empty */
};

struct search {
    const struct model_settings *set;
    struct model_result *result;
    struct node *nodes;
    uint32_t *slots; /* number of a node + 1; 0: free */
    uint64_t slot_count, node_room;
    struct queue now, later; /* states to expand in this tick, and in the next one */
    bool no_memory;
    uint32_t broken_at;
};

static uint64_t mix(uint64_t h, uint64_t v)
{
    h ^= v;
    h *= 0xff51afd7ed558ccd;
    h ^= h >> 32;
    h *= 0xc4ceb9fe1a85ec53;
    return h ^ h >> 29;
}

static void fingerprint(const struct model_settings *set, const struct model_state *s, uint64_t print[2])
{
    uint8_t bytes[MODEL_CANON_MAX + 8];
    size_t size = model_canon(set, s, bytes);
    memset(bytes + size, 0, 8);
    print[0] = 0x243f6a8885a308d3 ^ size;
    print[1] = 0x13198a2e03707344;
    for (size_t i = 0; i < size; i += 8) {
        uint64_t v;
        memcpy(&v, bytes + i, 8);
        print[0] = mix(print[0], v);
        print[1] = mix(print[1] + 0x9e3779b97f4a7c15, v ^ print[1] >> 7);
    }
}

static bool grow_slots(struct search *x)
{
    uint64_t count = x->slot_count * 2;
    uint32_t *slots = calloc(count, sizeof *slots);
    if (!slots)
        return false;
    for (uint64_t n = 0; n < x->result->states; n++) {
        uint64_t at = x->nodes[n].print[0] & (count - 1);
        while (slots[at])
            at = (at + 1) & (count - 1);
        slots[at] = (uint32_t)n + 1;
    }
    free(x->slots);
    x->slots = slots;
    x->slot_count = count;
    return true;
}

static bool room(struct search *x)
{
    if (x->result->states * 2 >= x->slot_count && !grow_slots(x))
        return false;
    if (x->result->states < x->node_room)
        return true;
    struct node *nodes = realloc(x->nodes, x->node_room * 2 * sizeof *nodes);
    if (!nodes)
        return false;
    x->nodes = nodes;
    x->node_room *= 2;
    return true;
}

static bool add_block(struct queue *q)
{
    struct block *block = malloc(sizeof *block);
    if (!block)
        return false;
    block->next = NULL;
    block->read = block->written = 0;

    if (q->tail)
        q->tail->next = block;
    else
        q->head = block;
    q->tail = block;
    return true;
}

static void remove_block(struct queue *q)
{
    struct block *block = q->head;
    q->head = block->next;
    if (!q->head)
        q->tail = NULL;
    free(block);
}

static bool enqueue(struct queue *q, const struct model_state *s, uint32_t node)
{
    if ((!q->tail || q->tail->written + PACKED_MAX > BLOCK_WORDS) && !add_block(q))
        return false;

    uint64_t *packed = q->tail->words + q->tail->written, *masks = packed + 1, *end = masks + MASKS;
    packed[0] = node;
    for (size_t m = 0; m < MASKS; m++) {
        uint64_t mask = 0;
        for (size_t bit = 0; bit < 64 && m * 64 + bit < WORDS; bit++) {
            uint64_t word;
            memcpy(&word, (const char *)s + (m * 64 + bit) * 8, 8);
            if (word) {
                mask |= UINT64_C(1) << bit;
                *end++ = word;
            }
        }
        masks[m] = mask;
    }
    q->tail->written += (size_t)(end - packed);
    return true;
}

/* Returns the node of the state. The queue must not be empty. */
static uint32_t dequeue(struct queue *q, struct model_state *ret)
{
    const uint64_t *packed = q->head->words + q->head->read, *masks = packed + 1, *end = masks + MASKS;
    uint32_t node = (uint32_t)packed[0];
    memset(ret, 0, sizeof *ret);
    for (size_t m = 0; m < MASKS; m++)
        for (uint64_t mask = masks[m]; mask; mask &= mask - 1)
            memcpy((char *)ret + (m * 64 + (size_t)__builtin_ctzll(mask)) * 8, end++, 8);

    q->head->read += (size_t)(end - packed);
    if (q->head->read == q->head->written)
        remove_block(q);
    return node;
}

static void broken(struct search *x, uint32_t node, model_verdict verdict)
{
    if (x->result->broken)
        return;
    x->result->broken = verdict;
    x->broken_at = node;
}

/* Adds a state that was reached by `move`. A known state is ignored, unless the move broke a rule, which ends the search. */
static void meet(struct search *x, const struct model_state *s, uint32_t parent, struct model_move move, model_verdict verdict)
{
    uint64_t print[2];
    fingerprint(x->set, s, print);
    if (!room(x)) {
        x->no_memory = true;
        return;
    }
    uint64_t at = print[0] & (x->slot_count - 1);
    for (; x->slots[at]; at = (at + 1) & (x->slot_count - 1))
        if (memcmp(x->nodes[x->slots[at] - 1].print, print, sizeof print) == 0 && !verdict)
            return;
    uint32_t number = (uint32_t)x->result->states++;
    uint32_t depth = number ? x->nodes[parent].depth + 1 : 0;
    x->slots[at] = number + 1;
    x->nodes[number] = (struct node){ .print = { print[0], print[1] }, .parent = parent, .depth = depth, .move = move };
    if (depth > x->result->depth)
        x->result->depth = depth;
    if (verdict)
        broken(x, number, verdict);
    if (s->excused) {
        x->result->excused[s->excused]++;
        return;
    }
    if (s->record.kind == RECORD_EMPTIED && s->record.mark.released) {
        x->result->released++;
        model_verdict stuck = model_check_live(x->set, s);
        if (stuck)
            broken(x, number, stuck);
    }
    if (!enqueue(move.kind == MOVE_TICK ? &x->later : &x->now, s, number))
        x->no_memory = true;
}

static void expand(struct search *x, const struct model_state *s, uint32_t node)
{
    struct model_move moves[MODEL_MOVES_MAX];
    int count = model_moves(x->set, s, moves);
    if (count == 0 && s->tick - s->first_tick < x->set->horizon)
        broken(x, node, "nothing can happen any more");
    for (int i = 0; i < count && !x->result->broken; i++) {
        bool random = false;
        do {
            struct model_state t = *s;
            moves[i].shortest = random;
            model_verdict verdict = model_apply(x->set, &t, moves[i], &random);
            x->result->transitions++;
            meet(x, &t, node, moves[i], verdict);
            random = random && !moves[i].shortest;
        } while (random && !x->result->broken);
    }
}

static int write_path(struct search *x)
{
    struct model_result *r = x->result;
    r->path_size = x->nodes[x->broken_at].depth;
    r->path = calloc(r->path_size + 1, sizeof *r->path);
    if (!r->path)
        return -1;
    uint32_t at = x->broken_at;
    for (uint32_t i = r->path_size; i > 0; i--, at = x->nodes[at].parent)
        r->path[i - 1] = x->nodes[at].move;
    return 0;
}

static void walk(struct search *x)
{
    struct model_state s;
    model_begin(x->set, &s);
    meet(x, &s, 0, (struct model_move){}, NULL);
    while (!x->result->broken && !x->no_memory && x->result->states < x->set->states_max) {
        if (!x->now.head && !x->later.head) {
            x->result->complete = true;
            return;
        }
        if (!x->now.head) {
            x->now = x->later;
            x->later = (struct queue){};
        }
        uint32_t node = dequeue(&x->now, &s);
        x->result->ticks = s.tick;
        expand(x, &s, node);
    }
}

int model_search(const struct model_settings *set, struct model_result *ret)
{
    struct search x = { .set = set, .result = ret, .slot_count = FIRST_SLOTS, .node_room = FIRST_SLOTS };
    memset(ret, 0, sizeof *ret);
    x.nodes = calloc(x.node_room, sizeof *x.nodes);
    x.slots = calloc(x.slot_count, sizeof *x.slots);
    if (x.nodes && x.slots)
        walk(&x);
    else
        x.no_memory = true;
    int result = x.no_memory ? -1 : 0;
    if (!result && ret->broken)
        result = write_path(&x);
    while (x.now.head)
        remove_block(&x.now);
    while (x.later.head)
        remove_block(&x.later);
    free(x.nodes);
    free(x.slots);
    return result;
}
