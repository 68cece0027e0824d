# Runs between the installation of the components and their packaging: what Debian wants to have elsewhere, or besides.
set(source ${CPACK_CATAMARAN_SOURCE})
set(broker ${CPACK_TEMPORARY_DIRECTORY}/broker)
set(cli ${CPACK_TEMPORARY_DIRECTORY}/cli)
set(dev ${CPACK_TEMPORARY_DIRECTORY}/dev)

function(run)
  execute_process(COMMAND ${ARGN} COMMAND_ERROR_IS_FATAL ANY)
endfunction()

# move(FILE FOLDER): a file of the broker's sample files, to where it takes effect.
function(move file folder)
  file(MAKE_DIRECTORY ${folder})
  file(RENAME ${broker}/usr/share/catamaran/${file} ${folder}/${file})
endfunction()
move(catamaran.service ${broker}/lib/systemd/system)
move(broker.toml ${broker}/etc/catamaran)
file(REMOVE_RECURSE ${broker}/usr/share/catamaran)

# man_page(PROGRAM SECTION ABOUT): from the program's own help.
function(man_page program section about)
  get_filename_component(name ${program} NAME)
  get_filename_component(folder ${program} DIRECTORY)
  set(page ${folder}/../share/man/man${section}/${name}.${section})
  get_filename_component(page ${page} ABSOLUTE)
  get_filename_component(folder ${page} DIRECTORY)
  file(MAKE_DIRECTORY ${folder})
  run(help2man --no-info --section=${section} --name=${about} --output=${page} ${program})
  run(gzip -9 -n ${page})
endfunction()
man_page(${cli}/usr/bin/catamaran 1 "manage a Catamaran cluster, and write and read its records")
man_page(${broker}/usr/bin/catamarand 8 "broker of Catamaran, a distributed log")

# The manual. Its tools are downloaded, so `cpack -D CPACK_CATAMARAN_WITHOUT_SITE=ON` leaves it out.
if(NOT CPACK_CATAMARAN_WITHOUT_SITE)
  run(${source}/docs/site/build.sh ${cli}/usr/share/doc/catamaran/html)
endif()

# Cross compilers look for pkg-config files in the folder of their architecture.
execute_process(COMMAND dpkg-architecture -qDEB_HOST_MULTIARCH OUTPUT_VARIABLE triplet
                OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
file(GLOB_RECURSE pkg_config ${dev}/usr/lib/*.pc)
file(READ ${pkg_config} text)
string(REGEX REPLACE "prefix=[^\n]*" "prefix=/usr" text "${text}")
file(REMOVE_RECURSE ${dev}/usr/lib/pkgconfig)
file(WRITE ${dev}/usr/lib/${triplet}/pkgconfig/catamaran-client.pc "${text}")

# Nobody steps through the archives' lines, which would make the package three times as large.
file(GLOB archives ${dev}/usr/lib/*/*.a ${dev}/usr/lib/*.a)
run(strip --strip-debug --enable-deterministic-archives ${archives})

file(READ ${source}/LICENSE licence)
string(TIMESTAMP date "%a, %d %b %Y %H:%M:%S +0000" UTC)
foreach(component IN LISTS CPACK_COMPONENTS_ALL)
  string(TOUPPER ${component} upper)
  set(package ${CPACK_DEBIAN_${upper}_PACKAGE_NAME})
  set(documents ${CPACK_TEMPORARY_DIRECTORY}/${component}/usr/share/doc/${package})
  file(MAKE_DIRECTORY ${documents})
  file(WRITE ${documents}/copyright
       "Catamaran ${CPACK_PACKAGE_VERSION}, ${CPACK_DEBIAN_PACKAGE_HOMEPAGE}\n"
       "Copyright (C) 2026 ${CPACK_PACKAGE_VENDOR}\n\n${licence}")
  foreach(library IN LISTS CPACK_CATAMARAN_${upper}_CONTAINS)
    execute_process(COMMAND dpkg-query --show "--showformat=\${Version}" ${library} OUTPUT_VARIABLE version
                    COMMAND_ERROR_IS_FATAL ANY)
    file(COPY_FILE /usr/share/doc/${library}/copyright ${documents}/copyright.${library})
    file(APPEND ${documents}/copyright "\nThe program contains ${library} ${version}. See copyright.${library}.\n")
  endforeach()
  if(component STREQUAL broker)
    foreach(library preact uplot)
      file(READ ${source}/console/vendor/${library}/LICENSE terms)
      file(APPEND ${documents}/copyright "\nThe console contains ${library}, under these terms:\n\n${terms}")
    endforeach()
  endif()
  if(CPACK_CATAMARAN_${upper}_CONTAINS)
    execute_process(COMMAND dpkg-query --show "--showformat=\${source:Package} (= \${source:Version}), "
                            ${CPACK_CATAMARAN_${upper}_CONTAINS}
                    OUTPUT_VARIABLE sources COMMAND_ERROR_IS_FATAL ANY)
    string(REGEX REPLACE ", $" "" sources "${sources}")
    # CPack has no variable for this field, and writes the value of another one as it is.
    set(CPACK_DEBIAN_${upper}_PACKAGE_SOURCE "catamaran\nStatic-Built-Using: ${sources}")
    file(WRITE ${CPACK_TEMPORARY_DIRECTORY}/${component}/usr/share/lintian/overrides/${package}
         "# Debian 12's dpkg knows this field, but its lintian doesn't.\n"
         "${package}: unknown-field Static-Built-Using\n")
  endif()
  file(WRITE ${documents}/changelog.Debian
       "catamaran (${CPACK_PACKAGE_VERSION}) unstable; urgency=medium\n\n"
       "  * CHANGELOG.md in the source has the changes.\n\n"
       " -- ${CPACK_PACKAGE_CONTACT}  ${date}\n")
  file(RENAME ${documents}/changelog.Debian ${documents}/changelog)
  run(gzip -9 -n ${documents}/changelog)
endforeach()
