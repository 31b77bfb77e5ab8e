# Firn: one static library per folder, two programs, libfirn, one test runner. A project
# that includes this one (FetchContent) gets libfirn alone.
cmake_minimum_required(VERSION 3.25)
project(firn VERSION 0.10.0 LANGUAGES C)

option(FIRN_PROGRAMS "build firnd and firn" ${PROJECT_IS_TOP_LEVEL})
option(FIRN_TESTS "build the tests" ${PROJECT_IS_TOP_LEVEL})
option(FIRN_INSTALL "install what was built" ${PROJECT_IS_TOP_LEVEL})
option(FIRN_WERROR "warnings are errors" ${PROJECT_IS_TOP_LEVEL})
option(FIRN_FAST "compile quickly, for tests only: few warnings, and no hardening" OFF)
option(FIRN_FUZZ "libFuzzer programs from tests/fuzz (clang)" OFF)
set(FIRN_SANITIZE "" CACHE STRING "sanitizers, e.g. address,undefined or thread")

include(cmake/flags.cmake)
if(FIRN_FAST)
  # The options for warnings and hardening cost time. -w would also silence the errors.
  set_property(DIRECTORY PROPERTY COMPILE_OPTIONS ${always_errors} -fno-strict-aliasing)
endif()
include(cmake/deps.cmake)
include(cmake/folder.cmake)

# Level by level, as in docs/internals/architecture.md: an arrow goes only downward.
firn_folder(p2p/base PkgConfig::uv PkgConfig::sodium Threads::Threads)
firn_folder(p2p/formats firn_base)
firn_folder(p2p/crypto firn_base PkgConfig::sodium PkgConfig::gnutls PkgConfig::xxhash)
set(zero_table ${PROJECT_SOURCE_DIR}/p2p/crypto/zero_table.bin)
set_source_files_properties(p2p/crypto/zero_table.c PROPERTIES
  COMPILE_DEFINITIONS ZERO_TABLE_PATH="${zero_table}" OBJECT_DEPENDS ${zero_table})
firn_folder(p2p/limits firn_crypto)
firn_folder(p2p/trust firn_crypto)
firn_folder(p2p/store firn_formats firn_crypto PkgConfig::sqlite)
firn_folder(p2p/quic firn_crypto PkgConfig::uv PkgConfig::ngtcp2 PkgConfig::gnutls
  IpsecMb::ipsec_mb)
firn_folder(p2p/dht firn_crypto)
firn_folder(p2p/discovery firn_dht PkgConfig::uv PkgConfig::avahi PkgConfig::cares)
firn_folder(p2p/blobs firn_formats firn_store firn_quic firn_limits PkgConfig::zstd
  PkgConfig::xxhash)
firn_folder(p2p/peers firn_store firn_quic firn_discovery)
firn_folder(p2p/gossip firn_quic)
firn_folder(p2p/transfers firn_blobs)
firn_folder(p2p/relay firn_quic firn_limits)
firn_folder(p2p/documents firn_transfers firn_gossip)

# The node, for firnd and libfirn.
firn_folder(server/config firn_peers firn_documents firn_relay firn_trust
  EXCEPT config_yaml.c)
firn_folder(server/auth firn_crypto)
firn_folder(server/node firn_server_config firn_server_auth)
include(cmake/library.cmake)

if(FIRN_PROGRAMS)
  firn_folder(p2p/raft firn_quic PkgConfig::raft PkgConfig::zstd)
  target_sources(firn_server_config PRIVATE server/config/config_yaml.c)
  target_link_libraries(firn_server_config PUBLIC PkgConfig::yaml)
  include(cmake/embed.cmake)
  firn_folder(p2p/images firn_documents firn_trust PkgConfig::jansson)
  firn_folder(p2p/unpack firn_images PkgConfig::zlib PkgConfig::lzma PkgConfig::zstd BZip2::BZip2
    PkgConfig::archive)
  firn_folder(p2p/delta firn_blobs)
  firn_folder(server/origin firn_formats firn_unpack firn_store firn_limits PkgConfig::curl PkgConfig::gnutls
    PkgConfig::jansson)
  firn_folder(server/nat firn_server_node firn_server_origin PkgConfig::curl PkgConfig::gnutls
    PkgConfig::ldns PkgConfig::miniupnpc ${wslay_library})
  firn_folder(server/files firn_server_node)
  firn_folder(server/logs firn_server_node)
  firn_folder(server/services firn_server_node)
  firn_folder(server/http firn_server_node PkgConfig::microhttpd PkgConfig::jansson)
  firn_embed(firn_server_http)
  firn_folder(server/forward firn_server_http firn_server_services)
  firn_folder(server/uploads firn_store PkgConfig::jansson)

  # The fleet, which is built on the core above.
  firn_folder(server/fleet/kv firn_server_node firn_raft firn_images)
  firn_folder(server/fleet/release firn_fleet_kv PkgConfig::jansson)
  firn_folder(server/fleet/hosts firn_fleet_release)
  firn_folder(server/fleet/configurations firn_fleet_hosts)
  firn_folder(server/fleet/rollout firn_fleet_configurations)
  firn_folder(server/fleet/files firn_fleet_hosts firn_server_files)
  firn_folder(server/fleet/holds firn_fleet_rollout firn_fleet_files)
  firn_folder(server/fleet/import firn_fleet_kv firn_server_origin PkgConfig::jansson)
  firn_folder(server/fleet/nbd firn_server_node firn_images)
  firn_folder(server/fleet/access firn_server_http firn_fleet_release)
  add_library(firn_fleet STATIC server/fleet/fleet.c server/fleet/image_modules.c
    server/fleet/replacement.c)
  target_link_libraries(firn_fleet PUBLIC firn_fleet_access firn_fleet_holds firn_fleet_import
    firn_fleet_nbd)

  # These serve both the core and the fleet.
  firn_folder(server/findings firn_fleet_access firn_fleet_holds firn_server_logs firn_fleet_nbd
    firn_server_services firn_server_files)
  firn_folder(server/api firn_server_findings firn_server_forward firn_server_uploads
    firn_fleet_import firn_delta PkgConfig::archive)
  add_library(firn_daemon STATIC server/check.c server/daemon.c server/signals.c)
  target_link_libraries(firn_daemon PUBLIC firn_server_api firn_fleet firn_server_nat
    PkgConfig::systemd)
  firn_folder(cli firn_delta firn_formats firn_store firn_trust firn_unpack PkgConfig::fuse PkgConfig::curl
    PkgConfig::jansson PkgConfig::yaml PkgConfig::archive EXCEPT main.c)
  # A follower reads the settings file as firnd does.
  target_sources(firn_cli PRIVATE server/config/config.c server/config/config_table.c
    server/config/config_yaml.c)
  # A restore checks the saved keys as firnd does. The client needs none of libraft's functions.
  target_sources(firn_cli PRIVATE p2p/raft/dump.c p2p/raft/kv.c p2p/raft/kv_txn.c)
  target_include_directories(firn_cli PRIVATE ${raft_INCLUDE_DIRS})

  firn_program(firnd server/main.c firn_daemon)
  firn_program(firn cli/main.c firn_cli)
endif()

if(FIRN_TESTS)
  enable_testing()
  add_subdirectory(tests)
endif()

if(FIRN_INSTALL)
  include(cmake/install.cmake)
endif()
