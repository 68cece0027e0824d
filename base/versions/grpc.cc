#include "base/versions/grpc.h"

#include <atomic>
#include <cstdlib>
#include <utility>

#include "base/check.h"
#include "grpc/grpc_security.h"
#include "grpcpp/grpcpp.h"
#include "grpcpp/version_info.h"

#if GRPC_CPP_VERSION_MINOR < 64
#include "grpc/support/log.h"
#else
#include "absl/log/log_sink_registry.h"
#include "base/versions/abseil_log.h"
#include "grpc/credentials.h"
#endif

namespace catamaran::versions {
namespace {

std::atomic<void (*)(std::string_view)> on_grpc_error{nullptr};

void TellOfGrpcError(std::string_view message) {
  if (const auto tell = on_grpc_error.load()) tell(message);
}

#if GRPC_CPP_VERSION_MINOR < 64

constexpr std::string_view kPoolExperimentsOff;

void CaptureGrpcLog() {
  gpr_set_log_function([](gpr_log_func_args* entry) {
    if (entry->severity == GPR_LOG_SEVERITY_ERROR) TellOfGrpcError(entry->message);
  });
}

class NativeCredentials : public grpc::ServerCredentials {
 protected:
  explicit NativeCredentials(grpc_server_credentials* native) : native_(native) {}
  ~NativeCredentials() override { grpc_server_credentials_release(native_); }

 private:
  void SetAuthMetadataProcessor(const std::shared_ptr<grpc::AuthMetadataProcessor>&) override {
    CATAMARAN_CHECK(false, "the broker identifies callers itself");
  }
  int AddPortToServer(const std::string& address, grpc_server* server) override {
    return grpc_server_add_http2_port(server, address.c_str(), native_);
  }

  grpc_server_credentials* const native_;
};

#else

constexpr std::string_view kPoolExperimentsOff =
    "-event_engine_callback_cq,-event_engine_client,-event_engine_for_all_other_endpoints,"
    "-event_engine_listener";

struct GrpcLogSink final : absl::LogSink {
  void Send(const absl::LogEntry& entry) override {
    const bool is_of_protobuf =
        entry.source_filename().find("google/protobuf") != std::string::npos;
    if (entry.log_severity() >= absl::LogSeverity::kError && !is_of_protobuf) {
      TellOfGrpcError(entry.text_message());
    }
  }
};

void CaptureGrpcLog() {
  SilenceAbseilLog();
  absl::AddLogSink(new GrpcLogSink());  // gRPC logs until the process ends
}

using NativeCredentials = grpc::ServerCredentials;

#endif

class WrappedCredentials final : public NativeCredentials {
 public:
  WrappedCredentials(grpc_server_credentials* native, std::shared_ptr<void> needed)
      : NativeCredentials(native), needed_(std::move(needed)) {}

 private:
  const std::shared_ptr<void> needed_;
};

}  // namespace

bool SaysUnconnected(std::string_view message) {
  for (const std::string_view start :
       {"failed to connect to all addresses", "DNS resolution failed", "errors resolving ",
        "No results from DNS queries"}) {
    if (message.starts_with(start)) return true;
  }
  return false;
}

std::string GrpcVersion() { return grpc::Version(); }

void KeepGrpcOnPollingThreads() {
  if (kPoolExperimentsOff.empty()) return;
  std::string experiments(kPoolExperimentsOff);
  if (const char* const chosen = std::getenv("GRPC_EXPERIMENTS")) {
    experiments.append(",").append(chosen);  // the last word on each counts
  }
  setenv("GRPC_EXPERIMENTS", experiments.c_str(), /*overwrite=*/1);
}

void RedirectGrpcLog(void (*on_error)(std::string_view message)) {
  on_grpc_error = on_error;
  [[maybe_unused]] static const bool once = (CaptureGrpcLog(), true);
}

std::shared_ptr<grpc::ServerCredentials> WrapServerCredentials(grpc_server_credentials* native,
                                                               std::shared_ptr<void> needed) {
  return std::make_shared<WrappedCredentials>(native, std::move(needed));
}

}  // namespace catamaran::versions
