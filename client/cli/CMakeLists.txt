# toml++ takes long to compile.
catamaran_alone(contexts.cc)
# The parts that need no broker.
catamaran_library(
  NAME catamaran_cli_text
  SOURCES record/deliveries.cc record/input_notes.cc record/job_stamps.cc record/latency.cc
          record/offset_expression.cc record/printed_positions.cc record/record_decoder.cc record/record_json.cc
          record/record_printer.cc record/record_reader.cc record/record_template.cc report/json_reader.cc
          standard_output.cc text.cc time_text.cc
  COLD acl_check.cc bundle/archive.cc bundle/metrics.cc console.cc contexts.cc dev/dev_cluster.cc dev/dev_directory.cc
       dev/dev_secrets.cc dev/port_claims.cc dev/process.cc doctor/handshake.cc doctor/local_ports.cc doctor/machine.cc
       doctor/prober.cc failure.cc interrupts.cc open_names.cc record/find_program.cc record/record_program.cc
       registry/import_plan.cc registry/schema_text.cc registry/source_connection.cc registry/source_reader.cc
       report/broker_report.cc report/config_report.cc report/document.cc report/group_report.cc
       report/partition_report.cc report/queue_report.cc report/quorum_report.cc report/report.cc
       report/schema_report.cc report/security_report.cc report/setting_units.cc report/table.cc report/topic_report.cc
       report/transaction_report.cc report/trash_report.cc
  DEPS catamaran_http catamaran_schema re2 OpenSSL::SSL)
# Reports that read the API's messages or the names of its values, and their users.
catamaran_library(
  NAME catamaran_cli_api_text
  COLD doctor/doctor_checks.cc doctor/machine_checks.cc report/deletion_report.cc report/doctor_report.cc
       report/health_report.cc report/restart_report.cc
  DEPS catamaran_cli_text catamaran_proto
  GRPC)
catamaran_library(
  NAME catamaran_cli_cluster_file
  COLD cluster_file/advice.cc cluster_file/calls.cc cluster_file/execute.cc cluster_file/losses.cc
       cluster_file/ownership.cc cluster_file/parse.cc cluster_file/parse_acl.cc cluster_file/plan.cc
       cluster_file/plan_mirrors.cc cluster_file/plan_readers.cc cluster_file/plan_schemas.cc
       cluster_file/plan_security.cc
       cluster_file/plan_topics.cc cluster_file/snapshot.cc cluster_file/sources.cc cluster_file/value_reader.cc
       cluster_file/write.cc cluster_file/yaml_tree.cc
  DEPS catamaran_cli_api_text catamaran_client yaml
  GRPC)
catamaran_library(
  NAME catamaran_cli_backup
  SOURCES backup/committed.cc backup/record_files.cc
  COLD backup/folder.cc backup/leaders.cc backup/manifest.cc backup/partition_restorer.cc backup/partition_saver.cc
       backup/points.cc backup/pruner.cc backup/restore_checks.cc backup/restorer.cc backup/saver.cc
       backup/selection.cc backup/table_leap.cc backup/vanished.cc backup/workers.cc
  DEPS catamaran_cli_cluster_file catamaran_cli_text catamaran_client
  GRPC)
