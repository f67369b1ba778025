# Embeds the files of the status page, and the OpenRPC document, as C arrays.
set(page_files status_page.html status_page.css status_page.js)
list(TRANSFORM page_files PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/status_page/)
list(APPEND page_files ${CMAKE_CURRENT_SOURCE_DIR}/methods/openrpc.json)
add_custom_command(OUTPUT status_page_files.c
                   COMMAND ${CMAKE_COMMAND} -DOUTPUT=status_page_files.c "-DFILES=${page_files}"
                           -P ${CMAKE_CURRENT_SOURCE_DIR}/status_page/embed.cmake
                   DEPENDS ${page_files} status_page/embed.cmake VERBATIM)

# The status page and conductorctl share the decoded status and the findings that are derived from it.
file(GLOB OC_FINDINGS_SOURCES CONFIGURE_DEPENDS status_reader/*.c findings/*.c)
add_library(oc_findings STATIC ${OC_FINDINGS_SOURCES})
target_link_libraries(oc_findings PUBLIC oc_shared PkgConfig::CJSON)

# The decisions about commits and conductor_leader do no I/O, so the conductor simulator links them too.
file(GLOB OC_RPCD_COMMIT_SOURCES CONFIGURE_DEPENDS commit/*.c)
add_library(oc_rpcd_commit STATIC ${OC_RPCD_COMMIT_SOURCES})
target_link_libraries(oc_rpcd_commit PUBLIC oc_shared)

# The review of the history does no I/O either.
file(GLOB OC_HISTORY_SOURCES CONFIGURE_DEPENDS history/*.c)
list(FILTER OC_HISTORY_SOURCES EXCLUDE REGEX "_json\\.c$")
add_library(oc_history STATIC ${OC_HISTORY_SOURCES})
target_link_libraries(oc_history PUBLIC oc_findings)

file(GLOB OC_RPCD_SOURCES CONFIGURE_DEPENDS access/*.c core/*.c status/*.c rpc/*.c methods/*.c metrics/*.c shadow/*.c
     status_page/*.c history/*_json.c history_copies/*.c http/*.c wiring/*.c)
add_library(oc_rpcd STATIC ${OC_RPCD_SOURCES} ${CMAKE_CURRENT_BINARY_DIR}/status_page_files.c)
target_link_libraries(oc_rpcd PUBLIC oc_rpcd_commit oc_history oc_findings oc_outbound oc_http oc_loop
                                     PkgConfig::CJSON PkgConfig::CRYPTO)

add_executable(op-conductor-rpcd main.c)
target_link_libraries(op-conductor-rpcd PRIVATE oc_rpcd oc_sandbox)
install(TARGETS op-conductor-rpcd DESTINATION ${CMAKE_INSTALL_LIBEXECDIR}/op-conductor)

# The flashblocks relay shares status.c with rpcd, so that both read leadership in the same way.
add_executable(op-conductor-relay relay/flashblocks_gate.c relay/main.c relay/flashblocks_relay.c status/status.c)
target_link_libraries(op-conductor-relay PRIVATE oc_rpcd_commit oc_outbound oc_websocket oc_loop oc_sandbox)
install(TARGETS op-conductor-relay DESTINATION ${CMAKE_INSTALL_LIBEXECDIR}/op-conductor)

# conductorctl shares the method table and the tokens with rpcd.
file(GLOB_RECURSE OC_CTL_SOURCES CONFIGURE_DEPENDS conductorctl/*.c)
list(FILTER OC_CTL_SOURCES EXCLUDE REGEX "/conductorctl\\.c$")
add_library(oc_ctl STATIC ${OC_CTL_SOURCES} access/token.c rpc/method_table.c)
target_link_libraries(oc_ctl PUBLIC oc_findings oc_outbound oc_tls PkgConfig::CJSON PkgConfig::CRYPTO)
add_executable(conductorctl conductorctl/conductorctl.c)
oc_define_version(conductorctl conductorctl/conductorctl.c)
target_link_libraries(conductorctl PRIVATE oc_ctl)
install(TARGETS conductorctl DESTINATION ${CMAKE_INSTALL_BINDIR})
