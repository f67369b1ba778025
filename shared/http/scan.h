/* Checks the raw bytes of a request's head before llhttp parses them. Lines must end in CR LF and must not continue on
 * the next line. llhttp alone would accept a bare CR after an empty header value, which can hide another header
 * (request smuggling). */
#ifndef OC_SHARED_HTTP_SCAN_H
#define OC_SHARED_HTTP_SCAN_H

#include <stddef.h>
#include <stdint.h>

/* The scanner's state. Zero it at the start of each request. */
struct http_scan {
    uint32_t bytes; /* The length of the request head so far. */
    uint32_t lines;
    uint32_t line_bytes;
    uint32_t blank_bytes; /* The number of CR and LF bytes before the request line. */
    uint8_t prev;
};

enum http_scan_result { HTTP_SCAN_MORE, HTTP_SCAN_END, HTTP_SCAN_BAD, HTTP_SCAN_TOO_LARGE };

/* Checks the next bytes of a request's head (request line and headers), and sets *ret_used to the number of bytes that
 * belong to the head. `max_bytes` and `max_lines` limit the whole head, including the request line. */
enum http_scan_result http_scan_step(struct http_scan *s, const char *data, size_t len, uint32_t max_bytes,
                                     uint32_t max_lines, size_t *ret_used);

#endif
