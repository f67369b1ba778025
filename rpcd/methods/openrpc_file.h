/* The contents of openrpc.json as a NUL-terminated string. packaging/generate generates the JSON file, and
 * embed.cmake compiles it in. */
#ifndef OC_RPCD_METHODS_OPENRPC_FILE_H
#define OC_RPCD_METHODS_OPENRPC_FILE_H

extern const unsigned char openrpc_json[];

#endif
