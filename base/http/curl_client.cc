// The real HttpClient: one thread runs all calls with libcurl's multi interface.
#include <curl/curl.h>
#include <dlfcn.h>
#include <pthread.h>

#include <csignal>
#include <thread>
#include <vector>

#include "absl/strings/ascii.h"
#include "base/error.h"
#include "base/http/http_client.h"
#include "base/http/url.h"
#include "base/mutex.h"
#include "base/net/host_openssl.h"
#include "base/text.h"

namespace catamaran {
namespace {

constexpr char kCurlLibrary[] = "libcurl.so.4";
constexpr size_t kHeaderBytesMax = 256 << 10;
constexpr int64_t kIdleConnectionsMax = 32;

// Loaded at its first use. The libraries that it brings would add 4 MB to an idle broker, and delay
// the start of every command.
struct Curl {
  template <class Function>
  Function* Find(const char* name) {
    void* const function = library == nullptr ? nullptr : dlsym(library, name);
    is_whole = is_whole && function != nullptr;
    return reinterpret_cast<Function*>(function);
  }
#define CATAMARAN_CURL_FUNCTION(name) \
  decltype(curl_##name)* name = Find<decltype(curl_##name)>("curl_" #name)

  void* library = dlopen(kCurlLibrary, RTLD_NOW | RTLD_LOCAL);
  bool is_whole = true;
  CATAMARAN_CURL_FUNCTION(global_init);
  CATAMARAN_CURL_FUNCTION(easy_init);
  CATAMARAN_CURL_FUNCTION(easy_setopt);
  CATAMARAN_CURL_FUNCTION(easy_getinfo);
  CATAMARAN_CURL_FUNCTION(easy_strerror);
  CATAMARAN_CURL_FUNCTION(easy_cleanup);
  CATAMARAN_CURL_FUNCTION(slist_append);
  CATAMARAN_CURL_FUNCTION(slist_free_all);
  CATAMARAN_CURL_FUNCTION(multi_init);
  CATAMARAN_CURL_FUNCTION(multi_setopt);
  CATAMARAN_CURL_FUNCTION(multi_add_handle);
  CATAMARAN_CURL_FUNCTION(multi_remove_handle);
  CATAMARAN_CURL_FUNCTION(multi_perform);
  CATAMARAN_CURL_FUNCTION(multi_info_read);
  CATAMARAN_CURL_FUNCTION(multi_poll);
  CATAMARAN_CURL_FUNCTION(multi_wakeup);
  CATAMARAN_CURL_FUNCTION(multi_cleanup);
#undef CATAMARAN_CURL_FUNCTION
  bool works = is_whole && global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK;
};

const Curl& LibCurl() {
  static const Curl curl;
  return curl;
}

// For libcurl, 0 is no limit.
int64_t TimeoutMs(Duration timeout) {
  return std::clamp<int64_t>(timeout / std::chrono::milliseconds(1), 1, INT32_MAX);
}

Reason ReasonOfCurl(CURLcode code) {
  switch (code) {
    case CURLE_OPERATION_TIMEDOUT:
      return Reason::kDeadlineExceeded;
    case CURLE_URL_MALFORMAT:
      return Reason::kInvalidArgument;
    case CURLE_PEER_FAILED_VERIFICATION:
    case CURLE_SSL_CACERT_BADFILE:
    case CURLE_SSL_CONNECT_ERROR:
      return Reason::kTlsFailed;
    default:
      return Reason::kOutcomeUnknown;
  }
}

// One call. libcurl points into it, so it must not move.
class Transfer {
 public:
  Transfer(CURLM* multi, HttpCall call, HttpClient::Done done)
      : multi_(multi), call_(std::move(call)), done_(std::move(done)) {}
  ~Transfer() {
    LibCurl().multi_remove_handle(multi_, handle_);
    LibCurl().easy_cleanup(handle_);
    LibCurl().slist_free_all(headers_);
  }

  CURL* handle() const { return handle_; }

  CURLcode Begin() {
    SetConnection();
    SetRequest();
    Set(CURLOPT_HEADERFUNCTION, &OnHeader);
    Set(CURLOPT_HEADERDATA, this);
    Set(CURLOPT_WRITEFUNCTION, &OnBody);
    Set(CURLOPT_WRITEDATA, this);
    Set(CURLOPT_ERRORBUFFER, &error_[0]);
    if (setup_ != CURLE_OK) return setup_;
    return LibCurl().multi_add_handle(multi_, handle_) == CURLM_OK ? CURLE_OK : CURLE_FAILED_INIT;
  }

