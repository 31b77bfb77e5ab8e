# PROCESSORS counts quarters, since many tests mostly wait: run them with
# ctest -j <four times the number of processors>, as scripts/test does.
#
# One executable per file: tests/unit/<folder>/test_<file>.c becomes the CTest
# test "unit/<folder>/<file>", linked with firn_<folder>; likewise tests/sim and
# tests/fault. Each kind is also a label: ctest -L fault. The other labels:
#
#   quick   scripts/test --quick
#   rest    scripts/test runs it only with --rest or --all
#   tsan    runs threads, and so also under ThreadSanitizer
#   ci      .ci/run runs it under ASan
#   asan_suffices   it checks nothing more without ASan, so .ci/run does not repeat it

# firn_add_test(NAME COMMAND WORD... [NEEDS TARGET...] [LABELS LABEL...] [IN_MEMORY]
#               [PROPERTIES NAME VALUE...])
# NEEDS is what scripts/test builds if the test is selected. IN_MEMORY keeps the test's files
# off the disk; every test runs so under a sanitizer, which checks no file system.
file(WRITE ${PROJECT_BINARY_DIR}/test-targets "")
function(firn_add_test name)
  cmake_parse_arguments(PARSE_ARGV 1 ARG IN_MEMORY "" "COMMAND;NEEDS;LABELS;PROPERTIES")
  if(ARG_IN_MEMORY OR FIRN_SANITIZE)
    list(PREPEND ARG_COMMAND ${PROJECT_SOURCE_DIR}/tests/in-memory)
  endif()
  add_test(NAME ${name} COMMAND ${PROJECT_SOURCE_DIR}/tests/timed ${PROJECT_BINARY_DIR}/cpu-times
    ${name} ${ARG_COMMAND})
  set_tests_properties(${name} PROPERTIES LABELS "${ARG_LABELS}" TIMEOUT 300
    SKIP_RETURN_CODE 77 ${ARG_PROPERTIES})
  list(JOIN ARG_NEEDS " " targets)
  file(APPEND ${PROJECT_BINARY_DIR}/test-targets "${name} ${targets}\n")
endfunction()

# Hundreds of test programs link the same libraries. firnd and firn keep the default linker.
include(CheckLinkerFlag)
check_linker_flag(C -fuse-ld=mold has_mold)
if(has_mold AND NOT CMAKE_CROSSCOMPILING)
  add_link_options(-fuse-ld=mold -Wl,--no-threads)
endif()

