# The parts that need no broker, and the command line's parser: everything that unit tests cover.
catamaran_library(
  NAME catamaran_cli_text
  SOURCES report/broker_report.cc report/config_report.cc console.cc record/deliveries.cc dev/dev_cluster.cc dev/dev_directory.cc doctor/doctor_checks.cc report/doctor_report.cc report/document.cc
          failure.cc report/group_report.cc report/health_report.cc record/input_notes.cc interrupts.cc report/json_reader.cc record/json_splitter.cc record/latency.cc doctor/local_ports.cc doctor/machine.cc record/offset_expression.cc report/partition_report.cc
          record/printed_positions.cc doctor/prober.cc
          dev/process.cc dev/port_claims.cc report/quorum_report.cc record/record_json.cc record/record_printer.cc record/record_reader.cc record/record_template.cc report/report.cc report/restart_report.cc
          standard_output.cc report/table.cc text.cc time_text.cc
  DEPS catamaran_base)
catamaran_library(
  NAME catamaran_cli_arguments
  SOURCES command/arguments.cc command/command_tree.cc command/command_tree_brokers.cc command/command_tree_cluster.cc command/command_tree_configs.cc command/command_tree_groups.cc command/command_tree_quorum.cc
          command/command_tree_records.cc command/help.cc
  DEPS catamaran_cli_text)

if(TARGET catamaran_client)
  catamaran_binary(
    NAME catamaran
    SOURCES command/bench_commands.cc command/broker_commands.cc command/cluster_command.cc command/completion_command.cc command/config_commands.cc command/consume_command.cc
            command/dev_commands.cc dev/dev_start.cc command/doctor_command.cc command/group_commands.cc command/group_consume.cc command/health_commands.cc main.cc command/partition_commands.cc command/produce_command.cc
            command/quorum_commands.cc command/session.cc command/topic_commands.cc report/topic_report.cc
    DEPS catamaran_cli_arguments catamaran_client)
  catamaran_link_statically(catamaran)
  set_source_files_properties(command/completion_command.cc
    PROPERTIES COMPILE_DEFINITIONS "CATAMARAN_VERSION=\"${PROJECT_VERSION}\"")
endif()
