/* Certificate files that are replaced, half written, gone for a moment, or of no use: which reading a new request uses. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "kube/certificates.h"
#include "kube/internal.h"
#include "kube/token.h"

#define PEM(kind, text) "-----BEGIN " kind "-----\n" text "\n-----END " kind "-----\n"
#define CERTIFICATE(text) PEM("CERTIFICATE", text)
#define KEY(text) PEM("PRIVATE KEY", text)

static char folder[64], ca_path[96], certificate_path[96], key_path[96];
static struct kube_config config;
static struct kube_certificates *certificates;
static int64_t now;

static void put(const char *path, const char *text)
{
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    fputs(text, file);
    fclose(file);
}

static struct kube_bytes bytes_of(const char *text)
{
    return (struct kube_bytes){ (unsigned char *)(uintptr_t)text, strlen(text) };
}

static int open_them(void **)
{
    strcpy(folder, "/tmp/leasehold-certificates-XXXXXX");
    if (!mkdtemp(folder))
        return -1;
    snprintf(ca_path, sizeof ca_path, "%s/ca", folder);
    snprintf(certificate_path, sizeof certificate_path, "%s/certificate", folder);
    snprintf(key_path, sizeof key_path, "%s/key", folder);
    put(ca_path, CERTIFICATE("ca1"));
    put(certificate_path, CERTIFICATE("one"));
    put(key_path, KEY("one"));
    config = (struct kube_config){ .ca_file = ca_path,
                                   .client_certificate_file = certificate_path,
                                   .client_key_file = key_path,
                                   .ca = bytes_of(CERTIFICATE("ca1")),
                                   .client_certificate = bytes_of(CERTIFICATE("one")),
                                   .client_key = bytes_of(KEY("one")) };
    now = INT64_C(1000000000000);
    return kube_certificates_new(&config, &certificates);
}

static int close_them(void **)
{
    certificates = kube_certificates_free(certificates);
    unlink(ca_path);
    unlink(certificate_path);
    unlink(key_path);
    return rmdir(folder);
}

/* What a request would use now, as "ca1 one one", and "standing" behind it. */
static struct kube_reading *expect(const char *text)
{
    bool standing = false;
    char is[96];
    struct kube_reading *reading = kube_certificates_now(certificates, now, &standing);
    const struct kube_bytes *parts[] = { &reading->ca, &reading->certificate, &reading->key };
    is[0] = '\0';
    for (size_t i = 0; i < 3; i++) {
        char word[16] = "none";
        if (parts[i]->data)
            assert_int_equal(sscanf((const char *)parts[i]->data, "%*[^\n]\n%15[^\n]", word), 1);
        snprintf(is + strlen(is), sizeof is - strlen(is), "%s%s", i > 0 ? " " : "", word);
    }
    snprintf(is + strlen(is), sizeof is - strlen(is), "%s", standing ? " standing" : "");
    assert_string_equal(is, text);
    return reading;
}

static void expect_served(const char *text, bool replaces)
{
    struct kube_reading *reading = expect(text);
    assert_int_equal(kube_certificates_served(certificates, reading), replaces);
    kube_reading_unref(reading);
}

static void expect_refused(const char *text, bool has_other)
{
    struct kube_reading *reading = expect(text);
    assert_int_equal(kube_certificates_refused(certificates, reading, now), has_other);
    kube_reading_unref(reading);
}

static void files_are_read_each_minute_and_on_refusal(void **)
{
    expect_served("ca1 one one", false);
    put(ca_path, CERTIFICATE("ca2"));
    put(certificate_path, CERTIFICATE("two"));
    put(key_path, KEY("two"));
    now += KUBE_TOKEN_AGE_NS - 1;
    expect_served("ca1 one one", false);
    now += 1;
    expect_served("ca2 two two", true);
    put(ca_path, CERTIFICATE("ca3"));
    expect_refused("ca2 two two", true);
    expect_served("ca3 two two", true);
    expect_refused("ca3 two two", false); /* there is nothing else */
    expect_served("ca3 two two", false);
}

