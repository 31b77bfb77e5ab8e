# Tests of the real daemon: tests/node/<name>.test.mjs becomes the CTest test
# "node/<name>". They find the programs in $FIRND and $FIRN, and their packages
# in tests/node/node_modules, which the first of them brings there.
find_program(NODE_PROGRAM NAMES node nodejs)
find_program(NPM_PROGRAM npm)
if(NOT NODE_PROGRAM OR NOT NPM_PROGRAM OR NOT TARGET firnd)
  message(STATUS "tests of the daemon left out: they need Node.js, npm, firnd")
  return()
endif()

# A subject is a folder of tests/node. Each of these two lists names a test of every subject:
# the one for scripts/test --quick, and those that .ci/run runs under ASan.
set(quick auth/audit blobs/folders browser/proxy cli/status cluster/kv_leaders configs/publish
  docs/values files/api http/socket images/formats import/origin_resume network/identity
  programs/process services/registry status/daily_jobs uploads/protocol)
set(sanitized_in_ci auth/audit blobs/hostile blobs/interop blobs/removal blobs/swarm browser/uploads
  auth/cluster_logins cli/failover cli/many_files cluster/kv_leaders cluster/retire
  configs/faults configs/health configs/publish
  configs/stages docs/contract docs/hostile docs/map files/api files/copies http/contract http/malformed http/streams
  images/contract
  images/drain images/holds images/host_reports images/nbd images/neighbours
  images/releases images/rollout import/imports
  network/iroh_relay network/relay_hostile network/threads programs/process programs/restore
  services/calls status/logs
  uploads/protocol)
# scripts/test runs these and the quick ones by default, and the others with --rest.
set(default ${quick} blobs/interop browser/tour)
# These are known to use only loopback, so they also run where the system allows no namespaces.
set(loopback_only ${quick})
# Tests in which requests, callbacks or buffers pass between threads.
set(threaded "^(configs|http|import|services|uploads)/|^blobs/(api|collections|durability|folders|packs|\
pull_through|sparse|storage)$|^docs/api$|^images/(disks|mount|nbd|overlays|read_errors)$|\
^cli/(collections|folders|large_file|many_files)$|\
^blobs/(hostile|interop|page_cache|swarm)$|^network/(iroh_relay|limits|networks|threads|transfers)$|\
^status/(events|logs|stalled_disk)$|^auth/(audit|login)$|^cluster/(kv|nodes)$")
# These match too, but take long under TSan, and only repeat the handovers of their neighbours.
set(repeating_threads "^configs/(faults|health|stages)$|^http/(conventions|fleet|generated_client|real_clients)$")
# Under TSan, every test uses transport threads. Under ASan, these do; CI also runs them without.
set(asan_with_threads blobs/interop images/nbd)
# Nodes have the threads of a host with eight cores, but in these tests those of one with two.
set(small_hosts blobs/folders cli/many_files docs/values images/sparse)
# Tests whose results depend on the file system. The others keep their files in memory.
set(on_disk "^blobs/(api|damage|packs|sparse|storage)$|^cli/(files|folders|get_again|large_file|many_files)$|\
^cluster/kv_(faults|snapshots)$|^configs/follow$|^images/(disks|mount|overlays|sparse)$|^uploads/protocol$|\
^programs/(backup|confinement|full_disk|library|packaging|restore)$|^released(_.*cluster)?$|^status/logs$")

# A test counts as two quarters of a processor (CMakeLists.txt), unless it is in one of
# these lists. No test needs the machine for itself, as none asserts speed.
set(computing auth/non_member
  blobs/base blobs/collections blobs/sizes browser/conflicts browser/dist browser/keyboard
  cli/basics cli/collections docs/api docs/crash images/vm programs/library
  released_cluster released_early_cluster status/daemon)
set(waiting auth/login auth/tokens blobs/hostile blobs/pull_through blobs/sources blobs/swarm
  cli/errors cli/images cluster/cluster cluster/kv_locks cluster/nodes cluster/settings
  docs/gossip docs/partners http/listeners http/malformed http/tls images/images
  network/bottleneck network/dht network/homes network/networks network/quiet
  network/interfaces network/segmentation
  network/avahi network/discovery network/lan network/limits network/mesh network/mtu
  network/nat network/p2p network/peers network/relay_hostile network/transfers
  network/transfers_queue network/wan programs/examples status/diag status/prometheus status/warnings
  cli/one_address cluster/clones cluster/replacement cluster/restore images/safeguards
  cluster/ephemeral cluster/retire status/members programs/weeks images/releases
  configs/stages images/host_reports status/stalled_disk cli/watch http/streams network/flows
  http/fleet)
