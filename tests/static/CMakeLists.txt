# Static checks, and a test of the architecture on the release build that tests/run makes first.
set(here ${CMAKE_CURRENT_SOURCE_DIR})
add_test(NAME static.clang_format COMMAND sh ${here}/clang_format.sh)
add_test(NAME static.clang_tidy COMMAND sh ${here}/clang_tidy.sh ${CMAKE_BINARY_DIR})
add_test(NAME static.cppcheck COMMAND sh ${here}/cppcheck.sh)
add_test(NAME static.shellcheck COMMAND sh ${here}/shellcheck.sh)
add_test(NAME static.dialect COMMAND python3 ${here}/dialect.py)
add_test(NAME static.python COMMAND python3 ${here}/python_files.py)
add_test(NAME static.python_test COMMAND python3 -B ${here}/python_files_test.py)
add_test(NAME static.architecture COMMAND python3 ${here}/architecture.py ${CMAKE_SOURCE_DIR}/build/release/bin)
add_test(NAME static.generated_docs COMMAND python3 ${CMAKE_SOURCE_DIR}/packaging/generate-docs --check)
add_test(NAME static.documents COMMAND python3 ${here}/documents.py)
add_test(NAME static.packaging COMMAND python3 ${here}/packaging.py ${CMAKE_SOURCE_DIR}/build/release/bin)
add_test(NAME static.chart COMMAND python3 ${here}/chart.py)
set_tests_properties(static.chart PROPERTIES SKIP_RETURN_CODE 77)
# That each change on purpose can still be made; to make them takes minutes (CONTRIBUTING.md).
add_test(NAME static.mutants COMMAND ${CMAKE_SOURCE_DIR}/tests/mutants/run --check)
set_tests_properties(static.clang_tidy static.cppcheck PROPERTIES TIMEOUT 1800 COST 300)
set_tests_properties(static.clang_tidy PROPERTIES COST 1000) # first of all: see integration.fast_blocks
