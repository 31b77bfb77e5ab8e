# Every library we use, with the oldest version that is known to work. scripts/install-deps
# has the same versions.
find_package(PkgConfig REQUIRED)
find_package(Threads REQUIRED)
pkg_check_modules(uv REQUIRED IMPORTED_TARGET libuv>=1.44)
pkg_check_modules(sodium REQUIRED IMPORTED_TARGET libsodium>=1.0.18)
pkg_check_modules(gnutls REQUIRED IMPORTED_TARGET gnutls>=3.7.9)
pkg_check_modules(sqlite REQUIRED IMPORTED_TARGET sqlite3>=3.40)
pkg_check_modules(ngtcp2 REQUIRED IMPORTED_TARGET libngtcp2>=1.11 libngtcp2_crypto_gnutls>=1.11)
pkg_check_modules(avahi REQUIRED IMPORTED_TARGET avahi-client>=0.8)
pkg_check_modules(cares REQUIRED IMPORTED_TARGET libcares>=1.18)
pkg_check_modules(zstd REQUIRED IMPORTED_TARGET libzstd>=1.5)
pkg_check_modules(xxhash REQUIRED IMPORTED_TARGET libxxhash>=0.8)

# intel-ipsec-mb is optional, since it exists for x86-64 only: p2p/quic/gcm.h.
option(FIRN_IPSEC_MB "encrypt packets with intel-ipsec-mb if it is installed" ON)
add_library(IpsecMb::ipsec_mb INTERFACE IMPORTED)
if(FIRN_IPSEC_MB)
  find_path(ipsec_mb_header_dir intel-ipsec-mb.h)
  find_library(ipsec_mb_library IPSec_MB)
  if(ipsec_mb_header_dir AND ipsec_mb_library)
    set(ipsec_mb_LINK_LIBRARIES ${ipsec_mb_library})
    set(ipsec_mb_LIBRARIES IPSec_MB)
    target_include_directories(IpsecMb::ipsec_mb INTERFACE ${ipsec_mb_header_dir})
    target_link_libraries(IpsecMb::ipsec_mb INTERFACE ${ipsec_mb_library})
    target_compile_definitions(IpsecMb::ipsec_mb INTERFACE FIRN_IPSEC_MB)
  endif()
endif()

if(FIRN_PROGRAMS)
  pkg_check_modules(raft REQUIRED IMPORTED_TARGET raft>=0.22.1)
  pkg_check_modules(yaml REQUIRED IMPORTED_TARGET yaml-0.1>=0.2)
  pkg_check_modules(systemd REQUIRED IMPORTED_TARGET libsystemd)
  pkg_check_modules(microhttpd REQUIRED IMPORTED_TARGET libmicrohttpd>=0.9.75)
  pkg_check_modules(jansson REQUIRED IMPORTED_TARGET jansson>=2.14)
  pkg_check_modules(archive REQUIRED IMPORTED_TARGET libarchive>=3.6)
  pkg_check_modules(zlib REQUIRED IMPORTED_TARGET zlib>=1.2.11)
  pkg_check_modules(lzma REQUIRED IMPORTED_TARGET liblzma>=5.4)
  find_package(BZip2 REQUIRED)
  pkg_check_modules(ldns REQUIRED IMPORTED_TARGET ldns>=1.8)
  pkg_check_modules(miniupnpc REQUIRED IMPORTED_TARGET miniupnpc>=2.2)
  pkg_check_modules(curl REQUIRED IMPORTED_TARGET libcurl>=7.88)
  find_library(wslay_library wslay REQUIRED) # 1.1; Debian ships no pkg-config file
  pkg_check_modules(fuse REQUIRED IMPORTED_TARGET fuse3>=3.14)
endif()

# For packages that shall run where the shared library is missing or too old.
option(FIRN_STATIC_NGTCP2 "link ngtcp2 statically" OFF)
if(FIRN_STATIC_NGTCP2)
  set(archives)
  foreach(name ngtcp2_crypto_gnutls ngtcp2)
    find_library(${name}_archive lib${name}.a REQUIRED)
    list(APPEND archives ${${name}_archive})
  endforeach()
  set_target_properties(PkgConfig::ngtcp2 PROPERTIES
    INTERFACE_LINK_LIBRARIES "${archives}")
else()
  # scripts/build-library makes only archives, whose code is position independent.
  set(archives ${ngtcp2_LINK_LIBRARIES})
  list(FILTER archives INCLUDE REGEX "/libngtcp2[^/]*[.]a$")
endif()

option(FIRN_STATIC_RAFT "link libraft statically" OFF)
if(FIRN_STATIC_RAFT AND FIRN_PROGRAMS)
  find_library(raft_archive libraft.a REQUIRED)
  find_library(lz4_library lz4 REQUIRED)
  set_target_properties(PkgConfig::raft PROPERTIES
    INTERFACE_LINK_LIBRARIES "${raft_archive};${lz4_library}")
endif()

# The shared libarchive needs glibc 2.36, libxml2, ICU and libstdc++, but only for formats
# that Firn does not use (xar, and writing zip or WARC). --gc-sections omits those.
option(FIRN_STATIC_ARCHIVE "link libarchive statically" OFF)
if(FIRN_STATIC_ARCHIVE AND FIRN_PROGRAMS)
  find_library(archive_archive libarchive.a REQUIRED)
  set_target_properties(PkgConfig::archive PROPERTIES
    INTERFACE_LINK_LIBRARIES "${archive_archive};nettle;lz4;zstd;lzma;bz2;z"
    INTERFACE_LINK_OPTIONS -Wl,--gc-sections)
endif()
