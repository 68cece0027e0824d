# What `cmake --install` installs, in three components that are also the Debian packages:
#   cli     catamaran: the command line, with completions, its reference and a man page
#   broker  catamarand, its service and its configuration
#   dev     the client library: archives, headers, CMake package and pkg-config file
include(GNUInstallDirs)
include(CMakePackageConfigHelpers)

if(CATAMARAN_EDITING)
  install(CODE "message(WARNING \"Edited files are hardly optimized in this tree. Run: tests/run.sh --only build\")"
          ALL_COMPONENTS)
endif()

# ---- the client library ----
set(client_targets catamaran_client catamaran_client_core catamaran_member_core catamaran_batch catamaran_base
                   catamaran_proto)
foreach(target IN LISTS client_targets)
  string(REPLACE catamaran_ "" name ${target})
  set_target_properties(${target} PROPERTIES EXPORT_NAME ${name})
  target_include_directories(${target} INTERFACE $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}/catamaran>)
endforeach()
install(TARGETS ${client_targets} EXPORT catamaranTargets ARCHIVE DESTINATION ${CMAKE_INSTALL_LIBDIR} COMPONENT dev)
install(EXPORT catamaranTargets NAMESPACE catamaran:: DESTINATION ${CMAKE_INSTALL_LIBDIR}/cmake/catamaran
        COMPONENT dev)
# The public headers and what they include (tests/packages checks that this is enough).
foreach(header client/admin.h client/client_options.h client/cluster.h client/consumer.h client/group.h
               client/group_consumer.h client/producer.h client/queue.h client/queue_admin.h client/quorum.h
               client/security.h client/security_options.h client/schema_registry.h client/transaction.h client/writer.h
               base/clock.h base/error.h base/ids.h base/batch/batch.h)
  get_filename_component(folder ${header} DIRECTORY)
  install(FILES ${PROJECT_SOURCE_DIR}/${header} DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/catamaran/${folder}
          COMPONENT dev)
endforeach()
# The messages that Admin::Call takes and returns.
install(DIRECTORY ${PROJECT_BINARY_DIR}/proto/catamaran/v1 DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/catamaran/catamaran
        COMPONENT dev FILES_MATCHING PATTERN "*.pb.h" PATTERN "*.grpc.pb.h" EXCLUDE)
configure_package_config_file(
  ${PROJECT_SOURCE_DIR}/cmake/catamaranConfig.cmake.in ${PROJECT_BINARY_DIR}/catamaranConfig.cmake
  INSTALL_DESTINATION ${CMAKE_INSTALL_LIBDIR}/cmake/catamaran)
write_basic_package_version_file(${PROJECT_BINARY_DIR}/catamaranConfigVersion.cmake COMPATIBILITY SameMajorVersion)
install(FILES ${PROJECT_BINARY_DIR}/catamaranConfig.cmake ${PROJECT_BINARY_DIR}/catamaranConfigVersion.cmake
        DESTINATION ${CMAKE_INSTALL_LIBDIR}/cmake/catamaran COMPONENT dev)
file(RELATIVE_PATH CATAMARAN_PREFIX_FROM_PC /${CMAKE_INSTALL_LIBDIR}/pkgconfig /)
configure_file(${PROJECT_SOURCE_DIR}/cmake/catamaran-client.pc.in ${PROJECT_BINARY_DIR}/catamaran-client.pc @ONLY)
install(FILES ${PROJECT_BINARY_DIR}/catamaran-client.pc DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig COMPONENT dev)

# ---- the command line ----
if(TARGET catamaran)
  install(TARGETS catamaran RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR} COMPONENT cli)
  # Written by the program itself, when it's installed.
  set(completions "bash ${CMAKE_INSTALL_DATADIR}/bash-completion/completions/catamaran"
                  "zsh ${CMAKE_INSTALL_DATADIR}/zsh/vendor-completions/_catamaran"
                  "fish ${CMAKE_INSTALL_DATADIR}/fish/vendor_completions.d/catamaran.fish")
  install(CODE "set(program \"$<TARGET_FILE:catamaran>\")\nset(completions \"${completions}\")" COMPONENT cli)
  install(CODE "set(reference \"${CMAKE_INSTALL_DATADIR}/doc/catamaran/cli.md\")" COMPONENT cli)
  install(SCRIPT ${PROJECT_SOURCE_DIR}/cmake/install_completions.cmake COMPONENT cli)
endif()

# ---- the broker ----
if(TARGET catamarand)
  install(TARGETS catamarand RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR} COMPONENT broker)
  # The packages move them to where systemd and administrators look. In another prefix they are samples.
  install(FILES ${PROJECT_SOURCE_DIR}/deploy/catamaran/broker.toml
                ${PROJECT_SOURCE_DIR}/deploy/catamaran/catamaran.service
          DESTINATION ${CMAKE_INSTALL_DATADIR}/catamaran COMPONENT broker)
endif()
