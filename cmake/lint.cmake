# Tests of the rules of this tree. The linters are not tests: scripts/lint.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
set(lint ${PROJECT_SOURCE_DIR}/tests/lint)
add_test(NAME lint/tree COMMAND Python3::Interpreter -B ${lint}/lint.py ${PROJECT_SOURCE_DIR})
add_test(NAME lint/lint COMMAND Python3::Interpreter -B ${lint}/test_lint.py)
add_test(NAME lint/install-deps COMMAND Python3::Interpreter -B ${lint}/test_install_deps.py)
add_test(NAME lint/other-systems COMMAND ${PROJECT_SOURCE_DIR}/tests/node/isolated
  ${Python3_EXECUTABLE} -B ${lint}/test_other_systems.py)
add_test(NAME lint/bundle COMMAND Python3::Interpreter -B ${lint}/test_bundle.py)
add_test(NAME lint/tidy COMMAND Python3::Interpreter -B ${lint}/test_tidy.py)
set_tests_properties(lint/tree lint/lint lint/tidy lint/install-deps lint/other-systems lint/bundle
  PROPERTIES LABELS "lint;rest" TIMEOUT 600 SKIP_RETURN_CODE 77)

# Release builds have the same flags as RelWithDebInfo.
if(TARGET firnd AND TARGET firn AND NOT FIRN_SANITIZE AND NOT CMAKE_BUILD_TYPE STREQUAL "Debug")
  firn_add_test(lint/hardening COMMAND ${Python3_EXECUTABLE} -B ${lint}/test_hardening.py
    $<TARGET_FILE:firnd> $<TARGET_FILE:firn> NEEDS firnd firn LABELS lint rest)
endif()