static void what_is_half_written_or_missing_changes_nothing(void **)
{
    static const char *const halves[] = { "",
                                          "-----BEGIN CERTIFICATE-----\nca2\n",
                                          "-----BEGIN CERTIFICATE-----\nca2\n-----END CERT",
                                          CERTIFICATE("ca2") "-----BEG",
                                          CERTIFICATE("ca2") "-----BEGIN CERTIFICATE-----\nca3",
                                          KEY("ca2") };
    expect_served("ca1 one one", false);
    for (size_t i = 0; i < sizeof halves / sizeof halves[0]; i++) {
        put(ca_path, halves[i]);
        expect_refused("ca1 one one", false);
        assert_non_null(strstr(kube_certificates_message(certificates), ca_path));
    }
    unlink(ca_path);
    put(certificate_path, CERTIFICATE("two")); /* its key comes later */
    unlink(key_path);
    expect_refused("ca1 one one", false);
    assert_non_null(strstr(kube_certificates_message(certificates), "No such file"));
    put(key_path, KEY("two"));
    expect_refused("ca1 one one", true); /* a certificate and its key do not wait for the authority */
    expect_served("ca1 two two", true);
    put(ca_path, CERTIFICATE("ca2") "\n# the next one\n" CERTIFICATE("ca3"));
    expect_refused("ca1 two two", true);
    expect_served("ca2 two two", true);
    assert_string_equal(kube_certificates_message(certificates), "");
}

static void a_pair_that_is_refused_gives_way_to_the_one_before(void **)
{
    expect_served("ca1 one one", false);
    put(key_path, KEY("two"));
    expect_refused("ca1 one one", true);
    expect_refused("ca1 one two", true);
    expect_served("ca1 one one", false); /* new connections, too: nobody is trusted by it who would not be otherwise */
    now += KUBE_TOKEN_AGE_NS;
    expect_refused("ca1 one two", true); /* on trial once more */
    put(certificate_path, CERTIFICATE("two"));
    expect_refused("ca1 one one", true);
    expect_served("ca1 two two", true);
}

static void an_authority_that_went_serves_connections_that_stand(void **)
{
    expect_served("ca1 one one", false);
    put(ca_path, CERTIFICATE("ca2"));
    now += KUBE_TOKEN_AGE_NS;
    expect_refused("ca2 one one", true);
    expect_served("ca1 one one standing", false);
    expect_refused("ca1 one one standing", true); /* there was none */
    expect_refused("ca2 one one", true);
    now += KUBE_TOKEN_AGE_NS;
    expect_served("ca2 one one", true);
    expect_refused("ca2 one one", false);
}

static void a_reading_lives_as_long_as_its_requests(void **)
{
    struct kube_reading *reading = expect("ca1 one one");
    put(ca_path, CERTIFICATE("ca2"));
    now += KUBE_TOKEN_AGE_NS;
    expect_served("ca2 one one", false);
    certificates = kube_certificates_free(certificates);
    assert_string_equal((const char *)reading->ca.data, CERTIFICATE("ca1"));
    assert_null(kube_reading_unref(reading));
    assert_null(kube_reading_unref(NULL));
}

static void data_stays(void **)
{
    kube_certificates_free(certificates);
    config.ca_file = config.client_certificate_file = config.client_key_file = NULL;
    config.client_certificate = config.client_key = (struct kube_bytes){ NULL, 0 };
    assert_int_equal(kube_certificates_new(&config, &certificates), 0);
    put(ca_path, CERTIFICATE("ca2"));
    expect_served("ca1 none none", false);
    expect_refused("ca1 none none", false);
    now += KUBE_TOKEN_AGE_NS;
    expect_served("ca1 none none", false);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, open_them, close_them)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(files_are_read_each_minute_and_on_refusal),
        TEST(what_is_half_written_or_missing_changes_nothing),
        TEST(a_pair_that_is_refused_gives_way_to_the_one_before),
        TEST(an_authority_that_went_serves_connections_that_stand),
        TEST(a_reading_lives_as_long_as_its_requests),
        TEST(data_stays),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
