#include "tests/sim/tier/sim_bucket.h"

#include "base/http/url.h"
#include "broker/tier/store/s3_backend.h"

namespace catamaran::sim {

std::string KeyOf(const HttpCall& call) {
  const size_t query = call.url.rfind('=');
  return UrlDecoded(call.url.substr(query == call.url.npos ? sizeof(kSimBucketUrl) : query + 1));
}

class SimBucket::Link final : public HttpClient {
 public:
  Link(SimBucket* bucket, SimHttp* http, BrokerId broker, SimNode& node)
      : bucket_(bucket),
        http_(http),
        broker_(broker),
        executor_(node.MakeExecutor("bucket")),
        pool_(node.MakeIoPool()),
        store_(
            "sim",
            broker::MakeS3Backend(
                {.address = broker::ParseBucketAddress(kSimBucketUrl, "").value(),
                 .keys = broker::MakeFileKeys(),
                 .read_secret = [] { return "aws_access_key_id=id\naws_secret_access_key=hush"; },
                 .http = this,
                 .clock = &node.clock(),
                 .pool = pool_.get(),
                 .executor = executor_.get()}),
            &node.clock(), executor_.get(), node.world().random().Fork()) {}
  ~Link() override { Stop(); }

  void Send(HttpCall call, Done done) override {
    http_->faults = bucket_->faults;
    World& world = bucket_->world_;
    world.Schedule(world.Now() + bucket_->on_send(broker_, call), "http send",
                   [http = http_, call, done = std::move(done)]() mutable {
                     http->Send(call, std::move(done));
                   });
  }
  void Stop() override { http_->Stop(); }
  broker::ObjectStore* store() { return &store_; }

 private:
  SimBucket* const bucket_;
  SimHttp* const http_;
  const BrokerId broker_;
  const std::unique_ptr<Executor> executor_;
  const std::unique_ptr<IoPool> pool_;
  broker::ObjectStore store_;
};

std::shared_ptr<broker::ObjectStore> SimBucket::Connect(BrokerId broker, SimNode& node) {
  clients_.push_back(std::make_unique<SimHttp>(
      world_, [this, broker](const HttpCall& call) { return serve(broker, call); }));
  const auto link = std::make_shared<Link>(this, clients_.back().get(), broker, node);
  return {link, link->store()};
}

}  // namespace catamaran::sim
