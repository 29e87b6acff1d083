#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "base/dns.h"

static void names_are_dns_subdomains(void **)
{
    char name[DNS_SUBDOMAIN_MAX + 2];
    memset(name, 'a', sizeof name);
    name[DNS_SUBDOMAIN_MAX] = 0;
    assert_true(dns_is_subdomain(name));
    name[DNS_SUBDOMAIN_MAX] = 'a';
    name[DNS_SUBDOMAIN_MAX + 1] = 0;
    assert_false(dns_is_subdomain(name));
    assert_true(dns_is_subdomain("a.b-c.9"));
    const char *const bad[] = { "", "A", "a_b", "-a", "a-", "a..b", "a.-b", "a-.b", ".a", "a/b", "a b" };
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++)
        assert_false(dns_is_subdomain(bad[i]));
}

static void a_label_is_one_short_part(void **)
{
    char name[DNS_LABEL_MAX + 2] = "";
    memset(name, 'a', DNS_LABEL_MAX);
    assert_true(dns_is_label(name));
    name[DNS_LABEL_MAX] = 'a';
    assert_false(dns_is_label(name));
    assert_false(dns_is_label("a.b"));
    assert_false(dns_is_label("a-"));
    assert_false(dns_is_label(""));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(names_are_dns_subdomains),
        cmocka_unit_test(a_label_is_one_short_part),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
