# What a package takes.
include(GNUInstallDirs)
foreach(program firnd firn)
  if(TARGET ${program})
    install(TARGETS ${program} RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
  endif()
endforeach()

set(completion ${PROJECT_SOURCE_DIR}/packaging/completion)
install(FILES ${completion}/firn.bash RENAME firn
  DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions)
# Debian's zsh reads another folder in /usr/local than in /usr.
set(zsh site-functions)
if(CMAKE_INSTALL_PREFIX STREQUAL "/usr")
  set(zsh vendor-completions)
endif()
install(FILES ${completion}/_firn DESTINATION ${CMAKE_INSTALL_DATADIR}/zsh/${zsh})
install(FILES ${completion}/firn.fish
  DESTINATION ${CMAKE_INSTALL_DATADIR}/fish/vendor_completions.d)

# Manual pages, from what the programs print. Optional, because scripts/run builds
# the programs only.
if(TARGET firnd AND TARGET firn AND NOT FIRN_SANITIZE
    AND (CMAKE_CROSSCOMPILING_EMULATOR OR NOT CMAKE_CROSSCOMPILING))
  set(man ${PROJECT_BINARY_DIR}/man)
  set(writer ${PROJECT_SOURCE_DIR}/packaging/man)
  add_custom_command(OUTPUT ${man}/firn.1 ${man}/firnd.8 ${man}/firn.yaml.5
    COMMAND ${CMAKE_COMMAND} -E env "EMULATOR=${CMAKE_CROSSCOMPILING_EMULATOR}"
      ${writer} $<TARGET_FILE:firn> $<TARGET_FILE:firnd> ${PROJECT_VERSION} ${man}
    DEPENDS ${writer} firn firnd VERBATIM)
  add_custom_target(man ALL DEPENDS ${man}/firn.1)
  install(FILES ${man}/firn.1 DESTINATION ${CMAKE_INSTALL_MANDIR}/man1 OPTIONAL)
  install(FILES ${man}/firn.yaml.5 DESTINATION ${CMAKE_INSTALL_MANDIR}/man5 OPTIONAL)
  install(FILES ${man}/firnd.8 DESTINATION ${CMAKE_INSTALL_MANDIR}/man8 OPTIONAL)
endif()

install(FILES ${PROJECT_SOURCE_DIR}/packaging/firnd.service
  ${PROJECT_SOURCE_DIR}/packaging/firn-data.service
  ${PROJECT_SOURCE_DIR}/packaging/firn-mount.service
  ${PROJECT_SOURCE_DIR}/packaging/firn-follow@.service
  DESTINATION lib/systemd/system)
install(FILES ${PROJECT_SOURCE_DIR}/packaging/sysusers.conf RENAME firn.conf
  DESTINATION lib/sysusers.d)
install(FILES ${PROJECT_SOURCE_DIR}/packaging/tmpfiles.conf RENAME firn.conf
  DESTINATION lib/tmpfiles.d)
install(FILES ${PROJECT_SOURCE_DIR}/packaging/sysctl/00-firn.conf DESTINATION lib/sysctl.d)
install(PROGRAMS ${PROJECT_SOURCE_DIR}/packaging/sysctl/raise-buffer-limits
  ${PROJECT_SOURCE_DIR}/packaging/check-settings DESTINATION share/firn)
install(FILES ${PROJECT_SOURCE_DIR}/packaging/follow/nginx.env DESTINATION share/firn/follow)
set(firewall ${PROJECT_SOURCE_DIR}/packaging/firewall)
install(FILES ${firewall}/firn.xml ${firewall}/firn-api.xml DESTINATION lib/firewalld/services)
# ufw reads only /etc/ufw/applications.d, which is outside the prefix.
install(FILES ${firewall}/firn.ufw RENAME firn DESTINATION ${CMAKE_INSTALL_DATADIR}/firn/ufw)
install(FILES ${PROJECT_SOURCE_DIR}/packaging/prometheus/firn.rules.yml
  ${PROJECT_SOURCE_DIR}/packaging/grafana/firn.json
  DESTINATION ${CMAKE_INSTALL_DATADIR}/firn)
install(FILES ${PROJECT_SOURCE_DIR}/packaging/firn.yaml
  DESTINATION ${CMAKE_INSTALL_DOCDIR})
# The help refers to these pages. The container image is built without them.
install(DIRECTORY ${PROJECT_SOURCE_DIR}/docs DESTINATION ${CMAKE_INSTALL_DOCDIR} OPTIONAL
  FILES_MATCHING PATTERN *.md PATTERN *.svg)
# The manual links to these. The scripts stay executable.
install(FILES ${PROJECT_SOURCE_DIR}/CHANGELOG.md DESTINATION ${CMAKE_INSTALL_DOCDIR} OPTIONAL)
install(DIRECTORY ${PROJECT_SOURCE_DIR}/examples ${PROJECT_SOURCE_DIR}/openapi
  DESTINATION ${CMAKE_INSTALL_DOCDIR} OPTIONAL USE_SOURCE_PERMISSIONS)
