# Each fuzzer has a seed corpus in corpus/<name>/; see catamaran_fuzzer for the two ways it is built.
if(NOT CATAMARAN_FUZZ)
  catamaran_library(NAME catamaran_corpus_main COLD corpus_main.cc DEPS catamaran_base)
endif()
foreach(name batch checkpoint compaction index records segment)
  catamaran_fuzzer(NAME ${name}_fuzz SOURCES ${name}_fuzz.cc DEPS catamaran_storage catamaran_sim)
endforeach()
foreach(name peer_frame quorum_report raft_store)
  catamaran_fuzzer(NAME ${name}_fuzz SOURCES ${name}_fuzz.cc DEPS catamaran_raft_driver catamaran_raft_recovery)
endforeach()
foreach(name config group_record kafka_request metadata_record operator_request replica_frame request)
  catamaran_fuzzer(NAME ${name}_fuzz SOURCES ${name}_fuzz.cc DEPS catamaran_kafka catamaran_raft_sim_store catamaran_sim
                   GRPC)
endforeach()
