// What the sources of this folder, and tests, share about OpenSSL.
#pragma once

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <memory>
#include <string>

#include "base/ids.h"

namespace catamaran {

template <auto kFree>
struct FreeWith {
  void operator()(auto* object) const { kFree(object); }
};
template <class Object, auto kFree>
using Owned = std::unique_ptr<Object, FreeWith<kFree>>;

// Only a DNS name of the certificate counts, letter by letter.
inline constexpr unsigned kExactName =
    X509_CHECK_FLAG_NO_WILDCARDS | X509_CHECK_FLAG_NEVER_CHECK_SUBJECT;

// The first of this thread's errors, in words. Clears them all.
std::string TakeOpenSslError();
TimestampMs TimestampOf(const ASN1_TIME* time);
std::string SubjectOf(const X509* certificate);  // as in RFC 2253

}  // namespace catamaran
