catamaran_library(
  NAME catamaran_schema_json
  SOURCES payload.cc
  COLD cases.cc compatibility.cc findings.cc json_schema.cc parser.cc prover.cc unevaluated.cc uri.cc
  DEPS catamaran_schema_base re2)
