// Keeps a client in its cluster. An address that a broker advertises can lead elsewhere from the
// client's machine, such as 127.0.0.1 behind a forwarded port. So a call to an address that the
// user hasn't given names the cluster, and a broker of another one refuses it.
#pragma once

#include <grpcpp/grpcpp.h>

#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "base/mutex.h"

namespace catamaran::client::rpc {

// Thread-safe.
class KnownCluster {
 public:
  explicit KnownCluster(std::vector<std::string> bootstrap) : bootstrap_(std::move(bootstrap)) {}

  // The broker at `address` has named its cluster. Only a given address can change it.
  void Learn(const std::string& address, const std::string& id) {
    MutexLock lock(&mu_);
    if (id_.empty() || IsGiven(address)) id_ = id;
  }
  void Name(const std::string& address, grpc::ClientContext* context) const {
    MutexLock lock(&mu_);
    if (!id_.empty() && !IsGiven(address)) context->AddMetadata("catamaran-cluster-id", id_);
  }

 private:
  bool IsGiven(const std::string& address) const {
    return absl::c_linear_search(bootstrap_, address);
  }

  const std::vector<std::string> bootstrap_;
  mutable Mutex mu_;
  std::string id_ ABSL_GUARDED_BY(mu_);
};

}  // namespace catamaran::client::rpc
