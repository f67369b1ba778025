if(BUILD_TESTING)
  pkg_check_modules(CMOCKA REQUIRED IMPORTED_TARGET cmocka)
endif()

# These test properties control how a test is run (see tests/runner/main.py):
#   LABELS check   tests/check runs it, after the release build. tests/run runs every test without this label.
#   LABELS live    With `check`: it runs real processes, so tests/check keeps it apart from those that only compute.
#   LABELS quiet   It runs before the other tests, during the sanitizer build, so it can use only the release build.
#   LABELS no_cluster
#                  It starts no cluster. Such tests have a few job slots of their own, and run beside the cluster tests.
#                  They get only the processor time that the clusters leave, so one that computes needs a long TIMEOUT.
#   COST           The approximate duration in seconds. ctest starts the longest tests first.
#   PROCESSORS     The number of job slots that a cluster test takes. There are nine per processor, since clusters mostly
#                  wait. Those with sanitizers take two, or they would starve nodes and cause unplanned failovers.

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
  list(APPEND helpers ${CMAKE_SOURCE_DIR}/tests/unit/own_session.c)
  oc_helper_objects(objects "${helpers}" "oc_shared;${T_LIBS};PkgConfig::CMOCKA")
  add_executable(${name} ${T_SOURCES} ${objects})
  target_link_libraries(${name} PRIVATE oc_shared ${T_LIBS} PkgConfig::CMOCKA)
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
  target_compile_options(${name} PRIVATE -O0) # they take longer to compile than to run
  add_test(NAME unit.${name} COMMAND ${name})
  if(NOT T_TIMEOUT)
    set(T_TIMEOUT 180)
  endif()
  set_tests_properties(unit.${name} PROPERTIES TIMEOUT ${T_TIMEOUT} LABELS no_cluster)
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
add_subdirectory(bench)
add_subdirectory(sandbox)
if(BUILD_TESTING)
  add_custom_target(simulators) # what the seeded simulator campaigns need
  foreach(dir static model raft_simulator conductor_simulator unit/shared unit/consensus unit/supervisor unit/healthd
              unit/rpcd integration flashblocks page monitoring contract scenarios conformance chaos fuzz upgrade systems
              installer)
    if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${dir}/CMakeLists.txt)
      add_subdirectory(${dir})
    endif()
  endforeach()
  add_test(NAME static.runbooks COMMAND python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/real_stack/runbooks_test.py)
  add_test(NAME static.comparison COMMAND python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/real_stack/comparison_test.py)
  set_tests_properties(static.runbooks static.comparison PROPERTIES LABELS check)
  add_test(NAME runner.commands COMMAND python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/runner/runner_test.py)
  set_tests_properties(runner.commands PROPERTIES TIMEOUT 300 COST 30 LABELS "check;live")
  # tests/run has a time budget, so tests/check also takes the chaos campaigns, the compatibility checks against Go, earlier
  # releases and other systems, and the tests of the test tools.
  foreach(dir chaos conformance upgrade systems op_node_simulator contract bench)
    set_property(DIRECTORY ${dir} PROPERTY LABELS check live)
  endforeach()
endif()
