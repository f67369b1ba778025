/* The paths at which Linux distributions store their trusted CA certificates. Go programs search the same paths. */
#ifndef OC_SHARED_BASE_SYSTEM_AUTHORITIES_H
#define OC_SHARED_BASE_SYSTEM_AUTHORITIES_H

/* The CA bundle files. Only the first one that contains certificates is used. */
#define SYSTEM_AUTHORITY_FILES                                                                                         \
    "/etc/ssl/certs/ca-certificates.crt",                    /* The path on Debian, Ubuntu and Arch. */                \
        "/etc/pki/tls/certs/ca-bundle.crt",                  /* The path on RHEL and Amazon Linux. */                  \
        "/etc/ssl/ca-bundle.pem",                            /* The path on SUSE. */                                   \
        "/etc/pki/tls/cacert.pem",                           /* The path on OpenELEC. */                               \
        "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", /* The path on Fedora. */                                 \
        "/etc/ssl/cert.pem"                                  /* The path on Alpine. */

/* The CA directories. Every file in each of them is used. */
#define SYSTEM_AUTHORITY_DIRECTORIES "/etc/ssl/certs", "/etc/pki/tls/certs"

#endif
