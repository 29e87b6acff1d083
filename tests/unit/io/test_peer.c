/* Signed messages between candidates. */
#include "io/peer.h"

#include <leasehold/errors.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/hmac.h"

static struct loop *loop;
static char key[64], other_key[64], sentence[MESSAGE_MAX], heard[PEER_MESSAGE_MAX], heard_from[PEER_ADDRESS_MAX];

static void write_key(char path[64], const char *text)
{
    snprintf(path, 64, "/tmp/leasehold-peer-XXXXXX");
    int fd = mkstemp(path);
    assert_true(fd >= 0 && write(fd, text, strlen(text)) == (ssize_t)strlen(text));
    close(fd);
}

static int set_up(void **)
{
    write_key(key, "0123456789abcdef\n");
    write_key(other_key, "0123456789abcdeF\n");
    return loop_new(&loop);
}

static int tear_down(void **)
{
    unlink(key);
    unlink(other_key);
    loop = loop_free(loop);
    return 0;
}

static void hear(void *, const char *from, const char *text, size_t size)
{
    snprintf(heard, sizeof heard, "%.*s", (int)size, text);
    snprintf(heard_from, sizeof heard_from, "%s", from);
}

/* `user` is the key, which does not sign messages that begin with '?'. */
static const char *find_key(void *user, const char *text, size_t size)
{
    return size > 0 && text[0] == '?' ? NULL : user;
}

static int try_open(const char *at, const char *server, const char *key_file, struct peer **ret)
{
    return peer_open(loop, &(struct peer_config){ .at = at, .server = server, .key_file = key_file, .on_message = hear }, ret, sentence);
}

static struct peer *opened(const char *at, const char *server, const char *key_file)
{
    struct peer *p;
    assert_int_equal(try_open(at, server, key_file, &p), 0);
    return p;
}

static struct peer *opened_optional(const char *at, const char *server, char *found_key)
{
    struct peer *p;
    struct peer_config config = {
        .at = at, .server = server, .key_file = "", .is_optional = true, .find_key = find_key, .on_message = hear, .user = found_key
    };
    assert_int_equal(peer_open(loop, &config, &p, sentence), 0);
    return p;
}

static void turn(void)
{
    heard[0] = '\0';
    loop_wait(loop, 200000000);
    assert_int_equal(loop_dispatch(loop), 0);
}

static void test_a_message_arrives_with_its_address(void **)
{
    static const char *const servers[] = { "http://127.0.0.1:6443", "https://localhost", "https://[::1]:6443/prefix" };
    for (size_t i = 0; i < sizeof servers / sizeof *servers; i++) {
        struct peer *a = opened("", servers[i], key), *b = opened("", servers[i], key);
        peer_send(a, peer_address(b), "hello", 5);
        turn();
        assert_string_equal(heard, "hello");
        assert_string_equal(heard_from, peer_address(a));
        peer_close(a);
        peer_close(b);
    }
}

static void test_a_wildcard_is_never_the_address(void **)
{
    static const char *const wildcards[] = { "", ":0", "0.0.0.0:0", "0:0", "[::]:0", "[0::0]:0", "[::ffff:0.0.0.0]:0" };
    for (size_t i = 0; i < sizeof wildcards / sizeof *wildcards; i++) {
        struct peer *by_number = opened(wildcards[i], "http://127.0.0.1", key), *by_name = opened(wildcards[i], "https://api.invalid", key);
        assert_non_null(strstr(peer_address(by_number), "127.0.0.1:"));
        assert_string_equal(peer_address(by_name), "");
        assert_int_equal(peer_locate(by_name, "::1", sentence), 0);
        assert_non_null(strstr(peer_address(by_name), "[::1]:"));
        peer_close(by_number);
        peer_close(by_name);
    }
}

static void test_a_port_in_use_is_tried_again(void **)
{
    struct peer *a = opened("127.0.0.1:0", "", key), *b = opened(strchr(peer_address(a), ':'), "https://api.invalid", key);
    assert_int_equal(peer_locate(b, "127.0.0.1", sentence), LEASEHOLD_ERR_SYSTEM);
    assert_non_null(strstr(sentence, peer_address(a)));
    peer_close(a);
    assert_int_equal(peer_locate(b, "127.0.0.1", sentence), 0);
    peer_close(b);
}

