catamaran_library(NAME catamaran_schema_base SOURCES json_splitter.cc json_text.cc record_fields.cc record_filter.cc
                  COLD json_tree.cc wire.cc DEPS catamaran_base re2)
foreach(format avro json protobuf)
  add_subdirectory(${format})
endforeach()
catamaran_library(NAME catamaran_schema COLD schema.cc DEPS catamaran_schema_avro catamaran_schema_json
                                                           catamaran_schema_protobuf)
