/* Loads the CA certificates that outgoing https:// and wss:// connections trust.
 *
 * As in Go programs, SSL_CERT_FILE replaces the system's CA bundle, and SSL_CERT_DIR replaces the system's CA
 * directories with a colon-separated list. Files in those directories may have any name. The system's CAs therefore
 * remain trusted unless both variables are set. libcurl itself reads neither variable. */
#ifndef OC_SHARED_CURL_AUTHORITIES_H
#define OC_SHARED_CURL_AUTHORITIES_H

#include <curl/curl.h>
#include <stddef.h>

/* Loads the certificates that SSL_CERT_FILE and SSL_CERT_DIR name, on the first call only. Call this before starting
 * threads or entering the sandbox. Returns a message about the first problem, or NULL. Certificates that could be read
 * are trusted even if there was a problem. */
const char *authorities_load(void);

/* Additionally trusts the certificates in `path`. Call this before authorities_load, which reports any problem.
 * `origin` is the flag or setting that named the file, for the error message. */
void authorities_add_file(const char *origin, const char *path);

/* Loads the system's CAs, which takes seconds on an overloaded machine. Call this after authorities_load. Otherwise the
 * first TLS connection loads them, within its timeout. */
void authorities_load_system(void);

/* If at least one of the URLs uses TLS, calls authorities_load, logs any problem, and loads the system's CAs too.
 * Entries of `urls` may be NULL. */
void authorities_load_for(const char *const *urls, size_t count);

/* Makes a libcurl handle trust the loaded certificates, and those system CAs that SSL_CERT_FILE and SSL_CERT_DIR do not
 * replace. */
void authorities_apply(CURL *easy);

#endif
