include(CatamaranTests)
# The tests' HTTP client and server. Debian has it as a library, and conda-forge as a header.
add_library(catamaran_httplib INTERFACE)
find_library(CATAMARAN_HTTPLIB cpp-httplib)
if(CATAMARAN_HTTPLIB)
  target_link_libraries(catamaran_httplib INTERFACE ${CATAMARAN_HTTPLIB})
else()
  target_compile_definitions(catamaran_httplib INTERFACE CPPHTTPLIB_NO_EXCEPTIONS)
  target_link_libraries(catamaran_httplib INTERFACE OpenSSL::SSL z)
endif()

# A folder links what the folders before it declare.
foreach(folder tidy runner mutations cmake proto/lint fuzz harness sim sim/queues base schema storage migrate raft
               metadata broker buckets client cluster conformance console deploy docs kafka packages recipes releases bench)
  add_subdirectory(${folder})
endforeach()
catamaran_check_all_tests_are_built()
