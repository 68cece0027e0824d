# At installation: the command line writes its own completions and its reference. `program`, `completions`
# ("SHELL FILE" each) and `reference` are set.
function(write_output path)
  set(file "$ENV{DESTDIR}${CMAKE_INSTALL_PREFIX}/${path}")
  get_filename_component(folder "${file}" DIRECTORY)
  file(MAKE_DIRECTORY "${folder}")
  execute_process(COMMAND ${program} ${ARGN} OUTPUT_FILE "${file}" COMMAND_ERROR_IS_FATAL ANY)
  message(STATUS "Installing: ${file}")
endfunction()

foreach(entry IN LISTS completions)
  string(REGEX MATCH "^([a-z]+) (.+)$" entry "${entry}")
  write_output(${CMAKE_MATCH_2} completion ${CMAKE_MATCH_1})
endforeach()
write_output(${reference} __reference)
