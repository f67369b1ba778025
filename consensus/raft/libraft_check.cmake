# After release 0.22.1, cowsql/raft changed who frees entry arrays and configurations, but kept its version and soname.
# The driver would leak memory for every log entry with such a library, so the version alone is not enough.
block()
  find_file(header raft.h HINTS ${RAFT_INCLUDEDIR} NO_CACHE REQUIRED)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${header} ${RAFT_LINK_LIBRARIES})
  set(problem "")
  if(CMAKE_CROSSCOMPILING AND NOT CMAKE_CROSSCOMPILING_EMULATOR)
    # The probe cannot run here. Upstream removed this sentence from the documentation of raft_step() in the last change
    # to the header before the new ownership rules, so the sentence identifies a library that has the old ones.
    file(STRINGS ${header} sentence REGEX "The @tasks output parameter will point")
    if(NOT sentence)
      set(problem "${header} is not the header of that release")
    endif()
  else()
    try_run(exit_code is_compiled SOURCES ${CMAKE_CURRENT_LIST_DIR}/libraft_probe.c NO_CACHE
            LINK_LIBRARIES PkgConfig::RAFT COMPILE_OUTPUT_VARIABLE compiler_output RUN_OUTPUT_VARIABLE output)
    if(NOT is_compiled)
      set(problem "the probe does not compile:\n${compiler_output}")
    elseif(NOT exit_code EQUAL 0)
      set(problem "${output} (exit code ${exit_code})")
    endif()
  endif()
  if(problem)
    message(FATAL_ERROR "op-conductor relies on the memory ownership rules of libraft 0.22.1, and cannot use "
                        "${RAFT_LINK_LIBRARIES}: ${problem}. Install the release tagged v0.22.1, not a later commit. "
                        "On Debian, run packaging/install-deps.")
  endif()
endblock()
