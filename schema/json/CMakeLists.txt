catamaran_library(
  NAME catamaran_schema_json
  SOURCES payload.cc validation.cc values.cc
  COLD cases.cc compatibility.cc findings.cc json_schema.cc parser.cc pattern.cc prover.cc rules.cc unevaluated.cc
       uri.cc
  DEPS catamaran_schema_base absl::flat_hash_set absl::int128 re2)