# These begin first, or they would run alone at the end.
set(longest blobs/crash browser/conflicts browser/tour images/vm network/mesh network/relay released_cluster
  released_early_cluster released_rollouts)

# ---- fixtures ------------------------------------------------------------------

add_test(NAME node/packages
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/node/packages ${NPM_PROGRAM})
set_tests_properties(node/packages PROPERTIES
  FIXTURES_SETUP node_packages LABELS daemon TIMEOUT 300 COST 100)

# The guest and the released programs do not depend on the preset.
cmake_path(GET PROJECT_BINARY_DIR PARENT_PATH builds)
if(NOT builds STREQUAL ${PROJECT_SOURCE_DIR}/build)
  set(builds ${PROJECT_BINARY_DIR})
endif()

# The virtual machine of the tests that read $GUEST, which are shorter without it.
find_program(QEMU_PROGRAM qemu-system-x86_64)
find_program(APT_PROGRAM apt-get)
if(QEMU_PROGRAM AND APT_PROGRAM)
  add_test(NAME node/guest COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/images/guest ${builds}/guest)
  set_tests_properties(node/guest PROPERTIES
    FIXTURES_SETUP guest SKIP_RETURN_CODE 77 LABELS "daemon;rest" TIMEOUT 300 COST 100)
endif()

# The programs of the latest release, for the tests that call releasedPrograms().
file(GLOB releases RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}/released CONFIGURE_DEPENDS
  ${CMAKE_CURRENT_SOURCE_DIR}/released/*.*.*)
list(SORT releases COMPARE NATURAL)
list(GET releases -1 latest_release)
add_test(NAME node/build-${latest_release}
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/released/build ${latest_release} ${builds}/released)
set_tests_properties(node/build-${latest_release} PROPERTIES
  FIXTURES_SETUP latest_release LABELS "daemon;rest" PROCESSORS 2 TIMEOUT 900 COST 100)

# ---- the environment -----------------------------------------------------------

set(environment GUEST=${builds}/guest RELEASED=${builds}/released)
set(programs)
foreach(pair FIRND=firnd FIRN=firn EVIL=evil_provider AHEAD_CLOCK=ahead_clock
    SLOW_DISK=slow_disk REFUSE=refuse CHECK_DOCS=check_docs EVIL_DOC=evil_doc_peer
    EVIL_NODE=evil_node RAW_PEER=raw_peer PREEMPT=preempt EMBEDDED=embedded_node
    LOG_EVICTIONS=log_evictions WAN_LINK=wan_link DISCOVER=discover CHATTER=chatter
    FAIL_FLUSH=fail_flush FAIL_STEP=fail_step)
  string(REGEX MATCH "(.*)=(.*)" pair ${pair})
  list(APPEND environment ${CMAKE_MATCH_1}=$<TARGET_FILE:${CMAKE_MATCH_2}>)
  list(APPEND programs ${CMAKE_MATCH_2})
endforeach()
# To install libfirn from. With a sanitizer, programs would have to be built with it too.
if(NOT FIRN_SANITIZE)
  list(APPEND environment FIRN_BUILD=${PROJECT_BINARY_DIR})
endif()

# The address sanitizer of clang 14 reports, and then hangs, when it takes down
# its own signal stack at the end of a thread; no frame of ours is in it. What
# was freed it keeps for a while: 256 MiB, which tests of memory would count.
# Some tests preload a library, which then precedes the sanitizer's.
set(asan use_sigaltstack=0:quarantine_size_mb=16:verify_asan_link_order=0)
set(tsan suppressions=${CMAKE_CURRENT_SOURCE_DIR}/unit/lib/tsan.txt)

# A test process is too short-lived to profit from optimised WebAssembly or parallel collection.
set(v8_options --liftoff-only --single-threaded-gc --min-semi-space-size=16)

# ---- the tests -----------------------------------------------------------------

file(GLOB names RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}/node CONFIGURE_DEPENDS
  ${CMAKE_CURRENT_SOURCE_DIR}/node/*.test.mjs ${CMAKE_CURRENT_SOURCE_DIR}/node/*/*.test.mjs)
