catamaran_library(NAME catamaran_schema_protobuf SOURCES checker.cc from_json.cc to_json.cc values.cc
                  COLD built_in.cc compatibility.cc files.cc limits.cc map_entries.cc option_text.cc printer.cc
                       protobuf_schema.cc similar_names.cc
                  DEPS catamaran_schema_base protobuf::libprotobuf absl::flat_hash_map absl::time)
