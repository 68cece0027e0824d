include(CatamaranTests)
# A folder links what the folders before it declare.
foreach(folder tidy runner mutations cmake proto/lint fuzz harness sim sim/queues base schema storage raft metadata
               broker buckets client cluster conformance console deploy docs kafka packages recipes releases bench)
  add_subdirectory(${folder})
endforeach()
catamaran_check_all_tests_are_built()
