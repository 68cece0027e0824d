catamaran_library(
  NAME catamaran_kafka
  SOURCES apis.cc groups/commits.cc login.cc metadata.cc records/fetch.cc records/fetch_session.cc records/offsets.cc
          records/produce.cc records/records.cc server.cc session.cc session_home.cc
          held_requests.cc translate.cc
          transactions/transactions.cc queue/acknowledgments.cc queue/exchange.cc queue/members.cc queue/offsets.cc
          queue/records.cc queue/sessions.cc
  COLD admin/acls.cc admin/admin.cc admin/changes.cc admin/client_quotas.cc admin/cluster.cc admin/configs.cc
       admin/partitions.cc admin/settings.cc admin/topics.cc admin/users.cc groups/administration.cc groups/classic.cc
       groups/consumer.cc groups/groups.cc refusals.cc transactions/administration.cc
  DEPS catamaran_broker_config catamaran_broker_node catamaran_kafka_wire
  GRPC)
