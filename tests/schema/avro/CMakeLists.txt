catamaran_test(NAME schema_avro_test FOLDERS . DEPS catamaran_schema_avro)
catamaran_binary(NAME avro_driver SOURCES avro_driver.cc LEVEL COLD DEPS catamaran_schema_avro)
catamaran_check(NAME schema_avro_java TIMEOUT 300 COMMAND tests/schema/avro/java/run.sh $<TARGET_FILE:avro_driver>)
catamaran_benchmark(NAME avro_bench SOURCES avro_bench.cc DEPS catamaran_schema_avro)
