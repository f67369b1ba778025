/* Keeps a silent name server from harming a program that uses libcurl. */
#ifndef OC_SHARED_CURL_NAME_LOOKUPS_H
#define OC_SHARED_CURL_NAME_LOOKUPS_H

#include <curl/curl.h>

/* About twice as many threads may wait for one name. */
#define NAME_LOOKUPS_BATCH 32

/* A transfer to `url` then ends without waiting for the look-up of the name. If too many look-ups of that name hang, it
 * fails at once, with CURLE_COULDNT_RESOLVE_HOST. Use it in one thread only. */
void name_lookups_limit(CURL *easy, const char *url);

#endif