file(GLOB test_lib CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/lib/*.c)
add_library(firn_test_lib STATIC ${test_lib})
target_include_directories(firn_test_lib PUBLIC ${CMAKE_CURRENT_SOURCE_DIR}/lib)
target_include_directories(firn_test_lib SYSTEM PRIVATE ${ngtcp2_INCLUDE_DIRS})
target_link_libraries(firn_test_lib PUBLIC firn_base PkgConfig::jansson m)
target_compile_definitions(firn_test_lib PUBLIC
  FIRN_VECTORS="${PROJECT_SOURCE_DIR}/tests/vectors"
  FIRN_SOURCE="${PROJECT_SOURCE_DIR}")

# Folders whose tests run threads, and so also under ThreadSanitizer (-L tsan).
set(threaded base formats store discovery documents server_api lib)
# Tests of these folders that have one thread and much to compute.
set(unthreaded unit/documents/recon unit/documents/recon_model)
# Tests of other folders that run threads.
set(also_threaded unit/quic/threads)

set(long_computing sim/peers/many sim/transfers/swarm_many sim/gossip/swarm
  sim/gossip/idle
  unit/transfers/swarm unit/transfers/sequence unit/store/crash)

# They take long under a sanitizer, and use the same code paths as other tests.
set(not_in_ci "^(sim/.*many|unit/transfers/(swarm|sequence|smalls|transfer_many))$")

# They use multicast, Avahi or a resolver, and so could contact other machines.
set(discovering "/discovery/(avahi|dht|discovery|dns|lan|lookups|resolver|static)$")

# Folders whose tests mostly wait: for timers, the loopback network or the disk.
set(waiting_folders discovery documents gossip lib peers quic relay server_api store transfers)

# What tests/lib/fault.c can make fail, in our code alone: calls from inside
# shared libraries are not seen by the linker.
set(fault_wraps malloc calloc realloc reallocarray strdup strndup
  posix_memalign aligned_alloc ngtcp2_mem_default)
list(TRANSFORM fault_wraps PREPEND "-Wl,--wrap=")

add_library(firn_server ALIAS firn_server_node) # for unit/server
add_library(firn_release INTERFACE) # for sim/release
target_link_libraries(firn_release INTERFACE firn_fleet_configurations firn_cli)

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
  if(name STREQUAL "unit/server_api/tag_listing")
    target_link_options(${target} PRIVATE -Wl,--wrap=store_tag_list)
  endif()
  if(name STREQUAL "unit/quic/overload")
    target_link_options(${target} PRIVATE -Wl,--wrap=clock_mono_ms -Wl,--wrap=clock_wall_ms
      -Wl,--wrap=udp_held_ms)
  endif()
  if(name STREQUAL "unit/discovery/stun")
    target_link_options(${target} PRIVATE -Wl,--wrap=timer_start -Wl,--wrap=loop_now_ms)
  endif()
  if(name STREQUAL "unit/relay/punch")
    target_link_options(${target} PRIVATE -Wl,--wrap=quic_ping -Wl,--wrap=quic_call_me)
  endif()
  if(name STREQUAL "sim/quic/loss")
    target_link_options(${target} PRIVATE -Wl,--wrap=clock_mono_ns)
  endif()
  if(name STREQUAL "unit/relay/iroh")
    target_link_options(${target} PRIVATE -Wl,--wrap=timerfd_settime)
  endif()
  if(name STREQUAL "unit/relay/relay")
    target_link_options(${target} PRIVATE -Wl,--wrap=stream_send_copy)
  endif()
  if(name MATCHES "^unit/transfers/(evil|transfer_many)$")
    target_link_options(${target} PRIVATE -Wl,--wrap=fetch_new)
  endif()
  if(kind STREQUAL "fault")
    target_link_options(${target} PRIVATE ${fault_wraps})
  endif()
  # The code of most tests runs once, so -O2 takes longer than it saves.
  if(NOT kind STREQUAL "sim" AND NOT CMAKE_BUILD_TYPE STREQUAL "Debug")
    target_compile_options(${target} PRIVATE -O1)
  endif()
  set(labels ${kind})
  if(kind STREQUAL "unit")
    list(APPEND labels quick)
  endif()
  if(NOT kind STREQUAL "unit" OR name IN_LIST long_computing)
    list(APPEND labels rest)
  endif()
  if(NOT name MATCHES ${not_in_ci})
    list(APPEND labels ci)
  endif()
  # That calls fail changes nothing about who runs beside whom.
  if((folder IN_LIST threaded OR name IN_LIST also_threaded)
      AND NOT name IN_LIST unthreaded AND NOT kind STREQUAL "fault")
    list(APPEND labels tsan)
  endif()
  # Real nodes run where they reach no other machine.
  set(isolated)
  set(options)
  if(folder STREQUAL "lib")
    set(isolated ${CMAKE_CURRENT_SOURCE_DIR}/node/isolated --loopback)
    set(options TSAN_OPTIONS=suppressions=${CMAKE_CURRENT_SOURCE_DIR}/unit/lib/tsan.txt)
  elseif(name MATCHES ${discovering})
    set(isolated ${CMAKE_CURRENT_SOURCE_DIR}/node/isolated)
  endif()
  # Only these tests depend on what the file system does.
  set(place IN_MEMORY)
  if(name MATCHES "^unit/(base|formats|store|cli|lib)/|^fault/store/(disk|power)$")
    set(place)
  endif()
  # The other tests take the same course in each build, unless the optimiser vectorises their code.
  if(place AND NOT name MATCHES "^unit/crypto/" AND "ci" IN_LIST labels)
    list(APPEND labels asan_suffices)
  endif()
  set(quarters 4)
  if(folder IN_LIST waiting_folders AND NOT kind STREQUAL "sim"
      AND NOT name IN_LIST long_computing)
    set(quarters 2)
  endif()
  # As for the daemon (daemon.cmake): a thread that is cancelled, as the log's may
  # be, ends with a false report of the address sanitizer otherwise.
  set(asan use_sigaltstack=0:quarantine_size_mb=32)
  # Simulations allocate often. For the complete stack of an allocation, run the program directly.
  if(kind STREQUAL "sim")
    string(APPEND asan :malloc_context_size=4)
  endif()
  firn_add_test(${name}
    COMMAND ${isolated} ${CMAKE_CROSSCOMPILING_EMULATOR} $<TARGET_FILE:${target}>
    NEEDS ${target} LABELS ${labels} ${place}
    PROPERTIES PROCESSORS ${quarters}
      ENVIRONMENT "ASAN_OPTIONS=${asan};${options}")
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
set_tests_properties(vectors/node PROPERTIES LABELS rest TIMEOUT 60)

include(${PROJECT_SOURCE_DIR}/cmake/fuzz.cmake)
include(${PROJECT_SOURCE_DIR}/cmake/lint.cmake OPTIONAL)
add_subdirectory(tools)
include(${CMAKE_CURRENT_SOURCE_DIR}/bench/bench.cmake)
include(${CMAKE_CURRENT_SOURCE_DIR}/daemon.cmake OPTIONAL)
