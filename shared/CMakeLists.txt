# The code is split into libraries by its external dependencies. oc_shared needs only libc.
file(GLOB OC_SHARED_SOURCES CONFIGURE_DEPENDS base/*.c clients/*.c config/*.c json/*.c events/*.c ipc/*.c payload/*.c
     shm/*.c proto/*.c worker/*.c)
add_library(oc_shared STATIC ${OC_SHARED_SOURCES})
target_include_directories(oc_shared PUBLIC ${CMAKE_SOURCE_DIR})
# The build ID is defined for one source file only, so that a new build stamp recompiles only that file.
set_source_files_properties(worker/build_id.c PROPERTIES COMPILE_DEFINITIONS
                            "OC_BUILD_ID=\"${PROJECT_VERSION}-${OC_BUILD_STAMP}\"")
target_link_libraries(oc_shared PUBLIC Threads::Threads)
if(OC_SANITIZE) # These files read every byte of every payload, which is slow without inlining.
  set_source_files_properties(json/json_scan.c base/crc32c.c payload/hex.c PROPERTIES COMPILE_OPTIONS -O2)
endif()

# The sandbox of the workers.
file(GLOB OC_SANDBOX_SOURCES CONFIGURE_DEPENDS sandbox/*.c)
add_library(oc_sandbox STATIC ${OC_SANDBOX_SOURCES})
target_link_libraries(oc_sandbox PUBLIC oc_shared PRIVATE PkgConfig::SECCOMP)

# Channels on a libuv loop, for all workers.
add_library(oc_loop STATIC loop/chan_poll.c loop/loop_init.c)
target_link_libraries(oc_loop PUBLIC oc_shared PkgConfig::UV)

# JSON Web Tokens. rpcd and conductorctl use them for the RPC port, and healthd for the Engine API.
add_library(oc_jwt STATIC jwt/jwt.c)
target_link_libraries(oc_jwt PUBLIC oc_shared PkgConfig::CRYPTO)

# TLS without I/O, for consensus and the HTTP server.
file(GLOB OC_TLS_SOURCES CONFIGURE_DEPENDS tls/*.c)
add_library(oc_tls STATIC ${OC_TLS_SOURCES})
target_link_libraries(oc_tls PUBLIC oc_shared PkgConfig::OPENSSL)

# Trusted CAs and DNS lookup limits, for all users of libcurl.
file(GLOB OC_CURL_SOURCES CONFIGURE_DEPENDS curl/*.c)
add_library(oc_curl STATIC ${OC_CURL_SOURCES})
target_link_libraries(oc_curl PUBLIC oc_shared PkgConfig::CURL PRIVATE oc_tls)

# WebSocket frames (wslay) and handshakes, without an event loop.
add_library(oc_websocket_wire STATIC websocket/frames.c websocket/handshake.c)
target_link_libraries(oc_websocket_wire PUBLIC oc_curl PRIVATE ${WSLAY_LIBRARY} PkgConfig::CRYPTO)

# Outgoing requests over HTTP, WebSocket and IPC, for healthd, rpcd, the relay and conductorctl.
file(GLOB OC_OUTBOUND_SOURCES CONFIGURE_DEPENDS outbound/*.c)
add_library(oc_outbound STATIC ${OC_OUTBOUND_SOURCES})
target_link_libraries(oc_outbound PUBLIC oc_websocket_wire oc_jwt PkgConfig::UV)

# The HTTP server (llhttp) on a libuv loop, for rpcd and the op-node simulator.
file(GLOB OC_HTTP_SOURCES CONFIGURE_DEPENDS http/*.c)
add_library(oc_http STATIC ${OC_HTTP_SOURCES})
target_link_libraries(oc_http PUBLIC oc_shared oc_tls PkgConfig::UV PRIVATE llhttp)

# The WebSocket server on a libuv loop, for the relay and the op-node simulator.
file(GLOB OC_WEBSOCKET_SOURCES CONFIGURE_DEPENDS websocket/*.c)
list(FILTER OC_WEBSOCKET_SOURCES EXCLUDE REGEX "/(frames|handshake)\\.c$")
add_library(oc_websocket STATIC ${OC_WEBSOCKET_SOURCES})
target_link_libraries(oc_websocket PUBLIC oc_http oc_websocket_wire)
