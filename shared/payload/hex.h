/* Converts between bytes and hex digits. */
#ifndef OC_SHARED_PAYLOAD_HEX_H
#define OC_SHARED_PAYLOAD_HEX_H

#include <stddef.h>
#include <stdint.h>

/* Decodes hex digits without a 0x prefix into hex_len / 2 bytes. Returns 0, or OC_ESYNTAX if the length is odd or a
 * character is not a hex digit. */
int hex_decode(const char *hex, size_t hex_len, uint8_t *dst);
/* Writes 2 * len lower-case hex digits, without a prefix or a terminating NUL. */
void hex_encode(const uint8_t *src, size_t len, char *dst);

#endif
