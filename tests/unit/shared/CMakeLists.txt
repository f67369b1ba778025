# Folders as in shared/.
foreach(part base redact log_sink crc32c chan ring page worker memory crash)
  oc_add_unit_test(shared_${part} SOURCES ${part}_test.c)
endforeach()
oc_add_unit_test(shared_log SOURCES log_test.c LIBS PkgConfig::CJSON)
oc_add_unit_test(shared_json_scan SOURCES json/json_scan_test.c)
oc_add_unit_test(shared_jwt_secret SOURCES config/jwt_secret_test.c)
oc_add_unit_test(shared_env_file SOURCES config/env_file_test.c)

oc_add_unit_test(shared_sandbox SOURCES sandbox/sandbox_test.c LIBS oc_sandbox)

oc_add_unit_test(event_record SOURCES events/event_record_test.c)
oc_add_unit_test(event_ring SOURCES events/event_ring_test.c)
oc_add_unit_test(event_file SOURCES events/event_file_test.c LIBS oc_consensus_core oc_supervisor)
oc_add_unit_test(event_recorder SOURCES events/event_recorder_test.c LIBS oc_supervisor)

foreach(test vectors hostile json l1_origin)
  oc_add_unit_test(payload_${test} SOURCES payload/${test}_test.c payload/support.c ${CMAKE_SOURCE_DIR}/tests/l1_attributes.c
                   LIBS oc_shared PkgConfig::CJSON)
endforeach()
set_source_files_properties(payload/support.c PROPERTIES COMPILE_DEFINITIONS
                            VECTORS_FILE="${CMAKE_CURRENT_SOURCE_DIR}/payload/vectors/envelopes.json")
oc_add_unit_test(payload_hex SOURCES payload/hex_test.c LIBS oc_shared)

foreach(test server client)
  oc_add_unit_test(http_${test} SOURCES http/${test}_test.c http/http_fixture.c ../rpcd/http_helper.c
                   LIBS oc_http oc_outbound Threads::Threads)
endforeach()
oc_add_unit_test(http_stream SOURCES http/stream_test.c ../rpcd/http_helper.c LIBS oc_http llhttp)
oc_add_unit_test(http_tls SOURCES http/tls_test.c http/http_fixture.c ../rpcd/http_helper.c ../consensus/tls/make_certificate.c
                 LIBS oc_http oc_consensus_peers llhttp Threads::Threads)
oc_add_unit_test(certificate_expiry SOURCES certificate_expiry_test.c LIBS oc_consensus_peers)
oc_add_unit_test(http_fairness SOURCES http/fairness_test.c LIBS oc_http)
oc_add_unit_test(websocket_backlog SOURCES websocket/backlog_test.c LIBS oc_websocket)
oc_add_unit_test(outbound_pool SOURCES outbound/pool_test.c LIBS oc_outbound)
oc_add_unit_test(outbound_http SOURCES outbound/http_test.c LIBS oc_outbound)
oc_add_unit_test(outbound_addresses SOURCES outbound/addresses_test.c LIBS oc_outbound)
oc_add_unit_test(name_lookups SOURCES curl/name_lookups_test.c LIBS oc_outbound)
oc_add_unit_test(authorities SOURCES curl/authorities_test.c LIBS oc_outbound)

oc_add_remaining_unit_tests(shared oc_websocket oc_jwt oc_loop PkgConfig::CJSON)
