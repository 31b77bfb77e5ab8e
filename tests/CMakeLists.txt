# PROCESSORS counts quarters, since many tests mostly wait: run them with
# ctest -j <four times the number of processors>, as scripts/test does.
#
# One executable per file: tests/unit/<folder>/test_<file>.c becomes the CTest
# test "unit/<folder>/<file>", linked with firn_<folder>; likewise tests/sim and
# tests/fault. Each kind is also a label: ctest -L fault.
file(GLOB test_lib CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/lib/*.c)
add_library(firn_test_lib STATIC ${test_lib})
target_include_directories(firn_test_lib PUBLIC ${CMAKE_CURRENT_SOURCE_DIR}/lib)
target_link_libraries(firn_test_lib PUBLIC firn_base PkgConfig::jansson m)
target_compile_definitions(firn_test_lib PUBLIC
  FIRN_VECTORS="${PROJECT_SOURCE_DIR}/tests/vectors"
  FIRN_SOURCE="${PROJECT_SOURCE_DIR}")

# Folders whose tests run threads, and so also under ThreadSanitizer (-L tsan).
set(threaded base store discovery documents server_api lib)
# Tests of these folders that have one thread and much to compute.
set(unthreaded unit/documents/recon unit/documents/recon_model)
# Tests of other folders that run threads.
set(also_threaded unit/crypto/verifier)

set(long_computing sim/peers/many sim/transfers/swarm_many sim/gossip/swarm
  sim/gossip/idle
  unit/transfers/swarm unit/transfers/sequence unit/store/crash)

# Folders whose tests mostly wait for timers and for the loopback network.
set(networked documents lib peers quic relay transfers)

# What tests/lib/fault.c can make fail, in our code alone: calls from inside
# shared libraries are not seen by the linker.
set(fault_wraps malloc calloc realloc reallocarray strdup strndup
  posix_memalign aligned_alloc)
list(TRANSFORM fault_wraps PREPEND "-Wl,--wrap=")

add_library(firn_server ALIAS firn_server_node) # for unit/server

# What ThreadSanitizer needs, and no more: ninja tests_threaded
add_custom_target(tests_threaded)

function(firn_test kind folder file)
  get_filename_component(stem ${file} NAME_WE)
  string(REGEX REPLACE "^test_" "" stem ${stem})
  set(target test_${kind}_${folder}_${stem})
  set(name ${kind}/${folder}/${stem})
  add_executable(${target} ${file})
  target_link_libraries(${target} PRIVATE firn_test_lib firn_${folder})
  if(folder STREQUAL "server_api")
    target_link_libraries(${target} PRIVATE firn_daemon)
  endif()
  if(kind STREQUAL "sim" AND folder STREQUAL "peers")
    # Hundreds of nodes that check the same signatures: sim/peers/world.inc.h.
    target_link_options(${target} PRIVATE -Wl,--wrap=key_verify)
  endif()
  if(kind STREQUAL "sim" AND folder STREQUAL "gossip")
    # And the same ids: sim/gossip/swarm.inc.h.
    target_link_options(${target} PRIVATE -Wl,--wrap=node_id_from_bytes)
  endif()
  if(stem STREQUAL "retired_id")
    target_link_options(${target} PRIVATE -Wl,--wrap=ngtcp2_crypto_encrypt_cb)
  endif()
  if(name STREQUAL "unit/relay/relay")
    target_link_options(${target} PRIVATE -Wl,--wrap=stream_send_copy)
  endif()
  if(kind STREQUAL "fault")
    target_link_options(${target} PRIVATE ${fault_wraps})
  endif()
  set(labels ${kind})
  # That calls fail changes nothing about who runs beside whom.
  if((folder IN_LIST threaded OR name IN_LIST also_threaded)
      AND NOT name IN_LIST unthreaded AND NOT kind STREQUAL "fault")
    list(APPEND labels tsan)
    add_dependencies(tests_threaded ${target})
  endif()
  # Real nodes run where they reach no other machine.
  set(isolated)
  set(options)
  if(folder STREQUAL "lib")
    set(isolated ${CMAKE_CURRENT_SOURCE_DIR}/node/isolated)
    set(options TSAN_OPTIONS=suppressions=${CMAKE_CURRENT_SOURCE_DIR}/unit/lib/tsan.txt)
  endif()
  add_test(NAME ${name} COMMAND ${isolated} $<TARGET_FILE:${target}>)
  set(quarters 4)
  if(folder IN_LIST networked AND NOT kind STREQUAL "sim"
      AND NOT name IN_LIST long_computing)
    set(quarters 2)
  endif()
  # As for the daemon (daemon.cmake): a thread that is cancelled, as the log's may
  # be, ends with a false report of the address sanitizer otherwise.
  set_tests_properties(${name} PROPERTIES
    TIMEOUT 300 LABELS "${labels}" PROCESSORS ${quarters}
    ENVIRONMENT "ASAN_OPTIONS=use_sigaltstack=0;${options}")
  # Long ones first, or one processor has nothing to do at the end.
  if(name IN_LIST long_computing OR kind STREQUAL "fault")
    set_tests_properties(${name} PROPERTIES COST 50)
  endif()
endfunction()

foreach(kind unit sim fault)
  file(GLOB files CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${kind}/*/test_*.c)
  foreach(file ${files})
    get_filename_component(folder ${file} DIRECTORY)
    get_filename_component(folder ${folder} NAME)
    firn_test(${kind} ${folder} ${file})
  endforeach()
endforeach()

# The second implementation of the node protocol still makes its vectors.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME vectors/node COMMAND Python3::Interpreter -B
  ${CMAKE_CURRENT_SOURCE_DIR}/vectors/node/node_wire.py --check)
set_tests_properties(vectors/node PROPERTIES TIMEOUT 60)

include(${PROJECT_SOURCE_DIR}/cmake/fuzz.cmake)
include(${PROJECT_SOURCE_DIR}/cmake/lint.cmake OPTIONAL)
add_subdirectory(tools)
include(${CMAKE_CURRENT_SOURCE_DIR}/bench/bench.cmake)
include(${CMAKE_CURRENT_SOURCE_DIR}/daemon.cmake OPTIONAL)
