# libfirn: a shared library, a static one, and what other projects need to find them.
#
# Both export nothing but firn_*. The shared one does by its version script; the static one
# is a single object in which all other names are local, so that none of ours can meet one
# of the program's.
#
# `firn::firn` is what others link. In a build of Firn alone, and installed, it is the
# shared library. In a build with FetchContent it is the static one, unless
# BUILD_SHARED_LIBS is on. With FIRN_STATIC_NGTCP2 there is only the static one, because
# Debian's archives of ngtcp2 are not made for shared libraries.
include(GNUInstallDirs)

firn_folder(lib firn_server_node)

# The header is copied, so that a program finds nothing else beside it.
set(header_dir ${PROJECT_BINARY_DIR}/include)
configure_file(${PROJECT_SOURCE_DIR}/lib/firn.h ${header_dir}/firn.h COPYONLY)
set(header_dirs $<BUILD_INTERFACE:${header_dir}>
  $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)

set(modules uv sodium gnutls sqlite ngtcp2 ipsec_mb avahi cares zstd xxhash)
set(requires libuv libsodium gnutls sqlite3 libngtcp2 libngtcp2_crypto_gnutls avahi-client
  libcares libzstd libxxhash)
set(parts base formats crypto trust limits store quic dht discovery blobs peers gossip transfers
  documents relay server_config server_auth server_node)
list(TRANSFORM parts REPLACE "(.+)" "$<TARGET_FILE:firn_\\1>")
if(archives)
  list(APPEND parts ${archives})
  list(REMOVE_ITEM modules ngtcp2)
  list(REMOVE_ITEM requires libngtcp2 libngtcp2_crypto_gnutls)
endif()

# ---- static ------------------------------------------------------------------

set(whole ${PROJECT_BINARY_DIR}/firn_whole.o)
add_custom_command(OUTPUT ${whole}
  COMMAND ${CMAKE_C_COMPILER} -r -nostdlib -o ${whole}
    -Wl,--whole-archive $<TARGET_FILE:firn_lib> -Wl,--no-whole-archive
    -Wl,--start-group ${parts} -Wl,--end-group
  COMMAND ${CMAKE_OBJCOPY} --wildcard --keep-global-symbol=firn_* ${whole}
  DEPENDS firn_lib firn_server_node VERBATIM)
add_library(firn_static STATIC ${whole})
set_source_files_properties(${whole} PROPERTIES EXTERNAL_OBJECT TRUE GENERATED TRUE)
set_target_properties(firn_static PROPERTIES OUTPUT_NAME firn EXPORT_NAME static
  LINKER_LANGUAGE C)
target_include_directories(firn_static INTERFACE ${header_dirs})
foreach(module ${modules})
  target_link_libraries(firn_static INTERFACE
    "$<BUILD_INTERFACE:${${module}_LINK_LIBRARIES}>")
  foreach(name ${${module}_LIBRARIES})
    target_link_libraries(firn_static INTERFACE "$<INSTALL_INTERFACE:-l${name}>")
  endforeach()
endforeach()
target_link_libraries(firn_static INTERFACE -pthread -lm)

# ---- shared ------------------------------------------------------------------

if(NOT FIRN_STATIC_NGTCP2)
  add_library(firn_shared SHARED $<TARGET_OBJECTS:firn_lib>)
  target_link_libraries(firn_shared PRIVATE firn_server_node)
  target_link_options(firn_shared PRIVATE
    -Wl,--version-script=${PROJECT_SOURCE_DIR}/lib/firn.map -Wl,--as-needed)
  set_target_properties(firn_shared PROPERTIES OUTPUT_NAME firn EXPORT_NAME firn
    VERSION ${PROJECT_VERSION} SOVERSION ${PROJECT_VERSION_MAJOR}
    LINK_DEPENDS ${PROJECT_SOURCE_DIR}/lib/firn.map)
  target_include_directories(firn_shared INTERFACE ${header_dirs})
endif()

if(TARGET firn_shared AND (PROJECT_IS_TOP_LEVEL OR BUILD_SHARED_LIBS))
  add_library(firn::firn ALIAS firn_shared)
else()
  add_library(firn::firn ALIAS firn_static)
  if(TARGET firn_shared)
    set_target_properties(firn_shared PROPERTIES EXCLUDE_FROM_ALL TRUE)
  endif()
endif()

# ---- installed, in the component `dev` -----------------------------------------

if(FIRN_INSTALL)
  include(CMakePackageConfigHelpers)
  set(package_dir ${CMAKE_INSTALL_LIBDIR}/cmake/firn)
  set(targets firn_static)
  set(private .private)
  if(TARGET firn_shared)
    list(APPEND targets firn_shared)
  else()
    set(private)
  endif()
  # The prefix may be another one at the installation.
  file(RELATIVE_PATH to_prefix /${CMAKE_INSTALL_LIBDIR}/pkgconfig /)
  string(REGEX REPLACE "/$" "" to_prefix ${to_prefix})
  list(JOIN requires " " requires)
  list(TRANSFORM ipsec_mb_LIBRARIES PREPEND -l OUTPUT_VARIABLE ipsec_mb)
  configure_file(${PROJECT_SOURCE_DIR}/lib/firn.pc.in firn.pc @ONLY)
  configure_file(${PROJECT_SOURCE_DIR}/lib/firn-config.cmake firn-config.cmake COPYONLY)
  # A release only adds to firn.h, so find_package(firn 0.1) accepts a later one.
  write_basic_package_version_file(firn-config-version.cmake
    COMPATIBILITY SameMajorVersion)

  install(TARGETS ${targets} EXPORT firn
    LIBRARY DESTINATION ${CMAKE_INSTALL_LIBDIR} COMPONENT dev
    ARCHIVE DESTINATION ${CMAKE_INSTALL_LIBDIR} COMPONENT dev)
  install(FILES lib/firn.h DESTINATION ${CMAKE_INSTALL_INCLUDEDIR} COMPONENT dev)
  install(FILES ${PROJECT_BINARY_DIR}/firn.pc
    DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig COMPONENT dev)
  install(EXPORT firn NAMESPACE firn:: FILE firn-targets.cmake
    DESTINATION ${package_dir} COMPONENT dev)
  install(FILES ${PROJECT_BINARY_DIR}/firn-config.cmake
    ${PROJECT_BINARY_DIR}/firn-config-version.cmake
    DESTINATION ${package_dir} COMPONENT dev)
endif()
