# Compiler and linker flags that hold for every target.
set(CMAKE_C_STANDARD 17)
set(CMAKE_C_STANDARD_REQUIRED ON)
set(CMAKE_C_EXTENSIONS ON)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE RelWithDebInfo)
endif()

# -O2 in every optimised build, assertions kept: they state what must hold.
set(CMAKE_C_FLAGS_RELWITHDEBINFO "-O2 -g")
set(CMAKE_C_FLAGS_RELEASE "-O2 -g1")
# Tests need line numbers only; the preset "debug" is for the debugger.
if(FIRN_SANITIZE)
  set(CMAKE_C_FLAGS_RELWITHDEBINFO "-O1 -g1") # a third less time to compile
elseif(FIRN_TESTS)
  set(CMAKE_C_FLAGS_RELWITHDEBINFO "-O2 -g1")
endif()

# Programs are linked as position independent, too.
include(CheckPIESupported)
check_pie_supported(LANGUAGES C)

add_compile_definitions(_GNU_SOURCE FIRN_VERSION="${PROJECT_VERSION}")
add_compile_options(-Wall -Wextra -Wshadow -Wstrict-prototypes
  -Wmissing-prototypes -Wpointer-arith -Wwrite-strings -Wvla -Wundef
  -Wno-unused-parameter -Wno-missing-field-initializers
  -fno-strict-aliasing -fno-omit-frame-pointer)
# Such code can truncate a pointer or a result. gcc refuses it by default only since version 14.
set(always_errors -Werror=implicit-function-declaration -Werror=implicit-int -Werror=int-conversion)
add_compile_options(${always_errors})
if(FIRN_WERROR)
  add_compile_options(-Werror)
endif()
if(CMAKE_C_COMPILER_ID STREQUAL "Clang")
  # `static` in array parameters and GNU statement forms are house style.
  add_compile_options(-Wno-gnu-zero-variadic-macro-arguments)
endif()

if(FIRN_SANITIZE)
  add_compile_options(-fsanitize=${FIRN_SANITIZE} -fno-sanitize-recover=all)
  if(CMAKE_C_COMPILER_ID STREQUAL "GNU")
    # At -O1 it knows less of the values, and warns of what cannot happen.
    add_compile_options(-Wno-format-truncation -Wno-maybe-uninitialized)
  endif()
  add_link_options(-fsanitize=${FIRN_SANITIZE})
  if(FIRN_SANITIZE STREQUAL thread)
    add_library(tsan_hooks STATIC ${PROJECT_SOURCE_DIR}/tests/tools/tsan_hooks.c)
    link_libraries($<BUILD_INTERFACE:tsan_hooks>)
    add_link_options(LINKER:--undefined=syscall)
  endif()
else()
  # tests/lint/test_hardening.py finds all of these in the programs.
  add_compile_options(-fstack-protector-strong -fstack-clash-protection)
  if(CMAKE_SYSTEM_PROCESSOR MATCHES "^(x86_64|AMD64)$")
    add_compile_options(-fcf-protection=full)
  elseif(CMAKE_SYSTEM_PROCESSOR MATCHES "^(aarch64|arm64)$")
    add_compile_options(-mbranch-protection=standard)
  endif()
  if(NOT CMAKE_BUILD_TYPE STREQUAL "Debug")
    add_compile_options(-U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2)
  endif()
  add_link_options(-Wl,-z,relro -Wl,-z,now)
endif()

# The programs do not depend on where they were built.
if(CMAKE_BUILD_TYPE STREQUAL "Release")
  add_compile_options(-ffile-prefix-map=${PROJECT_SOURCE_DIR}=.)
endif()

if(FIRN_FUZZ)
  if(NOT CMAKE_C_COMPILER_ID STREQUAL "Clang")
    message(FATAL_ERROR "FIRN_FUZZ needs clang")
  endif()
  add_compile_options(-fsanitize=fuzzer-no-link)
endif()

find_program(CCACHE ccache)
if(CCACHE AND NOT CMAKE_C_COMPILER_LAUNCHER)
  set(CMAKE_C_COMPILER_LAUNCHER ${CCACHE})
  # With relative paths, all clones share the objects of their test builds.
  if(FIRN_TESTS AND NOT CMAKE_BUILD_TYPE STREQUAL "Release")
    list(PREPEND CMAKE_C_COMPILER_LAUNCHER
      env CCACHE_BASEDIR=${PROJECT_SOURCE_DIR} CCACHE_NOHASHDIR=1)
  endif()
endif()
