# The status page.
foreach(case surface waiting browser states with_tokens)
  add_test(NAME page.${case} COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/status_page.py ${CMAKE_BINARY_DIR}/bin ${case})
  set_tests_properties(page.${case} PROPERTIES TIMEOUT 180 COST 30 PROCESSORS 2 SKIP_RETURN_CODE 77
                       ENVIRONMENT "PYTHONDONTWRITEBYTECODE=1")
endforeach()
# Chromium needs more processor time than the cluster, and tests/run has a time budget.
set_tests_properties(page.browser page.states page.with_tokens PROPERTIES LABELS "check;live")