  void End(CURLcode code) {
    if (!refusal_.ok()) return done_(std::move(refusal_));
    if (code != CURLE_OK) {
      const char* const why = error_[0] == '\0' ? LibCurl().easy_strerror(code) : error_;
      return done_(MakeError(ReasonOfCurl(code), Shown(why)));
    }
    int64_t status = 0;
    LibCurl().easy_getinfo(handle_, CURLINFO_RESPONSE_CODE, &status);
    reply_.status = static_cast<int>(status);
    done_(std::move(reply_));
  }

 private:
  template <class Value>
  void Set(CURLoption option, Value value) {
    if (setup_ == CURLE_OK) setup_ = LibCurl().easy_setopt(handle_, option, value);
  }

  void SetConnection() {
    Set(CURLOPT_NOSIGNAL, 1L);
    // A call that times out in a look-up of its host must not hold up the others. Since 7.87.
    LibCurl().easy_setopt(handle_, CURLOPT_QUICK_EXIT, 1L);
    // With HTTP/2, all calls would share one connection, and its stalls.
    Set(CURLOPT_HTTP_VERSION, int64_t{CURL_HTTP_VERSION_1_1});
    Set(CURLOPT_TIMEOUT_MS, TimeoutMs(call_.timeout));
    Set(CURLOPT_CONNECTTIMEOUT_MS, TimeoutMs(call_.connect_timeout));
    Set(CURLOPT_LOW_SPEED_LIMIT, 1L);
    Set(CURLOPT_LOW_SPEED_TIME, std::chrono::ceil<std::chrono::seconds>(call_.silence_max).count());
    Set(CURLOPT_BUFFERSIZE, 256L << 10);
    Set(CURLOPT_SSLVERSION, int64_t{CURL_SSLVERSION_TLSv1_2});
    if (IsLoopbackUrl(call_.url)) Set(CURLOPT_NOPROXY, "*");
    if (!call_.ca_file.empty()) {
      Set(CURLOPT_CAINFO, call_.ca_file.c_str());
      Set(CURLOPT_CAPATH, static_cast<const char*>(nullptr));  // instead of the system's
    } else if (const std::optional<AuthorityPaths> host = HostAuthorities()) {
      Set(CURLOPT_CAINFO, host->file);
      Set(CURLOPT_CAPATH, host->folder);
    }
  }

  void SetRequest() {
    Set(CURLOPT_URL, call_.url.c_str());
    Set(CURLOPT_PATH_AS_IS, int64_t{call_.keeps_dots});
    Set(CURLOPT_CUSTOMREQUEST, call_.method.c_str());
    Set(CURLOPT_USERAGENT, "catamaran");  // some firewalls block requests without one
    for (const auto& [name, value] : call_.headers) {
      headers_ = LibCurl().slist_append(headers_, Cat(name, ": ", value).c_str());
    }
    Set(CURLOPT_HTTPHEADER, headers_);
    if (call_.method == "POST" || call_.method == "PUT") {
      Set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(call_.body.size()));
      Set(CURLOPT_POSTFIELDS, call_.body.empty() ? "" : call_.body.data());
    }
    if (!call_.login.has_value()) return;
    Set(CURLOPT_USERNAME, call_.login->user.c_str());
    Set(CURLOPT_PASSWORD, call_.login->password.c_str());
  }

  static size_t OnHeader(char* bytes, size_t, size_t count, void* transfer) {
    Transfer& self = *static_cast<Transfer*>(transfer);
    if ((self.header_bytes_ += count) > kHeaderBytesMax) {
      self.refusal_ = MakeError(Reason::kLimitExceeded, "the answer's headers are too large");
      return 0;
    }
    const absl::string_view line(bytes, count);
    if (FromAbsl(line).starts_with("HTTP/")) {
      self.reply_.headers.clear();  // of a proxy, or of "100 Continue"
    } else if (const size_t colon = line.find(':'); colon != line.npos) {
      self.reply_.headers[absl::AsciiStrToLower(line.substr(0, colon))] =
          Cat(absl::StripAsciiWhitespace(line.substr(colon + 1)));
    }
    return count;
  }

