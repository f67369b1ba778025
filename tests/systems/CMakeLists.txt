# For older_kernels.py and any_address.py.
add_executable(older-kernel older_kernel.c)
target_link_libraries(older-kernel PRIVATE PkgConfig::SECCOMP Threads::Threads)
set_target_properties(older-kernel PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
