// A source in virtual time that answers as Kafka does, and a broker that checks it. The source's
// brokers are 1.old, 2.old and so on. It aborts at a violation of F1, F2, F3 or F5.
#pragma once

#include <functional>
#include <list>
#include <map>
#include <optional>
#include <string>

#include "broker/kafka_wire/admin.h"
#include "broker/kafka_wire/discovery.h"
#include "broker/mirror/sources.h"
#include "tests/sim/sim_network.h"

namespace catamaran::broker::mirror {

// One line for each missing right and problem.
std::string TextOf(const Verdict& verdict);

class SimSource {
 public:
  explicit SimSource(uint64_t seed = 1, int broker_count = 3);
  ~SimSource();

  using Names = std::vector<std::string>;
  void Begin(const Names& topic_names = {"*"}, const Names& group_names = {"*"});
  Verdict Check(const Names& topic_names = {"*"}, const Names& group_names = {"*"});

  sim::World world;
  sim::SimNetwork network{world};

  // The source.
  std::vector<kafka::MetadataResponse::Broker> advertised;
  std::map<int, std::string> cluster_ids;  // by broker
  std::map<std::string, std::vector<int>> topics = {
      {"a", {1, 2}}, {"b", {3}}, {"__x", {1}}};    // leaders
  std::map<std::string, int> groups = {{"g", 2}};  // coordinators
  SourceLogin login = {"PLAIN", "ada", "s3cret"};
  std::map<std::string_view, int16_t> versions_max;  // by API, if below the codec's. -1: none
  // They decide nothing.
  std::vector<kafka::DescribeAclsResponse::Resource> acls = {
      {2, "*", 3, {{"User:app", "*", 2, 3}}}, {3, "*", 3, {{"User:app", "*", 3, 3}}}};
  std::map<std::string, std::string> settings = {  // of each topic
      {"cleanup.policy", "delete"},
      {"retention.ms", "-1"},
      {"retention.bytes", "-1"}};
  std::string read_topic = "a";  // in which each group has an offset
  // Gets a right such as "Read topic a".
  std::function<bool(const std::string&)> denies = [](const std::string&) { return false; };
  // Can change each answer. An empty one isn't sent.
  std::function<void(std::string_view api, std::string& frame)> tamper = [](auto, auto&) {};

  // The broker.
  sim::SimNode folder{world, "folder"};
  bool wants_acls = true;
  Source file;
  std::unique_ptr<Sources> sources;
  std::vector<Verdict> verdicts;
  size_t connections_max = 0;  // at a time

 private:
  class Session;

  sim::SimNode node_{world, "new"};
  const std::unique_ptr<Executor> executor_ = node_.MakeExecutor("all");
  const std::unique_ptr<Executor> reader_ = folder.MakeExecutor("files");
  std::vector<std::unique_ptr<Transport>> transports_;  // the broker's first
  std::vector<std::unique_ptr<Listener>> listeners_;
  std::list<Session> sessions_;
  const std::shared_ptr<int> connected_ = std::make_shared<int>();  // each connection has a copy
};

}  // namespace catamaran::broker::mirror
