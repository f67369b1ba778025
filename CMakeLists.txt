cmake_minimum_required(VERSION 3.25...4.4)
project(op-conductor VERSION 0.7.0 LANGUAGES C)

set(CMAKE_C_STANDARD 23)
set(CMAKE_C_STANDARD_REQUIRED ON)
set(CMAKE_C_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
include(GNUInstallDirs)
include(CTest)

option(OC_SANITIZE "Build with AddressSanitizer and UndefinedBehaviorSanitizer" OFF)
option(OC_FUZZ "Build the fuzz targets; needs clang (tests/fuzz)" OFF)

add_compile_definitions(_GNU_SOURCE)
add_compile_options(-Wall -Wextra -Wconversion -Wshadow -Wstrict-prototypes -Wmissing-prototypes
                    -Wpointer-arith -Wvla -Werror -fno-common -pipe)
if(OC_SANITIZE)
  add_compile_options(-fsanitize=address,undefined -fno-sanitize-recover=all -fno-omit-frame-pointer)
  add_link_options(-fsanitize=address,undefined)
  find_program(OC_GOLD ld.gold) # links the several hundred test programs much faster
  if(OC_GOLD)
    add_link_options(-fuse-ld=gold)
  endif()
else()
  add_compile_options(-fstack-protector-strong -fPIE)
  add_link_options(-pie -Wl,-z,relro,-z,now)
endif()
# Keeps the directory out of the executables, so that builds are reproducible. It must come before the first target.
if(NOT CMAKE_BUILD_TYPE STREQUAL "Debug")
  add_compile_options(-ffile-prefix-map=${CMAKE_SOURCE_DIR}=. -ffile-prefix-map=${CMAKE_BINARY_DIR}=.)
endif()
if(OC_FUZZ)
  add_compile_options(-fsanitize=fuzzer-no-link) # lets libFuzzer see which code an input reaches
endif()

find_package(PkgConfig REQUIRED)
find_package(Threads REQUIRED)
pkg_check_modules(UV REQUIRED IMPORTED_TARGET libuv>=1.44)
pkg_check_modules(CURL REQUIRED IMPORTED_TARGET libcurl>=7.88)
pkg_check_modules(CJSON REQUIRED IMPORTED_TARGET libcjson>=1.7.15)
pkg_check_modules(OPENSSL REQUIRED IMPORTED_TARGET openssl>=3.0)
pkg_check_modules(CRYPTO REQUIRED IMPORTED_TARGET libcrypto>=3.0)
pkg_check_modules(RAFT REQUIRED IMPORTED_TARGET GLOBAL raft>=0.22)
pkg_check_modules(SECCOMP REQUIRED IMPORTED_TARGET libseccomp>=2.5)

# Debian 13 has the HTTP parser as a library; Debian 12 ships its C sources with node-llhttp.
find_library(LLHTTP_LIBRARY llhttp)
find_path(LLHTTP_INCLUDE llhttp.h PATHS /usr/share/include/llhttp)
if(NOT LLHTTP_INCLUDE)
  message(FATAL_ERROR "llhttp was not found: run packaging/install-deps")
endif()
if(LLHTTP_LIBRARY)
  add_library(llhttp INTERFACE)
  target_link_libraries(llhttp INTERFACE ${LLHTTP_LIBRARY})
  target_include_directories(llhttp SYSTEM INTERFACE ${LLHTTP_INCLUDE})
else()
  set(LLHTTP_SOURCES /usr/share/llhttp)
  add_library(llhttp STATIC ${LLHTTP_SOURCES}/api.c ${LLHTTP_SOURCES}/http.c ${LLHTTP_SOURCES}/llhttp.c)
  target_include_directories(llhttp SYSTEM PUBLIC ${LLHTTP_INCLUDE})
  target_compile_options(llhttp PRIVATE -w)
endif()

# Debian ships no pkg-config file for wslay.
find_library(WSLAY_LIBRARY wslay)
if(NOT WSLAY_LIBRARY)
  message(FATAL_ERROR "wslay was not found: run packaging/install-deps")
endif()

# One id for all executables of a build: a supervisor refuses workers of another build (HELLO). It is a hash of the
# sources and settings as they are when cmake configures.
file(GLOB_RECURSE inputs shared/* supervisor/* consensus/* healthd/* rpcd/*)
list(FILTER inputs INCLUDE REGEX "/[^./][^/]*\\.(c|h|def|txt|cmake|html|css|js)$")
set(recipe ${CMAKE_C_COMPILER_ID} ${CMAKE_C_COMPILER_VERSION} ${CMAKE_SYSTEM_PROCESSOR} ${CMAKE_BUILD_TYPE} ${CMAKE_C_FLAGS}
           ${OC_SANITIZE} ${OC_DEBIAN_BUILD})
foreach(input ${CMAKE_CURRENT_LIST_FILE} ${inputs})
  file(SHA256 ${input} hash)
  list(APPEND recipe ${hash})
endforeach()
string(SHA256 hash "${recipe}")
string(SUBSTRING ${hash} 0 14 OC_BUILD_STAMP)

# The version names the commit, so every build looks it up. The header exists from now on, for tools that do not build.
set(OC_VERSION_HEADER ${CMAKE_BINARY_DIR}/version.h)
set(write_version ${CMAKE_COMMAND} -DSOURCE=${CMAKE_SOURCE_DIR} -DVERSION=${PROJECT_VERSION} -DOUTPUT=${OC_VERSION_HEADER}
                  -P ${CMAKE_SOURCE_DIR}/packaging/version.cmake)
execute_process(COMMAND ${write_version} COMMAND_ERROR_IS_FATAL ANY)
add_custom_target(oc_version COMMAND ${write_version} BYPRODUCTS ${OC_VERSION_HEADER} COMMENT "Looking up the commit" VERBATIM)

# Defines OC_VERSION in one source file of a target. A new commit compiles only these files again.
function(oc_define_version target source)
  set_source_files_properties(${source} PROPERTIES COMPILE_OPTIONS "-include;${OC_VERSION_HEADER}"
                              OBJECT_DEPENDS ${OC_VERSION_HEADER})
  add_dependencies(${target} oc_version)
endfunction()

foreach(dir shared supervisor consensus healthd rpcd packaging)
  if(EXISTS ${CMAKE_SOURCE_DIR}/${dir}/CMakeLists.txt)
    add_subdirectory(${dir})
  endif()
endforeach()
# Always: the op-node simulator of the devnet lives there. Tests themselves depend on BUILD_TESTING.
add_subdirectory(tests)

# The tests start these programs thousands of times. GCC's two shared sanitizer libraries each have their own copy of the
# common runtime, which every process initializes and scans for leaks. Static linking is too slow for the unit tests.
if(OC_SANITIZE AND CMAKE_C_COMPILER_ID STREQUAL "GNU")
  foreach(program op-conductor op-conductor-consensus op-conductor-healthd op-conductor-rpcd op-conductor-relay conductorctl)
    target_link_options(${program} PRIVATE -static-libasan -static-libubsan)
  endforeach()
endif()
