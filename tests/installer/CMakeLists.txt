# For env_files.py.
add_executable(print-env-file print_env_file.c)
target_link_libraries(print-env-file PRIVATE oc_shared)
set_target_properties(print-env-file PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