# The list names the commands' classes without their definitions, so it must not see the definition of New.
catamaran_alone(command/commands.cc)
catamaran_library(
  NAME catamaran_cli_commands
  SOURCES command/bench/consume.cc command/bench/produce.cc command/bench/report.cc command/consume.cc
          command/group_consume.cc command/job_scheduling.cc command/last_records.cc command/produce.cc
          command/record_encoder.cc command/sending.cc command/conditional_batch.cc
  COLD command/acl/acl_command.cc command/acl/add.cc command/acl/check.cc command/acl/list.cc command/acl/remove.cc
       command/backup/copies.cc command/backup/create.cc command/backup/prune.cc command/backup/restore.cc
       command/backup/verify.cc
       command/broker/check_restart.cc command/broker/confirm_clock.cc command/broker/decommission.cc
       command/broker/describe.cc command/broker/drain.cc command/broker/list.cc command/broker/undrain.cc
       command/cluster/apply.cc command/cluster/bundle.cc command/cluster/doctor.cc command/cluster/export.cc
       command/cluster/finalize_upgrade.cc command/cluster/health.cc command/cluster/info.cc command/command.cc
       command/commands.cc command/completion.cc command/config/get.cc command/config/list.cc command/config/set.cc
       command/config/unset.cc command/context/delete.cc command/context/list.cc command/context/set.cc
       command/context/use.cc command/deletion_preview.cc command/dev/kill.cc command/dev/reset.cc
       command/dev/restart.cc command/dev/start.cc command/dev/status.cc command/dev/stop.cc command/group/delete.cc
       command/group/describe.cc command/group/list.cc command/group/reset_offsets.cc command/mirror/alter.cc
       command/mirror/check.cc command/mirror/check_report.cc command/mirror/create.cc command/mirror/delete.cc
       command/mirror/describe.cc command/mirror/mirror_command.cc command/mirror/pause.cc command/mirror/promote.cc
       command/mirror/resume.cc command/mirror/return.cc command/mirror/rewind.cc command/mirror/verify.cc
       command/partition/describe.cc command/partition/elect_leaders.cc command/partition/moves.cc
       command/partition/reassign.cc command/partition/rebalance.cc command/partition/replica_count.cc
       command/queue/alter.cc command/queue/create.cc command/queue/dead_records.cc command/queue/delete.cc
       command/queue/describe.cc command/queue/list.cc command/queue/queue_command.cc command/queue/receive.cc
       command/queue/reset.cc command/quorum/add.cc command/quorum/change.cc command/quorum/demote.cc
       command/quorum/remove.cc command/quorum/status.cc command/quorum/transfer.cc command/quota/change.cc
       command/quota/list.cc command/quota/usage.cc command/reset_command.cc command/schema/check.cc
       command/schema/compare.cc command/schema/delete.cc command/schema/describe.cc command/schema/get.cc
       command/schema/import.cc command/schema/list.cc command/schema/register.cc command/schema/schema_command.cc
       command/schema/settings.cc command/session.cc command/settings.cc command/tier/bucket_report.cc
       command/tier/check.cc command/tier/confirm.cc command/tier/describe.cc command/tier/enable.cc
       command/tier/list.cc command/tier/repair.cc command/tier/restore.cc command/tier/verify.cc command/token.cc
       command/topic/add_partitions.cc command/topic/alter.cc command/topic/create.cc command/topic/delete.cc
       command/topic/delete_records.cc command/topic/describe.cc command/topic/list.cc command/topic/purge.cc
       command/topic/readers.cc command/topic/trash.cc command/topic/undelete.cc command/transaction/abort.cc
       command/transaction/delete.cc command/transaction/describe.cc command/transaction/list.cc
       command/transaction/lookup.cc command/undo_command.cc command/user/alter.cc command/user/create.cc
       command/user/delete.cc command/user/list.cc command/validation_advice.cc command/version.cc command/whoami.cc
       command/verify_command.cc command/broker/verify.cc command/topic/verify.cc
       command/table_warnings.cc dev/dev_start.cc doctor/facts.cc registry/importer.cc
  DEPS catamaran_cli_backup catamaran_cli_cluster_file catamaran_cli_text catamaran_client catamaran_versions)
catamaran_part(catamaran_cli_commands table COLD command/table/create.cc command/table/delete.cc command/table/get.cc
               command/table/list.cc command/table/lock.cc command/table/put.cc command/table/table_command.cc
               table/descendants.cc table/guard.cc table/key_report.cc table/key_view.cc table/lease.cc
               table/locked_program.cc)
catamaran_part(catamaran_cli_commands parser COLD command/arguments.cc command/command_tree.cc command/flags.cc
               command/help.cc EXCEPTIONS)
target_compile_definitions(catamaran_cli_commands_cold PRIVATE CATAMARAN_VERSION="${PROJECT_VERSION}")
catamaran_binary(NAME catamaran SOURCES main.cc LEVEL COLD DEPS catamaran_cli_commands)
catamaran_link_statically(catamaran)
