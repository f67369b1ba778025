if(BUILD_TESTING)
  # The programs alone also build with Debian's older tools (CONTRIBUTING.md). The fuzz targets need clang.
  if(CMAKE_VERSION VERSION_LESS 4.4 OR
     NOT (OC_FUZZ OR (CMAKE_C_COMPILER_ID STREQUAL "GNU" AND CMAKE_C_COMPILER_VERSION VERSION_GREATER_EQUAL 16)))
    message(FATAL_ERROR "The tests need GCC 16 and CMake 4.4, or later, but this is ${CMAKE_C_COMPILER_ID} "
                        "${CMAKE_C_COMPILER_VERSION} and CMake ${CMAKE_VERSION}. Put newer ones on PATH as cc and cmake, and "
                        "delete ${CMAKE_BINARY_DIR}. To build only the programs, use the preset release.")
  endif()
  pkg_check_modules(CMOCKA REQUIRED IMPORTED_TARGET cmocka)
endif()

# ctest runs the C tests, the linters and the tests of the test tools. pytest runs all others (pytest.ini).
# A test's label decides when it runs (tests/runner/stages.py):
#   none         tests/run runs it. It is a unit test.
#   cluster      tests/run runs it with few neighbours, because it starts a cluster with short timeouts.
#   live         tests/check runs it with few neighbours, because it runs real processes.
#   linters      tests/check runs it at a low priority, after the release build.
#   simulators   The same, after it has also built the target `simulators` with sanitizers.
# COST is the approximate duration in seconds. ctest starts the longest tests first.

# Sets `result` to the object files of these helper sources. Each helper is compiled once, however many tests use it.
# To define a macro for a helper, use set_source_files_properties.
function(oc_helper_objects result sources libraries)
  set(objects "")
  foreach(source ${sources})
    get_filename_component(path ${source} ABSOLUTE)
    file(RELATIVE_PATH relative ${CMAKE_SOURCE_DIR} ${path})
    string(MAKE_C_IDENTIFIER ${relative} helper)
    if(NOT TARGET ${helper})
      add_library(${helper} OBJECT ${path})
      target_link_libraries(${helper} PRIVATE ${libraries})
      target_compile_options(${helper} PRIVATE -O0)
    endif()
    list(APPEND objects $<TARGET_OBJECTS:${helper}>)
  endforeach()
  set(${result} ${objects} PARENT_SCOPE)
endfunction()

# A unit test: oc_add_unit_test(name SOURCES … LIBS … [TIMEOUT seconds]); nothing without BUILD_TESTING.
# Sources whose names do not end in _test.c are helpers.
function(oc_add_unit_test name)
  if(NOT BUILD_TESTING)
    return()
  endif()
  cmake_parse_arguments(T "" "TIMEOUT" "SOURCES;LIBS" ${ARGN})
  set(helpers ${T_SOURCES})
  list(FILTER helpers EXCLUDE REGEX "_test\\.c$")
  list(FILTER T_SOURCES INCLUDE REGEX "_test\\.c$")
  set_source_files_properties(${T_SOURCES} PROPERTIES OC_REGISTERED TRUE)
  list(APPEND helpers ${CMAKE_SOURCE_DIR}/tests/unit/own_session.c ${CMAKE_SOURCE_DIR}/tests/unit/select_case.c)
  oc_helper_objects(objects "${helpers}" "oc_shared;${T_LIBS};PkgConfig::CMOCKA")
  add_executable(${name} ${T_SOURCES} ${objects})
  target_link_libraries(${name} PRIVATE oc_shared ${T_LIBS} PkgConfig::CMOCKA)
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
  target_compile_options(${name} PRIVATE -O0) # they take longer to compile than to run
  add_test(NAME unit.${name} COMMAND ${name})
  if(NOT T_TIMEOUT)
    set(T_TIMEOUT 180)
  endif()
  set_tests_properties(unit.${name} PROPERTIES TIMEOUT ${T_TIMEOUT})
endfunction()

# Registers each NAME_test.c below this directory that no oc_add_unit_test has listed, as unit.PREFIX_NAME.
# The other arguments are the libraries to link.
function(oc_add_remaining_unit_tests prefix)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS *_test.c)
  foreach(source ${sources})
    get_source_file_property(is_registered ${source} OC_REGISTERED)
    if(NOT is_registered)
      string(REGEX REPLACE "^.*/(.*)_test\\.c$" "\\1" name ${source})
      oc_add_unit_test(${prefix}_${name} SOURCES ${source} LIBS ${ARGN})
    endif()
  endforeach()
endfunction()

# The simulator is part of the devnet, so it is built in any case.
if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/op_node_simulator/CMakeLists.txt)
  add_subdirectory(op_node_simulator)
endif()
# So are the helper programs of the benchmarks and of the Python tests, which use the release build.
foreach(dir bench installer sandbox systems)
  add_subdirectory(${dir})
endforeach()
add_executable(delay-line chaos/delay_line.c)
set_target_properties(delay-line PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
# All that the Python tests run. tests/mutants builds this instead of the unit tests.
add_custom_target(programs DEPENDS op-conductor op-conductor-consensus op-conductor-healthd op-conductor-rpcd
                  op-conductor-relay conductorctl op-node-sim print-env-file older-kernel captured-consensus
                  captured-healthd captured-rpcd captured-relay set-socket-option set-io-priority)
if(BUILD_TESTING)
  add_custom_target(simulators) # what the seeded simulator campaigns need
  foreach(dir static model raft_simulator conductor_simulator unit/shared unit/consensus unit/supervisor unit/healthd
              unit/rpcd contract chaos fuzz)
    if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${dir}/CMakeLists.txt)
      add_subdirectory(${dir})
    endif()
  endforeach()
  add_test(NAME static.runbooks COMMAND python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/real_stack/runbooks_test.py)
  add_test(NAME static.comparison COMMAND python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/real_stack/comparison_test.py)
  add_test(NAME static.history_truth COMMAND python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/devnet/history_truth_test.py)
  add_test(NAME static.soak_verdict COMMAND python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/soak/verdict_test.py)
  add_test(NAME static.vm_pages COMMAND python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/vm/pages.py)
  add_test(NAME static.shards COMMAND python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/nightly/shards_test.py)
  set_tests_properties(static.shards static.runbooks static.comparison static.soak_verdict static.vm_pages PROPERTIES LABELS linters)
  add_test(NAME runner.commands COMMAND python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/runner/runner_test.py)
  set_tests_properties(runner.commands PROPERTIES TIMEOUT 900 COST 300 LABELS live)
  foreach(dir chaos op_node_simulator contract bench)
    set_property(DIRECTORY ${dir} PROPERTY LABELS live)
  endforeach()
endif()
