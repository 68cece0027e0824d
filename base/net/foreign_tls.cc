#include "base/net/foreign_tls.h"

#include <openssl/ssl.h>

#include "base/check.h"

namespace catamaran {
namespace {

void (*on_foreign_refusal)(std::string_view) = nullptr;

// OpenSSL calls this when it frees any connection, to free the data at our index. There is none.
void OnConnectionFreed(void* freed, void*, CRYPTO_EX_DATA*, int, long, void*) {
  const SSL* const connection = static_cast<const SSL*>(freed);
  const SSL_CTX* const context = SSL_get_SSL_CTX(connection);
  const bool is_foreign = context != nullptr && SSL_CTX_get_app_data(context) == nullptr;
  if (!is_foreign || SSL_is_server(connection) == 0) return;
  const long result = SSL_get_verify_result(connection);
  if (result != X509_V_OK) on_foreign_refusal(X509_verify_cert_error_string(result));
}

}  // namespace

void WatchForeignTls(void (*on_refusal)(std::string_view reason)) {
  on_foreign_refusal = on_refusal;
  const int index = SSL_get_ex_new_index(0, nullptr, nullptr, nullptr, OnConnectionFreed);
  CATAMARAN_CHECK(index >= 0, "OpenSSL has memory at the start");
}

}  // namespace catamaran
