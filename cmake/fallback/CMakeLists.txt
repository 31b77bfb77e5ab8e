# Builds ngtcp2 or libraft from an unpacked release, for scripts/build-library. Their own build
# systems need a C++ compiler or Autotools.
#
#   cmake -DLIBRARY=ngtcp2|raft -DVERSION=… -DSOURCE=FOLDER
#
# The results are archives, so that the programs also run when they are copied or installed.
cmake_minimum_required(VERSION 3.25)
project(fallback LANGUAGES C)
find_package(PkgConfig REQUIRED)

set(CMAKE_C_STANDARD 11)
set(CMAKE_POSITION_INDEPENDENT_CODE ON) # for the shared libfirn
# Otherwise a program would override the functions of a system library that libcurl loads.
set(CMAKE_C_VISIBILITY_PRESET hidden)
add_compile_definitions(_GNU_SOURCE _FILE_OFFSET_BITS=64)
add_compile_options(-O2 -g1 -w -fstack-protector-strong -fstack-clash-protection
  -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2)
if(CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
  add_compile_options(-fcf-protection=full)
elseif(CMAKE_SYSTEM_PROCESSOR STREQUAL aarch64)
  add_compile_options(-mbranch-protection=standard)
endif()

# install_library(TARGET MODULE REQUIREMENTS): the archive, and last its file for pkg-config, which
# marks the installation as complete.
function(install_library target module requirements)
  file(CONFIGURE OUTPUT ${module}.pc @ONLY CONTENT [[
prefix=${pcfiledir}/../..
Name: @module@
Description: built by scripts/build-library
Version: @VERSION@
Requires: @requirements@
Cflags: -I${prefix}/include
Libs: -L${prefix}/lib -l@target@
]])
  install(TARGETS ${target} DESTINATION lib)
  install(FILES ${PROJECT_BINARY_DIR}/${module}.pc DESTINATION lib/pkgconfig)
endfunction()

if(LIBRARY STREQUAL ngtcp2)
  pkg_check_modules(gnutls REQUIRED IMPORTED_TARGET gnutls>=3.7.3)
  add_compile_definitions(NGTCP2_STATICLIB HAVE_ARPA_INET_H HAVE_NETINET_IN_H HAVE_UNISTD_H
    HAVE_BYTESWAP_H HAVE_ENDIAN_H HAVE_DECL_BE64TOH=1 HAVE_DECL_BSWAP_64=1 HAVE_EXPLICIT_BZERO)
  include_directories(${SOURCE}/lib ${SOURCE}/lib/includes ${SOURCE}/crypto ${SOURCE}/crypto/includes)
  file(GLOB sources ${SOURCE}/lib/*.c)
  add_library(ngtcp2 STATIC ${sources})
  add_library(ngtcp2_crypto_gnutls STATIC ${SOURCE}/crypto/gnutls/gnutls.c ${SOURCE}/crypto/shared.c)
  target_link_libraries(ngtcp2_crypto_gnutls PRIVATE PkgConfig::gnutls)

  install(DIRECTORY ${SOURCE}/lib/includes/ngtcp2 ${SOURCE}/crypto/includes/ngtcp2
    DESTINATION include FILES_MATCHING PATTERN *.h)
  install_library(ngtcp2 libngtcp2 "")
  install_library(ngtcp2_crypto_gnutls libngtcp2_crypto_gnutls "libngtcp2 gnutls")
elseif(LIBRARY STREQUAL raft)
  pkg_check_modules(needed REQUIRED IMPORTED_TARGET libuv liblz4)
  set(enable_v0 yes)
  configure_file(${SOURCE}/include/raft.h.in ${SOURCE}/include/raft.h @ONLY)
  file(GLOB sources ${SOURCE}/src/*.c)
  list(FILTER sources EXCLUDE REGEX "/fixture[.]c$")
  add_library(raft STATIC ${sources})
  # Upstream's default build and Debian's have no assertions, and Firn is tested with Debian's.
  target_compile_definitions(raft PRIVATE NDEBUG V0_ENABLED LZ4_AVAILABLE HAVE_LINUX_AIO_ABI_H)
  target_link_libraries(raft PRIVATE PkgConfig::needed)

  install(FILES ${SOURCE}/include/raft.h DESTINATION include)
  install(FILES ${SOURCE}/include/raft/uv.h DESTINATION include/raft)
  install_library(raft raft "libuv liblz4")
else()
  message(FATAL_ERROR "LIBRARY must be ngtcp2 or raft")
endif()
