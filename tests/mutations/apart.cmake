# For the tree of run.py. Each source in CATAMARAN_PATCHED is compiled alone and with little optimization, so that a
# patch costs a few seconds. Warnings are off there, because a planted bug can leave a variable unused.
function(catamaran_set_apart directory)
  list(TRANSFORM CATAMARAN_PATCHED PREPEND ${PROJECT_SOURCE_DIR}/ OUTPUT_VARIABLE sources)
  set_property(SOURCE ${sources} DIRECTORY ${directory} PROPERTY SKIP_UNITY_BUILD_INCLUSION ON)
  set_property(SOURCE ${sources} DIRECTORY ${directory} APPEND PROPERTY COMPILE_OPTIONS -Og -g0 -w)
  get_property(children DIRECTORY ${directory} PROPERTY SUBDIRECTORIES)
  foreach(child IN LISTS children)
    catamaran_set_apart(${child})
  endforeach()
endfunction()
cmake_language(DEFER CALL catamaran_set_apart ${PROJECT_SOURCE_DIR})
