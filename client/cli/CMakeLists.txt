# The parts that need no broker, and the command line's parser: everything that unit tests cover.
catamaran_library(
  NAME catamaran_cli_text
  SOURCES record/deliveries.cc record/input_notes.cc record/json_splitter.cc record/latency.cc
          record/offset_expression.cc record/printed_positions.cc record/record_json.cc record/record_printer.cc
          record/record_reader.cc record/record_template.cc report/json_reader.cc standard_output.cc text.cc time_text.cc
  COLD report/broker_report.cc report/config_report.cc report/doctor_report.cc report/document.cc report/group_report.cc
       report/health_report.cc report/partition_report.cc report/quorum_report.cc report/report.cc
       report/restart_report.cc report/table.cc console.cc failure.cc interrupts.cc dev/dev_cluster.cc
       dev/dev_directory.cc dev/port_claims.cc dev/process.cc doctor/doctor_checks.cc doctor/local_ports.cc
       doctor/machine.cc doctor/machine_checks.cc doctor/prober.cc command/arguments.cc command/command_tree.cc
       command/command_tree_brokers.cc
       command/command_tree_cluster.cc command/command_tree_configs.cc command/command_tree_groups.cc
       command/command_tree_quorum.cc command/command_tree_records.cc command/help.cc
  DEPS catamaran_base)
catamaran_library(
  NAME catamaran_cli_commands
  SOURCES command/bench_commands.cc command/consume_command.cc command/group_consume.cc command/produce_command.cc
  COLD command/broker_commands.cc command/cluster_command.cc command/completion_command.cc command/config_commands.cc
       command/dev_commands.cc command/doctor_command.cc command/group_commands.cc command/health_commands.cc
       command/partition_commands.cc command/quorum_commands.cc command/session.cc command/setting_notes.cc command/topic_commands.cc
       dev/dev_start.cc doctor/facts.cc report/topic_report.cc
  DEPS catamaran_cli_text catamaran_client)
target_compile_definitions(catamaran_cli_commands_cold PRIVATE CATAMARAN_VERSION="${PROJECT_VERSION}")
catamaran_binary(NAME catamaran SOURCES main.cc LEVEL COLD DEPS catamaran_cli_commands)
catamaran_link_statically(catamaran)