  static size_t OnBody(char* bytes, size_t, size_t count, void* transfer) {
    Transfer& self = *static_cast<Transfer*>(transfer);
    std::string& body = self.reply_.body;
    curl_off_t length = -1;
    LibCurl().easy_getinfo(self.handle_, CURLINFO_CONTENT_LENGTH_DOWNLOAD_T, &length);
    const size_t announced = length < 0 ? 0 : static_cast<size_t>(length);
    if (std::max(announced, body.size() + count) > self.call_.reply_bytes_max) {
      self.refusal_ = ReplyTooLarge(self.call_);
      return 0;
    }
    if (body.empty()) body.reserve(announced);
    body.append(bytes, count);
    return count;
  }

  CURLM* const multi_;
  const HttpCall call_;
  HttpClient::Done done_;
  CURL* const handle_ = LibCurl().easy_init();
  curl_slist* headers_ = nullptr;
  CURLcode setup_ = CURLE_OK;
  char error_[CURL_ERROR_SIZE] = "";
  size_t header_bytes_ = 0;
  absl::Status refusal_;
  HttpReply reply_;
};

class CurlClient final : public HttpClient {
 public:
  explicit CurlClient(CURLM* multi) : multi_(multi), thread_([this] { Run(); }) {}
  ~CurlClient() override {
    Stop();
    LibCurl().multi_cleanup(multi_);
  }

  void Send(HttpCall call, Done done) override {
    MutexLock lock(&mu_);
    if (stopped_) return;
    new_.emplace_back(std::move(call), std::move(done));
    LibCurl().multi_wakeup(multi_);
  }

  void Stop() override {
    if (stopped_.exchange(true)) return;
    LibCurl().multi_wakeup(multi_);
    thread_.join();
  }

 private:
  using Calls = std::vector<std::pair<HttpCall, Done>>;

  void Run() {
    pthread_setname_np(pthread_self(), "http-client");
    sigset_t signals;
    sigfillset(&signals);
    pthread_sigmask(SIG_BLOCK, &signals, nullptr);  // they are for the program's own threads
    const Curl& curl = LibCurl();
    curl.multi_setopt(multi_, CURLMOPT_MAXCONNECTS, kIdleConnectionsMax);
    while (!stopped_) {
      for (auto& [call, done] : TakeNew()) Begin(std::move(call), std::move(done));
      int count = 0;
      curl.multi_perform(multi_, &count);
      while (const CURLMsg* ended = curl.multi_info_read(multi_, &count)) {
        running_.extract(ended->easy_handle).mapped()->End(ended->data.result);
      }
      curl.multi_poll(multi_, nullptr, 0, INT32_MAX, nullptr);
    }
    running_.clear();
  }

  Calls TakeNew() {
    MutexLock lock(&mu_);
    return std::exchange(new_, Calls());
  }

  void Begin(HttpCall call, Done done) {
    if (absl::Status valid = CheckHttpCall(call); !valid.ok()) return done(std::move(valid));
    auto transfer = std::make_unique<Transfer>(multi_, std::move(call), std::move(done));
    if (const CURLcode code = transfer->Begin(); code != CURLE_OK) return transfer->End(code);
    running_.emplace(transfer->handle(), std::move(transfer));
  }

  CURLM* const multi_;
  std::atomic<bool> stopped_{false};
  Mutex mu_;
  Calls new_ ABSL_GUARDED_BY(mu_);
  std::map<CURL*, std::unique_ptr<Transfer>> running_;  // owned by the thread
  std::thread thread_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<HttpClient>> MakeCurlClient() {
  if (!LibCurl().works) {
    return MakeError(Reason::kNotSupported,
                     Cat(kCurlLibrary, " can't be loaded: install libcurl4"));
  }
  CURLM* const multi = LibCurl().multi_init();
  // Without the descriptors by which it's woken, the thread would never see a call.
  if (LibCurl().multi_wakeup(multi) == CURLM_OK) return std::make_unique<CurlClient>(multi);
  LibCurl().multi_cleanup(multi);
  return MakeError(Reason::kOverloaded, "this process has no file descriptors left");
}

}  // namespace catamaran
