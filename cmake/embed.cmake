# firn_embed(TARGET): compile the page for browsers (web/dist, when it is
# there) and the description of the interface into a target, as the table that
# server/http/static_files.h declares. Each file is there compressed as well, as
# NAME.gz, for clients that take it.
add_executable(yaml_to_json ${PROJECT_SOURCE_DIR}/openapi/yaml_to_json.c)
target_link_libraries(yaml_to_json PRIVATE PkgConfig::yaml)
add_executable(response_fields ${PROJECT_SOURCE_DIR}/openapi/response_fields.c)
target_link_libraries(response_fields PRIVATE PkgConfig::jansson)

function(firn_embed target)
  set(yaml ${PROJECT_SOURCE_DIR}/openapi/openapi.yaml)
  set(json ${PROJECT_BINARY_DIR}/openapi.json)
  add_custom_command(OUTPUT ${json}
    COMMAND yaml_to_json ${yaml} ${json}
    DEPENDS yaml_to_json ${yaml} VERBATIM)
  set(fields ${PROJECT_BINARY_DIR}/response_fields.c)
  add_custom_command(OUTPUT ${fields}
    COMMAND response_fields ${json} ${fields}
    DEPENDS response_fields ${json} VERBATIM)

  set(dist ${PROJECT_SOURCE_DIR}/web/dist)
  file(GLOB_RECURSE pages CONFIGURE_DEPENDS RELATIVE ${dist} ${dist}/*)
  set(names openapi.json ${pages})
  set(files ${json})
  foreach(page ${pages})
    list(APPEND files ${dist}/${page})
  endforeach()

  set(compressed "")
  foreach(name file IN ZIP_LISTS names files)
    set(gz ${PROJECT_BINARY_DIR}/embedded/${name}.gz)
    get_filename_component(dir ${gz} DIRECTORY)
    file(MAKE_DIRECTORY ${dir})
    add_custom_command(OUTPUT ${gz}
      COMMAND sh -c "gzip -9nc \"$1\" >\"$2\"" gzip ${file} ${gz}
      DEPENDS ${file} VERBATIM)
    list(APPEND compressed ${gz})
    list(APPEND names ${name}.gz)
  endforeach()
  list(APPEND files ${compressed})

  set(code "#include \"server/http/static_files.h\"\n")
  set(table "")
  set(n 0)
  foreach(name file IN ZIP_LISTS names files)
    string(APPEND code
      "__asm__(\".pushsection .rodata\\n.global embedded_${n}, embedded_${n}_end\\n\"\n"
      "        \"embedded_${n}:\\n.incbin \\\"${file}\\\"\\nembedded_${n}_end:\\n\"\n"
      "        \".byte 0\\n.popsection\\n\");\n"
      "extern const unsigned char embedded_${n}[], embedded_${n}_end[];\n")
    string(APPEND table "    {\"/${name}\", embedded_${n}, embedded_${n}_end},\n")
    math(EXPR n "${n} + 1")
  endforeach()
  string(APPEND code
    "const struct embedded embedded_files[] = {\n${table}};\n"
    "const size_t embedded_files_len = ${n};\n")
  set(out ${PROJECT_BINARY_DIR}/embedded.c)
  file(CONFIGURE OUTPUT ${out} CONTENT "${code}" @ONLY)
  # ccache does not see through .incbin, so the object must not be cached.
  add_library(${target}_files OBJECT ${out} ${fields})
  set_target_properties(${target}_files PROPERTIES C_COMPILER_LAUNCHER "")
  set_source_files_properties(${out} PROPERTIES OBJECT_DEPENDS "${files}")
  target_include_directories(${target}_files PRIVATE ${PROJECT_SOURCE_DIR})
  target_sources(${target} PRIVATE $<TARGET_OBJECTS:${target}_files>)
endfunction()
