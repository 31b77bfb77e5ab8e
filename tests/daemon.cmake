# Tests of the real daemon: tests/node/<name>.test.mjs becomes the CTest test
# "node/<name>". They find the programs in $FIRND and $FIRN, and their packages
# in tests/node/node_modules, which the first of them brings there.
find_program(NODE_PROGRAM NAMES node nodejs)
find_program(NPM_PROGRAM npm)
if(NOT NODE_PROGRAM OR NOT NPM_PROGRAM OR NOT TARGET firnd)
  message(STATUS "tests of the daemon left out: they need Node.js, npm, firnd")
  return()
endif()

add_test(NAME node/packages
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/node/packages ${NPM_PROGRAM})
set_tests_properties(node/packages PROPERTIES
  FIXTURES_SETUP node_packages LABELS daemon TIMEOUT 300)

# The address sanitizer of clang 14 reports, and then hangs, when it takes down
# its own signal stack at the end of a thread; no frame of ours is in it. What
# was freed it keeps for a while: 256 MiB, which tests of memory would count.
set(programs FIRND=$<TARGET_FILE:firnd> ASAN_OPTIONS=use_sigaltstack=0:quarantine_size_mb=16)
if(TARGET firn)
  list(APPEND programs FIRN=$<TARGET_FILE:firn>)
endif()
# To install libfirn from. With a sanitizer, programs would have to be built with it too.
if(NOT FIRN_SANITIZE)
  list(APPEND programs FIRN_BUILD=${PROJECT_BINARY_DIR})
endif()
if(TARGET evil_provider)
  list(APPEND programs EVIL=$<TARGET_FILE:evil_provider>)
endif()
if(TARGET ahead_clock)
  list(APPEND programs AHEAD_CLOCK=$<TARGET_FILE:ahead_clock>
                       SLOW_DISK=$<TARGET_FILE:slow_disk>)
endif()
if(TARGET refuse)
  list(APPEND programs REFUSE=$<TARGET_FILE:refuse>)
endif()
if(TARGET check_docs)
  list(APPEND programs CHECK_DOCS=$<TARGET_FILE:check_docs>)
endif()
if(TARGET evil_doc_peer)
  list(APPEND programs EVIL_DOC=$<TARGET_FILE:evil_doc_peer>)
endif()
if(TARGET evil_node)
  list(APPEND programs EVIL_NODE=$<TARGET_FILE:evil_node>)
endif()
if(TARGET discover)
  list(APPEND programs WAN_LINK=$<TARGET_FILE:wan_link>
                       DISCOVER=$<TARGET_FILE:discover>)
endif()
if(TARGET chatter)
  list(APPEND programs CHATTER=$<TARGET_FILE:chatter>)
endif()

# The virtual machine of node/images/vm and node/programs/examples, which are shorter without it.
find_program(QEMU_PROGRAM qemu-system-x86_64)
find_program(APT_PROGRAM apt-get)
if(QEMU_PROGRAM AND APT_PROGRAM)
  add_test(NAME node/guest
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/images/guest ${PROJECT_BINARY_DIR}/guest)
  set_tests_properties(node/guest PROPERTIES
    FIXTURES_SETUP guest SKIP_RETURN_CODE 77 LABELS daemon TIMEOUT 300)
endif()
list(APPEND programs GUEST=${PROJECT_BINARY_DIR}/guest)

file(GLOB releases RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}/released CONFIGURE_DEPENDS
  ${CMAKE_CURRENT_SOURCE_DIR}/released/*.*.*)
foreach(version ${releases})
  add_test(NAME node/build-${version}
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/released/build ${version} ${PROJECT_BINARY_DIR}/released)
  set_tests_properties(node/build-${version} PROPERTIES
    FIXTURES_SETUP released LABELS daemon PROCESSORS 8 TIMEOUT 900)
endforeach()
list(APPEND programs RELEASED=${PROJECT_BINARY_DIR}/released)

# A test counts as two quarters of a processor (CMakeLists.txt), unless it is in one of
# these lists. No test needs the machine for itself, as none asserts speed.
set(computing blobs/base blobs/collections blobs/sizes browser/dist browser/keyboard
  cli/basics cli/collections docs/api docs/crash images/vm programs/library
  status/daemon)
set(waiting auth/login auth/tokens blobs/hostile blobs/pull_through blobs/sources
  cli/errors cli/images cluster/cluster cluster/kv_locks cluster/nodes cluster/settings
  docs/gossip docs/partners http/listeners http/malformed http/tls images/images
  network/bottleneck network/dht
  network/avahi network/discovery network/lan network/limits network/mesh network/mtu
  network/nat network/p2p network/peers network/relay_hostile network/transfers
  network/transfers_queue network/wan programs/examples status/diag status/prometheus
  cluster/ephemeral status/members)
# These begin first, or they would run alone at the end.
set(longest blobs/crash images/vm network/mesh network/relay)

file(GLOB files CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/node/*.test.mjs
  ${CMAKE_CURRENT_SOURCE_DIR}/node/*/*.test.mjs)
foreach(file ${files})
  file(RELATIVE_PATH name ${CMAKE_CURRENT_SOURCE_DIR}/node ${file})
  string(REPLACE .test.mjs "" name ${name})
  # Only the test that builds the page anew needs packages from outside.
  set(isolated ${CMAKE_CURRENT_SOURCE_DIR}/node/isolated)
  if(name STREQUAL browser/dist)
    set(isolated)
  endif()
  # tests/skips reads TAP, which later versions of Node.js do not print by default.
  add_test(NAME node/${name}
    COMMAND ${isolated} ${NODE_PROGRAM} --test --test-reporter=tap ${file}
    WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}/node)
  set(quarters 2)
  set(cost 20)
  if(name IN_LIST computing)
    set(quarters 4)
    set(cost 30)
  elseif(name IN_LIST waiting)
    set(quarters 1)
    set(cost 40)
  endif()
  if(name IN_LIST longest)
    set(cost 60)
  endif()
  set(fixtures node_packages)
  file(STRINGS ${file} uses_released REGEX "releasedPrograms\\(")
  if(uses_released)
    list(APPEND fixtures released)
  endif()
  set_tests_properties(node/${name} PROPERTIES
    ENVIRONMENT "${programs}" FIXTURES_REQUIRED "${fixtures}"
    LABELS daemon PROCESSORS ${quarters} COST ${cost} TIMEOUT 600)
endforeach()
set_tests_properties(node/images/vm node/programs/examples node/services/client PROPERTIES
  FIXTURES_REQUIRED "node_packages;guest")
