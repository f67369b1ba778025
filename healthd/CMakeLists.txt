# Everything but main() is a library, so that the tests drive it in their own process.
file(GLOB OC_HEALTHD_SOURCES CONFIGURE_DEPENDS *.c */*.c)
list(FILTER OC_HEALTHD_SOURCES EXCLUDE REGEX "/main\\.c$")
add_library(oc_healthd STATIC ${OC_HEALTHD_SOURCES})
target_link_libraries(oc_healthd PUBLIC oc_outbound PkgConfig::CJSON)

add_executable(op-conductor-healthd main.c)
target_link_libraries(op-conductor-healthd PRIVATE oc_healthd oc_loop oc_sandbox)
install(TARGETS op-conductor-healthd DESTINATION ${CMAKE_INSTALL_LIBEXECDIR}/op-conductor)
