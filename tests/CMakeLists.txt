if(BUILD_TESTING)
  pkg_check_modules(CMOCKA REQUIRED IMPORTED_TARGET cmocka)
endif()

# tests/run starts four tests for each processor, because most tests mostly wait. Tests that compute for long run in the
# background, and have an hour, in case other programs take the processors.
# COST is about the seconds that a test takes: ctest starts the longest ones first.
set(in_background ${CMAKE_CURRENT_SOURCE_DIR}/in-background)

# A unit test: oc_add_unit_test(name SOURCES … LIBS … [TIMEOUT seconds]); nothing without BUILD_TESTING.
function(oc_add_unit_test name)
  if(NOT BUILD_TESTING)
    return()
  endif()
  cmake_parse_arguments(T "" "TIMEOUT" "SOURCES;LIBS" ${ARGN})
  add_executable(${name} ${T_SOURCES})
  target_link_libraries(${name} PRIVATE oc_shared ${T_LIBS} PkgConfig::CMOCKA)
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
  target_compile_options(${name} PRIVATE -O0) # they take longer to compile than to run
  add_test(NAME unit.${name} COMMAND ${name})
  if(NOT T_TIMEOUT)
    set(T_TIMEOUT 180)
  endif()
  set_tests_properties(unit.${name} PROPERTIES TIMEOUT ${T_TIMEOUT})
endfunction()

# The simulator is part of the devnet, so it is built in any case.
if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/op_node_simulator/CMakeLists.txt)
  add_subdirectory(op_node_simulator)
endif()
add_subdirectory(bench)
add_subdirectory(sandbox)
if(BUILD_TESTING)
  foreach(dir static model raft_simulator conductor_simulator unit/shared unit/consensus unit/supervisor unit/healthd
              unit/rpcd integration flashblocks page monitoring contract scenarios conformance chaos fuzz upgrade systems
              installer)
    if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${dir}/CMakeLists.txt)
      add_subdirectory(${dir})
    endif()
  endforeach()
  add_test(NAME static.runbooks COMMAND python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/real_stack/runbooks_test.py)
endif()