static void test_only_the_key_signs(void **)
{
    struct peer *a = opened("127.0.0.1:0", "", key), *b = opened("127.0.0.1:0", "", other_key);
    peer_send(b, peer_address(a), "hello", 5);
    peer_send(a, "nowhere", "hello", 5);
    turn();
    assert_string_equal(heard, "");
    peer_close(a);
    peer_close(b);
}

static void test_without_a_key_file_each_message_has_its_key(void **)
{
    char ours[] = "a key from a lock", theirs[] = "fedcba9876543210";
    struct peer *a = opened_optional("127.0.0.1:0", "", ours), *b = opened_optional("127.0.0.1:0", "", ours);
    struct peer *stranger = opened_optional("127.0.0.1:0", "", theirs), *with_file = opened("127.0.0.1:0", "", key);
    peer_send(stranger, peer_address(a), "hello", 5);
    peer_send(with_file, peer_address(a), "?hello", 6);
    peer_send(b, peer_address(with_file), "hello", 5);
    peer_send(b, peer_address(a), "?hello", 6);
    turn();
    assert_string_equal(heard, "");

    peer_send(b, peer_address(a), "hello", 5);
    turn();
    assert_string_equal(heard, "hello");
    peer_close(a);
    peer_close(b);
    peer_close(stranger);
    peer_close(with_file);
}

static void test_an_optional_port_that_is_taken_is_replaced(void **)
{
    struct peer *a = opened("127.0.0.1:0", "", key);
    const char *taken = strchr(peer_address(a), ':');
    struct peer *by_number = opened_optional(taken, "http://127.0.0.1", NULL),
                *by_name = opened_optional(taken, "https://api.invalid", NULL);
    assert_int_equal(peer_locate(by_name, "127.0.0.1", sentence), 0);
    assert_non_null(strstr(peer_address(by_number), "127.0.0.1:"));
    assert_non_null(strstr(peer_address(by_name), "127.0.0.1:"));
    peer_close(a);
    peer_close(by_number);
    peer_close(by_name);
}

static void test_wrong_settings_are_explained(void **)
{
    struct peer *p;
    char short_key[64];
    write_key(short_key, "0123456789abcde\n");
    assert_int_equal(try_open("", "http://127.0.0.1", short_key, &p), LEASEHOLD_ERR_OPTION);
    assert_non_null(strstr(sentence, "at least 16"));
    assert_int_equal(try_open("", "http://127.0.0.1", "/tmp/no/key", &p), LEASEHOLD_ERR_SYSTEM);
    assert_int_equal(try_open(":port", "https://api.example.com", key, &p), LEASEHOLD_ERR_OPTION);
    assert_non_null(strstr(sentence, "10.1.2.9:4041"));
    assert_null(p);
    unlink(short_key);
}

/* RFC 4231, cases 2 and 6. */
static void test_signatures_are_those_of_the_standard(void **)
{
    uint8_t long_key[131], mac[HMAC_SIZE];
    static const uint8_t second[] = { 0x5b, 0xdc, 0xc1, 0x46 }, sixth[] = { 0x60, 0xe4, 0x31, 0x59 };
    hmac_sha256("Jefe", 4, "what do ya want for nothing?", 28, mac);
    assert_memory_equal(mac, second, sizeof second);
    memset(long_key, 0xaa, sizeof long_key);
    hmac_sha256(long_key, sizeof long_key, "Test Using Larger Than Block-Size Key - Hash Key First", 54, mac);
    assert_memory_equal(mac, sixth, sizeof sixth);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_a_message_arrives_with_its_address, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_wildcard_is_never_the_address, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_port_in_use_is_tried_again, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_only_the_key_signs, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_without_a_key_file_each_message_has_its_key, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_an_optional_port_that_is_taken_is_replaced, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_wrong_settings_are_explained, set_up, tear_down),
        cmocka_unit_test(test_signatures_are_those_of_the_standard),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
