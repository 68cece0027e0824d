catamaran_library(NAME catamaran_schema_protobuf SOURCES checker.cc from_json.cc to_json.cc values.cc
                  COLD built_in.cc compatibility.cc elements.cc files.cc limits.cc linker.cc map_entries.cc
                       option_text.cc option_values.cc printer.cc proto_text.cc protobuf_schema.cc similar_names.cc
                       well_known.cc
                  DEPS catamaran_schema_base protobuf::libprotobuf absl::flat_hash_map absl::time)
