/* openrpc.json as a NUL-terminated string, made by embed.cmake. packaging/generate-rpc-docs writes that file. */
#ifndef OC_RPCD_METHODS_OPENRPC_FILE_H
#define OC_RPCD_METHODS_OPENRPC_FILE_H

extern const unsigned char openrpc_json[];

#endif
