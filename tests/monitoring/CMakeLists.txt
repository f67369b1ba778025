# Dashboard and alerts: their rules by promtool where it is (get-promtool), their queries against running conductors.
# The end-to-end test with a Prometheus server is a long command of its own: tests/monitoring/run.
add_test(NAME monitoring.rules COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/rules.sh)
set_tests_properties(monitoring.rules PROPERTIES LABELS check TIMEOUT 3600 COST 20 SKIP_RETURN_CODE 77)
add_test(NAME monitoring.queries COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/queries.py ${CMAKE_SOURCE_DIR}/build/release/bin)
set_tests_properties(monitoring.queries PROPERTIES TIMEOUT 120 COST 10 ENVIRONMENT "PYTHONDONTWRITEBYTECODE=1")
add_test(NAME monitoring.l1_endpoints COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/l1_endpoints.py ${CMAKE_SOURCE_DIR}/build/release/bin)
set_tests_properties(monitoring.l1_endpoints PROPERTIES TIMEOUT 120 COST 10 ENVIRONMENT "PYTHONDONTWRITEBYTECODE=1")
add_test(NAME monitoring.l1_provider COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/l1_provider.py ${CMAKE_SOURCE_DIR}/build/release/bin)
set_tests_properties(monitoring.l1_provider PROPERTIES TIMEOUT 120 COST 10 ENVIRONMENT "PYTHONDONTWRITEBYTECODE=1")
