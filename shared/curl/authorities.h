/* The certificate authorities that https:// and wss:// trust. As in Go programs, SSL_CERT_FILE replaces the system's
 * file, and SSL_CERT_DIR its directory, with a list that is separated by colons. Files there may have any name. So the
 * system's authorities count unless both are set. libcurl reads neither variable by itself. */
#ifndef OC_SHARED_CURL_AUTHORITIES_H
#define OC_SHARED_CURL_AUTHORITIES_H

#include <curl/curl.h>
#include <stddef.h>

/* Reads the files, once in the life of a process. Call it before there are threads or a sandbox. Returns the first
 * problem as a sentence, or NULL. What could be read is used in any case. */
const char *authorities_load(void);

/* Before that: also trusts the certificates in this file. `origin` says in a problem who named it. */
void authorities_add_file(const char *origin, const char *path);

/* authorities_load for a worker, if one of its URLs uses TLS. Logs the problem. A URL may be NULL. */
void authorities_load_for(const char *const *urls, size_t count);

/* Makes a transfer trust what was loaded, and what is left of the system's. */
void authorities_apply(CURL *easy);

#endif
