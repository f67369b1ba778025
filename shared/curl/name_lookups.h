/* Prevents an unresponsive DNS server from blocking libcurl's caller, or from making libcurl start unlimited
 * threads. */
#ifndef OC_SHARED_CURL_NAME_LOOKUPS_H
#define OC_SHARED_CURL_NAME_LOOKUPS_H

#include <curl/curl.h>

/* libcurl starts a thread for each DNS lookup. To limit those threads, the lookups of each host name are counted in
 * batches of this size, and at most about two batches may be pending for one name (see name_lookups.c). */
#define NAME_LOOKUPS_BATCH 32

/* Configures a multi handle so that the pending lookups of one name delay neither other names nor its cleanup. */
void name_lookups_prepare(CURLM *multi);

/* Configures a libcurl handle so that a request to `url` can end without waiting for its pending DNS lookup. If too
 * many lookups of that host name are pending, the request fails immediately with CURLE_COULDNT_RESOLVE_HOST. Call this
 * from one thread only. */
void name_lookups_limit(CURL *easy, const char *url);

#endif
