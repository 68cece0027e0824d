catamaran_library(NAME catamaran_schema_avro SOURCES decimal.cc decoder.cc encoder.cc
                  COLD avro_schema.cc parser.cc printer.cc resolution.cc DEPS catamaran_schema_base)