list(TRANSFORM names REPLACE "[.]test[.]mjs$" "")
foreach(name ${names})
  set(file ${CMAKE_CURRENT_SOURCE_DIR}/node/${name}.test.mjs)
  if(name MATCHES "^(.*)/")
    set(subject "(^|;)${CMAKE_MATCH_1}/")
    if(NOT quick MATCHES "${subject}" OR NOT sanitized_in_ci MATCHES "${subject}")
      message(FATAL_ERROR "add a test of the folder of ${name} to quick and to sanitized_in_ci")
    endif()
  endif()

  file(READ ${file} text)
  set(labels daemon)
  if(name IN_LIST quick)
    list(APPEND labels quick)
  endif()
  if(NOT name IN_LIST default)
    list(APPEND labels rest)
  endif()
  if(name IN_LIST sanitized_in_ci)
    list(APPEND labels ci)
    # Under ASan, files are in memory, and some limits on memory are not checked.
    if(NOT name IN_LIST asan_with_threads AND NOT name MATCHES ${on_disk}
        AND NOT text MATCHES isSanitized)
      list(APPEND labels asan_suffices)
    endif()
  endif()
  if(name MATCHES ${threaded} AND NOT name MATCHES ${repeating_threads})
    list(APPEND labels tsan)
  endif()

  set(quarters 2)
  set(cost 20)
  if(name IN_LIST computing)
    set(quarters 4)
    set(cost 30)
  elseif(name IN_LIST waiting)
    set(quarters 1)
    set(cost 40)
  endif()
  # TSan multiplies the CPU time, and on an overloaded machine the clients' own limits expire.
  if(FIRN_SANITIZE STREQUAL thread AND quarters LESS 4)
    math(EXPR quarters "2 * ${quarters}")
  endif()
  if(name IN_LIST longest)
    set(cost 60)
  endif()

  set(fixtures node_packages)
  if(text MATCHES "releasedPrograms[(]")
    list(APPEND fixtures latest_release)
  endif()
  if(name MATCHES "^(images/vm|programs/examples|services/vm_job)$")
    list(APPEND fixtures guest)
  endif()
  set(needs ${programs})
  if(name STREQUAL programs/library AND NOT FIRN_SANITIZE)
    list(APPEND needs firn_shared firn_static)
  endif()

  # Only the test that builds the page anew needs packages from outside.
  set(isolated ${CMAKE_CURRENT_SOURCE_DIR}/node/isolated)
  if(name STREQUAL browser/dist)
    set(isolated)
  elseif(name IN_LIST loopback_only)
    list(APPEND isolated --loopback)
  endif()
  set(place IN_MEMORY)
  if(name MATCHES ${on_disk})
    set(place)
  endif()
  # scripts/test prints the reports of the sanitizers.
  string(REPLACE / - log ${name})
  set(log log_path=${PROJECT_BINARY_DIR}/reports/${log})
  set(options ASAN_OPTIONS=${asan}:${log} UBSAN_OPTIONS=print_stacktrace=1:${log}
    TSAN_OPTIONS=${tsan}:${log})
  if(FIRN_SANITIZE STREQUAL thread OR (FIRN_SANITIZE AND name IN_LIST asan_with_threads))
    list(APPEND options TRANSPORT_THREADS=4)
  endif()
  if(name IN_LIST small_hosts)
    list(APPEND options CORES=2)
  else()
    list(APPEND options CORES=8)
  endif()

  # With this variable, each start of Node.js parses all certificates.
  if(isolated)
    list(APPEND options NODE_EXTRA_CA_CERTS=)
  endif()

  # tests/skips reads TAP, which later versions of Node.js do not print by default. The option
  # --test would run the file in a second process.
  firn_add_test(node/${name}
    COMMAND ${isolated} ${NODE_PROGRAM} ${v8_options} --test-reporter=tap ${file}
    NEEDS ${needs} LABELS ${labels} ${place}
    PROPERTIES WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}/node
      ENVIRONMENT "${environment};${options}" FIXTURES_REQUIRED "${fixtures}"
      PROCESSORS ${quarters} COST ${cost} TIMEOUT 600)
endforeach()

# It reads the record of the client's runs in all other tests.
list(REMOVE_ITEM names cli/coverage)
list(TRANSFORM names PREPEND node/)
set_tests_properties(node/cli/coverage PROPERTIES DEPENDS "${names}")
