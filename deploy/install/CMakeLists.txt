# What `cmake --install` puts where; deploy/package makes its files of the same.
include(GNUInstallDirs)

install(TARGETS troupe RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
install(FILES completion/troupe.bash DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions RENAME troupe)
install(FILES completion/troupe.zsh DESTINATION ${CMAKE_INSTALL_DATADIR}/zsh/site-functions RENAME _troupe)
install(FILES completion/troupe.fish DESTINATION ${CMAKE_INSTALL_DATADIR}/fish/vendor_completions.d)
install(FILES sysusers.conf DESTINATION lib/sysusers.d RENAME troupe.conf)
install(FILES script-checks.conf DESTINATION ${CMAKE_INSTALL_DATADIR}/troupe)
install(FILES copyright DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/troupe)
install(DIRECTORY ../docs/ DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/troupe/manual)

# The rest depends on the prefix, which --prefix may still change.
set(at_install [[
  set(bindir "${CMAKE_INSTALL_PREFIX}/@CMAKE_INSTALL_BINDIR@")
  # Under /usr it is /etc, as the GNU coding standards and Debian have it.
  if(CMAKE_INSTALL_PREFIX STREQUAL "/usr")
    set(sysconfdir /etc)
  else()
    set(sysconfdir "${CMAKE_INSTALL_PREFIX}/etc")
  endif()
  configure_file("@CMAKE_CURRENT_SOURCE_DIR@/troupe.service.in" "@CMAKE_CURRENT_BINARY_DIR@/troupe.service" @ONLY)
  file(INSTALL "@CMAKE_CURRENT_BINARY_DIR@/troupe.service" DESTINATION "${CMAKE_INSTALL_PREFIX}/lib/systemd/system")
  file(INSTALL "@CMAKE_CURRENT_SOURCE_DIR@/troupe.hcl" DESTINATION "${sysconfdir}/troupe")
  # The manual is the help of all commands.
  execute_process(COMMAND @CMAKE_CROSSCOMPILING_EMULATOR@ "$<TARGET_FILE:troupe>" help -format=man
    OUTPUT_FILE "@CMAKE_CURRENT_BINARY_DIR@/troupe.1" COMMAND_ERROR_IS_FATAL ANY)
  file(INSTALL "@CMAKE_CURRENT_BINARY_DIR@/troupe.1" DESTINATION "${CMAKE_INSTALL_PREFIX}/@CMAKE_INSTALL_MANDIR@/man1")
]])
string(CONFIGURE "${at_install}" at_install @ONLY)
install(CODE "${at_install}")
