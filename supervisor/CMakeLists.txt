# The supervisor links only libc. Configuration and decisions use no processes and no sockets.
file(GLOB OC_CONDUCTOR_SOURCES CONFIGURE_DEPENDS config/*.c conductor/*.c conductor/*/*.c)
add_library(oc_conductor STATIC ${OC_CONDUCTOR_SOURCES})
oc_define_version(oc_conductor config/help.c)
target_link_libraries(oc_conductor PUBLIC oc_shared)

# Everything that runs processes and uses sockets.
file(GLOB OC_SUPERVISOR_SOURCES CONFIGURE_DEPENDS check/*.c events/*.c listeners/*.c notify/*.c output/*.c process/*.c
     reload/*.c wiring/*.c)
add_library(oc_supervisor STATIC ${OC_SUPERVISOR_SOURCES})
target_link_libraries(oc_supervisor PUBLIC oc_conductor)

add_executable(op-conductor main.c)
target_link_libraries(op-conductor PRIVATE oc_supervisor)
install(TARGETS op-conductor RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
