/* Where the distributions keep the certificates of the authorities that they trust. Go programs look there, too. */
#ifndef OC_SHARED_BASE_SYSTEM_AUTHORITIES_H
#define OC_SHARED_BASE_SYSTEM_AUTHORITIES_H

/* The first one that has certificates counts. */
#define SYSTEM_AUTHORITY_FILES                                                                                         \
    "/etc/ssl/certs/ca-certificates.crt",                    /* Debian, Ubuntu, Arch */                                \
        "/etc/pki/tls/certs/ca-bundle.crt",                  /* RHEL, Amazon Linux */                                  \
        "/etc/ssl/ca-bundle.pem",                            /* SUSE */                                                \
        "/etc/pki/tls/cacert.pem",                           /* OpenELEC */                                            \
        "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", /* Fedora */                                              \
        "/etc/ssl/cert.pem"                                  /* Alpine */

/* All files in all of them count. */
#define SYSTEM_AUTHORITY_DIRECTORIES "/etc/ssl/certs", "/etc/pki/tls/certs"

#endif
