/* Time grows with the number of objects, not with its square, and the limit of memory is what the process takes. Times are the processor's
 * of this thread, and compared with each other: what else the machine does is no matter. */
#include "world.h"

#include "fake/store/internal.h"

#include <malloc.h>
#include <time.h>

enum { PART = 10000, PARTS = 10, PAGE = 500 };
/* What grows with the square takes ten times as long for all at once as for ten parts. */
#define TIME_TEXT_MAX 4.0

#define PODS(...) ((struct store_request){ .resource = STORE_PODS, .namespace_ = "n", __VA_ARGS__ })

static double cpu_s(void)
{
    struct timespec now;
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
    return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

static void fill(struct world *w, int count)
{
    for (int i = 0; i < count; i++) {
        assert_int_equal(send_request(w, PODS(.verb = STORE_CREATE), json("{\"metadata\":{\"name\":\"p%06d\"}}", i)), 201);
    }
}

/* Takes all Pods of the namespace n, `count`, in pages. */
static void list_in_pages(struct world *w, int count)
{
    char token[256] = "";
    int seen = 0;
    do {
        assert_int_equal(send_request(w, PODS(.verb = STORE_LIST, .limit = PAGE, .continue_ = token), NULL), 200);
        seen += (int)json_array_size(at(w->answer.body, "items"));
        snprintf(token, sizeof token, "%s", answer_text(w, "metadata.continue"));
    } while (token[0] != '\0');
    assert_int_equal(seen, count);
}

static void delete_collection(struct world *w, int count)
{
    assert_int_equal(send_request(w, PODS(.verb = STORE_DELETE_COLLECTION), NULL), 200);
    assert_int_equal(json_array_size(at(w->answer.body, "items")), count);
    assert_int_equal(w->store->objects, 3);
}

static const struct {
    const char *name;
    void (*run)(struct world *w, int count);
} jobs[] = { { "a list in pages", list_in_pages }, { "the deletion of a collection", delete_collection } };

enum { JOBS = sizeof jobs / sizeof jobs[0] };

/* Adds the time of each job with so many Pods. */
static void measure(int count, double took[JOBS])
{
    struct world w;
    world_open(&w, &(struct store_options){ .objects_max = PART * PARTS + 3 }); /* beyond the default */
    assert_int_equal(send_request(&w, NAMESPACE(.verb = STORE_CREATE), "{\"metadata\":{\"name\":\"n\"}}"), 201);
    fill(&w, count);
    for (size_t i = 0; i < JOBS; i++) {
        double before = cpu_s();
        jobs[i].run(&w, count);
        took[i] += cpu_s() - before;
    }
    world_close(&w);
}

static void all_at_once_take_as_long_as_in_parts(void **)
{
    double parts[JOBS] = {}, whole[JOBS] = {};
    for (int i = 0; i < PARTS; i++)
        measure(PART, parts);
    measure(PART * PARTS, whole);
    for (size_t i = 0; i < JOBS; i++)
        print_message("%s: %d times %d in %.0f ms, %d in %.0f ms\n", jobs[i].name, PARTS, PART, parts[i] * 1e3, PARTS * PART,
                      whole[i] * 1e3);
    for (size_t i = 0; i < JOBS; i++)
        if (whole[i] > parts[i] * TIME_TEXT_MAX)
            fail_msg("%s takes %.1f times as long for all at once", jobs[i].name, whole[i] / parts[i]);
}

/* Bytes that are allocated now. */
static size_t allocated(void)
{
    struct mallinfo2 info = mallinfo2();
    return info.uordblks + info.hblkhd;
}

/* Sanitizers have a malloc() of their own, of which mallinfo2() knows nothing. */
static bool malloc_tells(void)
{
    size_t before = allocated();
    json_t *value = json_stringn("0123456789abcdef", 16), *list = json_array();
    for (int i = 0; i < 1000; i++)
        json_array_append_new(list, json_deep_copy(value));
    bool grew = allocated() > before;
    json_decref(list);
    json_decref(value);
    return grew;
}

/* {"metadata": {"name": NAME}, "data": {"k0": "", ...}} */
static char *many_keys(const char *name, int count)
{
    char *text = malloc(64 + (size_t)count * 16);
    size_t used = (size_t)sprintf(text, "{\"metadata\":{\"name\":\"%s\"},\"data\":{", name);
    for (int i = 0; i < count; i++)
        used += (size_t)sprintf(text + used, "%s\"k%d\":\"\"", i > 0 ? "," : "", i);
    strcpy(text + used, "}}");
    return text;
}

static void a_value_weighs_what_it_takes(void **)
{
    char *keys = many_keys("a", 5000), *text = malloc(100000);
    const char *const values[] = { keys, text,
                                   "{\"a\":[1,2.5,true,null,{\"b\":{\"c\":\"some text that is not short\"}}],\"d\":[],\"e\":{}}" };
    memset(text, 'x', 100000);
    memcpy(text, "{\"a\":\"", 6);
    strcpy(text + 90000, "\"}");
    for (size_t i = 0; i < sizeof values / sizeof values[0]; i++) {
        enum { COPIES = 200 }; /* more than malloc() keeps at hand */
        json_t *copies[COPIES];
        size_t before = allocated();
        for (size_t n = 0; n < COPIES; n++)
            copies[n] = parse(values[i]);
        size_t took = (allocated() - before) / COPIES, weighs = store_weigh(copies[0]);
        for (size_t n = 0; n < COPIES; n++)
            json_decref(copies[n]);
        if (malloc_tells() && (weighs < took * 8 / 10 || weighs > took * 12 / 10))
            fail_msg("value %zu takes %zu bytes and weighs %zu", i, took, weighs);
    }
    free(keys);
    free(text);
}

/* ConfigMaps of many small keys, until the store is full; then each is emptied, which leaves its old state in the history. */
static void the_limit_of_memory_holds(void **)
{
    enum { KEYS = 50000, LIMIT = 64 << 20 };
    struct world w;
    size_t before = allocated();
    int count = 0, code;
    world_open(&w, &(struct store_options){ .bytes_max = LIMIT });
    do {
        char name[16];
        snprintf(name, sizeof name, "c%d", count);
        char *text = many_keys(name, KEYS);
        code = send_request(&w, CONFIGMAP(.verb = STORE_CREATE), text);
        free(text);
        count += code == 201 ? 1 : 0;
    } while (code == 201);
    assert_int_equal(code, 403);
    assert_non_null(strstr(answer_text(&w, "message"), "the limit is 64 MiB"));
    assert_in_range(count, 4, 20);
    size_t full = allocated() - before;
    for (int i = 0; i < 4 * count; i++) {
        char name[16];
        snprintf(name, sizeof name, "c%d", i % count);
        char *text = i / count % 2 ? many_keys(name, KEYS) : strdup("{\"data\":null}");
        assert_int_equal(send_request(&w, CONFIGMAP(.verb = STORE_PATCH, .name = name), text), 200);
        free(text);
    }
    size_t changed = allocated() - before;
    print_message("%d ConfigMaps take %zu MiB, with the history of their changes %zu MiB\n", count, full >> 20, changed >> 20);
    assert_true(!malloc_tells() || full < LIMIT * 5 / 4);
    assert_true(!malloc_tells() || changed < (LIMIT + (size_t)STORE_HISTORY_BYTES_MAX) * 5 / 4);
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_value_weighs_what_it_takes),
        cmocka_unit_test(the_limit_of_memory_holds),
        cmocka_unit_test(all_at_once_take_as_long_as_in_parts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
