#include "catamaran/v1/tier_service.pb.h"
#include "client/cli/command/command.h"

namespace catamaran::cli {

class TierList : public AdminCommand {
  void Define(Flags& flags) override {
    flags.Help("List the topics that have objects in the bucket, also deleted ones",
               "  catamaran tier list\n"
               "  catamaran tier list --cluster 9f1c2f4e-8a56-4c5e-9c0d-0f6f5c8a2b11");
    flags.Plain("--cluster", "ID", &cluster_,
                "Another cluster's id, which is the name of its folder directly below tier.url");
  }

  Outcome Run() override {
    v1::ListStoredTopicsRequest request;
    request.set_cluster_id(cluster_);
    v1::ListStoredTopicsResponse response;
    while (!response.finished()) {  // the broker waits some seconds before it says no
      console_->Progress("Searching the bucket ...");
      CATAMARAN_ASSIGN_OR_RETURN(response, admin_->Call<v1::ListStoredTopicsResponse>(request));
    }
    for (const std::string& note : response.notes()) console_->Warn(Printable(note));
    const std::vector<v1::StoredTopic> topics(response.topics().begin(), response.topics().end());
    Report report = Tabulate(topics, TopicRow);
    if (topics.empty())
      report = {
          .document = Value::Array(),
          .table =
              "That folder has no topics, or doesn't exist. A cluster's id, for --cluster, is "
              "the name of its folder directly below tier.url.\n"};
    report.document = Members({{"topics", report.document}});
    return Show(report);
  }

  static Row TopicRow(const v1::StoredTopic& topic) {
    const auto time = [](const char* title, const char* key, bool is_known, int64_t ms) {
      return Column(title, key, is_known ? Value(ms) : Value())
          .As(FormatTimestamp(is_known ? TimestampMs(ms) : kNoTimestamp));
    };
    return {
        Column("TOPIC", "topic", topic.topic()),
        Column("PARTITIONS", "partition_count", topic.partition_count()),
        Bytes("BUCKET", "bucket_bytes", topic.bucket_bytes()),
        Column("DELETED", "deleted", topic.deleted()).As(topic.deleted() ? "yes" : "-"),
        time("NEWEST RECORD", "newest_record_ms", topic.has_newest_record_ms(),
             topic.newest_record_ms()),
        time("CATALOG", "catalog_at_ms", topic.has_catalog_at_ms(), topic.catalog_at_ms()).Wide(),
        Column("FOLDER", "folder", topic.folder())};
  }

  std::string cluster_;
};

template std::unique_ptr<Command> New<TierList>();

}  // namespace catamaran::cli
