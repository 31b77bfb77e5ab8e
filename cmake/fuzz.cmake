# tests/fuzz/fuzz_<name>.c becomes target fuzz_<name> and CTest "fuzz/<name>",
# run over tests/fuzz/corpus/<name>/. It links what its first line says,
# "/* links: firn_crypto */", or else everything in p2p/.
#
# FIRN_FUZZ=ON (clang) makes libFuzzer programs; otherwise standalone.c runs
# the corpus and a fixed number of mutations of it, the same in every build.

# The functions that a file, or a *.inc.h that it includes, names in MOCK().
function(firn_fuzz_mocks target file)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${file})
  file(STRINGS ${file} lines REGEX "^(MOCK|#include \"[a-z_]+[.]inc[.]h)")
  foreach(line IN LISTS lines)
    if(line MATCHES "^MOCK[(]([^)]+)[)]")
      target_link_options(${target} PRIVATE -Wl,--wrap=${CMAKE_MATCH_1})
    elseif(line MATCHES "^#include \"(.*)\"")
      firn_fuzz_mocks(${target} ${PROJECT_SOURCE_DIR}/tests/fuzz/${CMAKE_MATCH_1})
    endif()
  endforeach()
endfunction()

function(firn_fuzz file)
  get_filename_component(target ${file} NAME_WE)
  string(REGEX REPLACE "^fuzz_" "" name ${target})
  set(corpus ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/${name})
  file(STRINGS ${file} first LIMIT_COUNT 1)
  set(libs firn_transfers)
  if(first MATCHES "links: ([a-z0-9_ ]*[a-z0-9_])")
    string(REPLACE " " ";" libs ${CMAKE_MATCH_1})
  endif()
  add_executable(${target} ${file})
  target_link_libraries(${target} PRIVATE ${libs})
  firn_fuzz_mocks(${target} ${file})
  if(FIRN_FUZZ)
    target_link_options(${target} PRIVATE -fsanitize=fuzzer)
    set(corpus -runs=0 ${corpus})
  else()
    target_link_libraries(${target} PRIVATE standalone_fuzzer)
  endif()
  firn_add_test(fuzz/${name} COMMAND $<TARGET_FILE:${target}> ${corpus} NEEDS ${target}
    LABELS fuzz rest ci asan_suffices IN_MEMORY PROPERTIES PROCESSORS 4
      ENVIRONMENT ASAN_OPTIONS=quarantine_size_mb=32)
endfunction()

add_library(standalone_fuzzer OBJECT ${PROJECT_SOURCE_DIR}/tests/fuzz/standalone.c)

file(GLOB fuzz_files CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/tests/fuzz/fuzz_*.c)
foreach(file ${fuzz_files})
  firn_fuzz(${file})
endforeach()
