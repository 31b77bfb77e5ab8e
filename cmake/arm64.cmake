# Toolchain file for a cross build for arm64. `scripts/install-deps arm64` provides the
# compiler, the emulator and the sysroot. -DFIRN_SYSROOT=DIR selects another sysroot.
set(CMAKE_SYSTEM_NAME Linux)
set(CMAKE_SYSTEM_PROCESSOR aarch64)
set(CMAKE_C_COMPILER aarch64-linux-gnu-gcc)
set(CMAKE_LIBRARY_ARCHITECTURE aarch64-linux-gnu)

if(NOT FIRN_SYSROOT)
  set(FIRN_SYSROOT ${CMAKE_CURRENT_LIST_DIR}/../build/sysroot/arm64)
endif()
get_filename_component(CMAKE_SYSROOT ${FIRN_SYSROOT} REALPATH)
if(NOT EXISTS ${CMAKE_SYSROOT}/usr/lib/aarch64-linux-gnu)
  message(FATAL_ERROR "${CMAKE_SYSROOT} has no arm64 libraries. Run scripts/install-deps arm64.")
endif()
set(FIRN_SYSROOT ${CMAKE_SYSROOT} CACHE PATH "the arm64 libraries and their headers")
list(APPEND CMAKE_TRY_COMPILE_PLATFORM_VARIABLES FIRN_SYSROOT)

# Libraries and headers come from the sysroot alone, and programs from this machine.
set(CMAKE_FIND_ROOT_PATH_MODE_PROGRAM NEVER)
set(CMAKE_FIND_ROOT_PATH_MODE_LIBRARY ONLY)
set(CMAKE_FIND_ROOT_PATH_MODE_INCLUDE ONLY)
set(CMAKE_FIND_ROOT_PATH_MODE_PACKAGE ONLY)
set(ENV{PKG_CONFIG_SYSROOT_DIR} ${CMAKE_SYSROOT})
set(ENV{PKG_CONFIG_LIBDIR}
  ${CMAKE_SYSROOT}/usr/lib/aarch64-linux-gnu/pkgconfig:${CMAKE_SYSROOT}/usr/share/pkgconfig)
unset(ENV{PKG_CONFIG_PATH})

# The linker finds the libraries of libraries here, instead of in the compiler's own libc.
set(CMAKE_EXE_LINKER_FLAGS_INIT -Wl,-rpath-link,${CMAKE_SYSROOT}/usr/lib/aarch64-linux-gnu)

# The build runs its generators, and the programs for their manual pages. The default
# processor has pointer authentication, whose emulation makes every call many times slower.
set(CMAKE_CROSSCOMPILING_EMULATOR qemu-aarch64 -cpu cortex-a72 -L ${CMAKE_SYSROOT})
