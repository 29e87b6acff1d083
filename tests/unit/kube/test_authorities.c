/* SSL_CERT_FILE and SSL_CERT_DIR: when they are read, and which certificates they add. */
#include <sys/stat.h>
#include <unistd.h>

#include "kube/certificates.h"
#include "world.h"

#define BEGIN "-----BEGIN CERTIFICATE-----\n"
#define END "\n-----END CERTIFICATE-----\n"
/* DER sequences of six bytes. */
#define ONE BEGIN "MIIAAgAB" END
#define TWO BEGIN "MIEDAAAC" END
#define MACHINE BEGIN "MIIAAgAD" END

/* Checks the authorities after a server was not trusted. Before that, only those of the kubeconfig count. */
static void expect(const char *cluster, const char *file, const char *folders, const char *wanted, const char *words)
{
    struct variable variables[] = { { "SSL_CERT_FILE", "" }, { "SSL_CERT_DIR", "" }, { NULL, "" } };
    struct kube_certificates *c;
    bool standing;
    snprintf(variables[0].value, sizeof variables[0].value, "%s", file);
    snprintf(variables[1].value, sizeof variables[1].value, "%s", folders);
    assert_int_equal(chdir(folder), 0);
    put("machine", MACHINE);
    put_config("config", cluster, "", "");
    struct kube_config *config = load(&(struct kube_options){ .kubeconfig = "config", .environment = look_up, .user = variables });
    assert_int_equal(kube_certificates_new(config, &c), 0);
    struct kube_reading *before = kube_certificates_now(c, 1, &standing);
    assert_true(kube_bytes_equal(&before->ca, &config->ca));

    kube_certificates_widen(c, "machine");
    (void)kube_certificates_refused(c, before, 2);
    struct kube_reading *after = kube_certificates_now(c, 3, &standing);
    assert_string_equal(after->ca.data ? (const char *)after->ca.data : "", wanted);
    assert_string_equal(kube_certificates_message(c), words);

    kube_reading_unref(before);
    kube_reading_unref(after);
    kube_certificates_free(c);
    kube_config_free(config);
}

static void whole_certificates_are_added_once(void **)
{
    assert_int_equal(mkdir(in_folder("certs"), 0700), 0);
    expect("", "", "certs", "", "certs in SSL_CERT_DIR has no readable file with a PEM certificate");
    put("file", "a comment\n" KEY BEGIN "MIIAAg==" END BEGIN "?" END BEGIN "MII\n" ONE BEGIN "MIIA");
    put("certs/b", ONE);
    put("certs/a", TWO);
    put("certs/key", KEY);
    expect("", "", "", "", "");
    expect("", "file", "", ONE MACHINE, "");
    expect("", "file", "certs", ONE TWO MACHINE, "");
    expect("", "", "absent::certs", TWO ONE MACHINE, "absent in SSL_CERT_DIR cannot be used (No such file or directory)");
    expect("", "certs/key", "", "", "certs/key in SSL_CERT_FILE cannot be used (it holds no whole PEM certificate)");
}

static void a_configured_authority_is_the_only_one(void **)
{
    put("file", ONE);
    expect(", certificate-authority-data: " PEM64, "file", "", PEM, "");
}

static void the_sum_has_a_limit(void **)
{
    static char text[KUBE_FILE_MAX + 1];
    int spaces = KUBE_FILE_MAX - (int)strlen(ONE MACHINE);
    int size = snprintf(text, sizeof text, BEGIN "MIIAAgAB%*s" END, spaces, "");
    put("file", text);
    memcpy(text + size, MACHINE, sizeof MACHINE);
    expect("", "file", "", text, "");

    snprintf(text, sizeof text, BEGIN "MIIAAgAB%*s" END, spaces + 1, "");
    put("file", text);
    expect("", "file", "", text, "the certificate authorities have more than 1048576 bytes, and the rest is ignored");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(whole_certificates_are_added_once),
        cmocka_unit_test(a_configured_authority_is_the_only_one),
        cmocka_unit_test(the_sum_has_a_limit),
    };
    return cmocka_run_group_tests(tests, make_folder, remove_folder);
}
