/* The names that Kubernetes allows: "Object Names and IDs", after RFC 1123. The fake server has checks of its own, since it tests these. */
#ifndef LEASEHOLD_BASE_DNS_H
#define LEASEHOLD_BASE_DNS_H

enum { DNS_LABEL_MAX = 63, DNS_SUBDOMAIN_MAX = 253 };

/* True for the name of an object: parts between dots, of lower-case letters, digits and '-', with a letter or digit at both ends. */
bool dns_is_subdomain(const char *name);

/* True for the name of a namespace: one such part. */
bool dns_is_label(const char *name);

#endif
