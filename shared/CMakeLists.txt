# Libraries by what they link. This one needs libc only.
file(GLOB OC_SHARED_SOURCES CONFIGURE_DEPENDS base/*.c clients/*.c config/*.c json/*.c events/*.c ipc/*.c payload/*.c
     shm/*.c proto/*.c worker/*.c)
add_library(oc_shared STATIC ${OC_SHARED_SOURCES})
target_include_directories(oc_shared PUBLIC ${CMAKE_SOURCE_DIR})
# One file only, so that a new stamp recompiles one file.
set_source_files_properties(worker/build_id.c PROPERTIES COMPILE_DEFINITIONS
                            "OC_BUILD_ID=\"${PROJECT_VERSION}-${OC_BUILD_STAMP}\"")
target_link_libraries(oc_shared PUBLIC Threads::Threads)

# The sandbox of the workers.
file(GLOB OC_SANDBOX_SOURCES CONFIGURE_DEPENDS sandbox/*.c)
add_library(oc_sandbox STATIC ${OC_SANDBOX_SOURCES})
target_link_libraries(oc_sandbox PUBLIC oc_shared PRIVATE PkgConfig::SECCOMP)

# Channels on a libuv loop: all workers.
add_library(oc_loop STATIC loop/chan_poll.c loop/loop_init.c)
target_link_libraries(oc_loop PUBLIC oc_shared PkgConfig::UV)

# Tokens: rpcd and conductorctl, and healthd for the Engine API.
add_library(oc_jwt STATIC jwt/jwt.c)
target_link_libraries(oc_jwt PUBLIC oc_shared PkgConfig::CRYPTO)

# TLS without input or output: consensus and the HTTP server.
file(GLOB OC_TLS_SOURCES CONFIGURE_DEPENDS tls/*.c)
add_library(oc_tls STATIC ${OC_TLS_SOURCES})
target_link_libraries(oc_tls PUBLIC oc_shared PkgConfig::OPENSSL)

# What all users of libcurl need.
file(GLOB OC_CURL_SOURCES CONFIGURE_DEPENDS curl/*.c)
add_library(oc_curl STATIC ${OC_CURL_SOURCES})
target_link_libraries(oc_curl PUBLIC oc_shared PkgConfig::CURL PRIVATE PkgConfig::OPENSSL)

# The bytes of WebSocket (wslay), without a loop.
add_library(oc_websocket_wire STATIC websocket/frames.c websocket/handshake.c)
target_link_libraries(oc_websocket_wire PUBLIC oc_curl PRIVATE ${WSLAY_LIBRARY} PkgConfig::CRYPTO)

# Outgoing requests over HTTP, WebSocket and IPC: healthd, rpcd, the relay and conductorctl.
file(GLOB OC_OUTBOUND_SOURCES CONFIGURE_DEPENDS outbound/*.c)
add_library(oc_outbound STATIC ${OC_OUTBOUND_SOURCES})
target_link_libraries(oc_outbound PUBLIC oc_websocket_wire oc_jwt PkgConfig::UV)

# The HTTP server (llhttp) on a libuv loop: rpcd and the op-node simulator.
file(GLOB OC_HTTP_SOURCES CONFIGURE_DEPENDS http/*.c)
add_library(oc_http STATIC ${OC_HTTP_SOURCES})
target_link_libraries(oc_http PUBLIC oc_shared oc_tls PkgConfig::UV PRIVATE llhttp)

# The WebSocket server on a libuv loop: the relay and the op-node simulator.
file(GLOB OC_WEBSOCKET_SOURCES CONFIGURE_DEPENDS websocket/*.c)
list(FILTER OC_WEBSOCKET_SOURCES EXCLUDE REGEX "/(frames|handshake)\\.c$")
add_library(oc_websocket STATIC ${OC_WEBSOCKET_SOURCES})
target_link_libraries(oc_websocket PUBLIC oc_http oc_websocket_wire)
