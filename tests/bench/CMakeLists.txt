# What tests/bench/run measures with: four small programs, so they are built in any case.
add_executable(commit_load commit_load.c)
target_link_libraries(commit_load PRIVATE oc_sim_core oc_shared)
add_executable(commit_floor commit_floor.c)
target_link_libraries(commit_floor PRIVATE Threads::Threads)
add_executable(disk_floor disk_floor.c)
target_include_directories(commit_floor PRIVATE ${CMAKE_SOURCE_DIR})
target_include_directories(disk_floor PRIVATE ${CMAKE_SOURCE_DIR})
add_executable(wire_floor wire_floor.c)
set_target_properties(commit_load commit_floor disk_floor wire_floor
  PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bench)

if(BUILD_TESTING)
  add_test(NAME bench.page COMMAND python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/page_test.py)
  add_test(NAME bench.peer COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/peer_test.py ${CMAKE_SOURCE_DIR}/build/release)
  set_tests_properties(bench.peer PROPERTIES TIMEOUT 300 COST 40 ENVIRONMENT "PYTHONDONTWRITEBYTECODE=1")
endif()
