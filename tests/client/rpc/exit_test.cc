// Threads of gRPC outlive main(), and can be in a TLS handshake while the process exits.
#include <gtest/gtest.h>
#include <openssl/crypto.h>

#include <cstdlib>

#include "base/net/host_openssl.h"
#include "client/admin.h"

namespace catamaran::client::rpc {
namespace {

// Calls `set_up` in a new process that hasn't used OpenSSL, and then uses it and exits.
void ExpectOpenSslToWorkDuringExit(void (*set_up)()) {
  const auto run = [set_up] {
    // Handlers run in reverse order, so this one follows OpenSSL's.
    std::atexit([] { std::_Exit(OPENSSL_init_crypto(0, nullptr) == 1 ? 0 : 1); });
    set_up();
    OPENSSL_init_crypto(OPENSSL_INIT_ADD_ALL_DIGESTS, nullptr);
    std::exit(2);
  };
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  EXPECT_EXIT(run(), testing::ExitedWithCode(0), "");
}

TEST(ExitTest, OpenSslOutlivesTheBrokerAndTheCommandLine) {
  ExpectOpenSslToWorkDuringExit([] { SetUpOpenSsl().IgnoreError(); });
}

TEST(ExitTest, OpenSslOutlivesAProgramWithTheLibrary) {
  // This client connects only for a call.
  ExpectOpenSslToWorkDuringExit(
      [] { Admin::Create({.bootstrap = {"127.0.0.1:1"}}).IgnoreError(); });
}

}  // namespace
}  // namespace catamaran::client::rpc
