# firn_folder(p2p/base LIB...): static library firn_base from all .c in the
# folder and its subfolders, without those that follow EXCEPT. firn_folder(server/api)
# gives firn_server_api, and firn_folder(server/fleet/kv) gives firn_fleet_kv. A folder
# without sources becomes an interface library.
function(firn_folder dir)
  cmake_parse_arguments(ARG "" "" "EXCEPT" ${ARGN})
  string(REGEX REPLACE "^p2p/" "" name ${dir})
  string(REGEX REPLACE "^server/fleet/" "fleet/" name ${name})
  string(REPLACE "/" "_" name firn_${name})
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/${dir}/*.c)
  foreach(skip ${ARG_EXCEPT})
    list(REMOVE_ITEM sources ${PROJECT_SOURCE_DIR}/${dir}/${skip})
  endforeach()
  if(sources)
    add_library(${name} STATIC ${sources})
    set(kind PUBLIC)
    # These folders have few hot loops, and compile a third faster with these options. The
    # build without sanitizers checks the warnings, some of which depend on the optimiser.
    if(FIRN_SANITIZE MATCHES address AND CMAKE_C_COMPILER_ID STREQUAL "GNU"
        AND dir MATCHES "^(server|cli)")
      target_compile_options(${name} PRIVATE
        -Og -w --param=asan-instrumentation-with-call-threshold=0)
    elseif(FIRN_FAST AND dir MATCHES "^p2p/(base|crypto)$")
      target_compile_options(${name} PRIVATE -O2) # the tests spend most of their time here
    endif()
  else()
    add_library(${name} INTERFACE)
    set(kind INTERFACE)
  endif()
  target_include_directories(${name} ${kind} ${PROJECT_SOURCE_DIR}/p2p ${PROJECT_SOURCE_DIR})
  target_link_libraries(${name} ${kind} ${ARG_UNPARSED_ARGUMENTS})
endfunction()

# firn_program(firnd server/main.c LIB...): an executable from the files that
# the pattern names, skipped while there are none.
function(firn_program name pattern)
  file(GLOB sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/${pattern})
  if(sources)
    add_executable(${name} ${sources})
    target_link_libraries(${name} PRIVATE ${ARGN})
  endif()
endfunction()
