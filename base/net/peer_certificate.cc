#include "base/net/peer_certificate.h"

#include <openssl/pem.h>

#include <optional>

#include "absl/strings/escaping.h"
#include "base/net/openssl.h"
#include "base/text.h"

namespace catamaran {
namespace {

std::string BytesIn(const ASN1_STRING* value) {
  return {reinterpret_cast<const char*>(ASN1_STRING_get0_data(value)),
          static_cast<size_t>(ASN1_STRING_length(value))};
}

// `count` bytes that OpenSSL has allocated. nullopt: it has failed.
std::optional<std::string> TakeBytes(unsigned char* bytes, int count) {
  if (count < 0) return std::nullopt;
  std::string taken(bytes, bytes + count);
  OPENSSL_free(bytes);
  return taken;
}

std::optional<std::string> AsUtf8(const ASN1_STRING* value) {
  unsigned char* bytes = nullptr;
  const int count = ASN1_STRING_to_UTF8(&bytes, value);
  return TakeBytes(bytes, count);
}

std::string AsDer(const ASN1_STRING* value) {
  const Owned<ASN1_TYPE, ASN1_TYPE_free> typed(ASN1_TYPE_new());
  ASN1_TYPE_set1(typed.get(), ASN1_STRING_type(value), value);
  unsigned char* bytes = nullptr;
  const int count = i2d_ASN1_TYPE(typed.get(), &bytes);
  return TakeBytes(bytes, count).value_or("");
}

// Empty: RFC 2253 has none for it.
std::string_view KeywordOf(int attribute) {
  constexpr std::pair<int, std::string_view> kKeywords[] = {{NID_commonName, "CN"},
                                                            {NID_countryName, "C"},
                                                            {NID_localityName, "L"},
                                                            {NID_stateOrProvinceName, "ST"},
                                                            {NID_organizationName, "O"},
                                                            {NID_organizationalUnitName, "OU"},
                                                            {NID_streetAddress, "STREET"},
                                                            {NID_domainComponent, "DC"},
                                                            {NID_userId, "UID"}};
  for (const auto& [known, keyword] : kKeywords) {
    if (known == attribute) return keyword;
  }
  return "";
}

std::string EscapedAsInJava(std::string_view text) {
  const size_t first = text.find_first_not_of(" \r");
  const size_t last = text.find_last_not_of(" \r");
  std::string escaped;
  for (size_t i = 0; i < text.size(); ++i) {
    const bool is_special = std::string_view(",=+<>#;\"\\").find(text[i]) != std::string_view::npos;
    if (is_special || text[i] == '\0' || i < first || i > last) escaped += '\\';
    escaped += text[i] == '\0' ? "00" : text.substr(i, 1);
  }
  return escaped;
}

std::string AttributeAsInJava(const X509_NAME_ENTRY* entry) {
  const ASN1_OBJECT* const type = X509_NAME_ENTRY_get_object(entry);
  const ASN1_STRING* const value = X509_NAME_ENTRY_get_data(entry);
  const std::string_view keyword = KeywordOf(OBJ_obj2nid(type));
  const std::optional<std::string> text = AsUtf8(value);
  if (!keyword.empty() && text.has_value()) return Cat(keyword, "=", EscapedAsInJava(*text));
  char number[128] = {};
  OBJ_obj2txt(number, sizeof(number), type, /*no_name=*/1);
  return Cat(keyword.empty() ? number : keyword, "=#", absl::BytesToHexString(AsDer(value)));
}

// The last part comes first. The attributes within a part keep their order.
std::string SubjectAsInJava(const X509_NAME* name) {
  std::vector<std::string> parts;
  for (int i = 0; i < X509_NAME_entry_count(name); ++i) {
    const X509_NAME_ENTRY* const entry = X509_NAME_get_entry(name, i);
    if (std::ssize(parts) <= X509_NAME_ENTRY_set(entry)) parts.emplace_back();
    parts.back() += Cat(parts.back().empty() ? "" : "+", AttributeAsInJava(entry));
  }
  std::string subject;
  for (auto part = parts.rbegin(); part != parts.rend(); ++part) {
    subject += Cat(subject.empty() ? "" : ",", *part);
  }
  return subject;
}

}  // namespace

PeerCertificate DescribeCertificate(const X509* certificate) {
  const X509_NAME* const subject = X509_get_subject_name(certificate);
  PeerCertificate result{.subject = SubjectOf(certificate),
                         .expires = TimestampOf(X509_get0_notAfter(certificate)),
                         .java_subject = SubjectAsInJava(subject)};
  for (int i = -1; (i = X509_NAME_get_index_by_NID(subject, NID_commonName, i)) >= 0;) {
    result.common_name =
        AsUtf8(X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, i))).value_or("");
  }
  const Owned<GENERAL_NAMES, GENERAL_NAMES_free> names(static_cast<GENERAL_NAMES*>(
      X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)));
  for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
    const GENERAL_NAME* const name = sk_GENERAL_NAME_value(names.get(), i);
    if (name->type == GEN_DNS) result.names.push_back(BytesIn(name->d.dNSName));
    if (name->type == GEN_URI && result.uri.empty())
      result.uri = BytesIn(name->d.uniformResourceIdentifier);
    if (name->type == GEN_EMAIL && result.email.empty()) result.email = BytesIn(name->d.rfc822Name);
  }
  ERR_clear_error();
  return result;
}

PeerCertificate DescribeCertificate(std::string_view pem) {
  const Owned<BIO, BIO_free> text(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())));
  const Owned<X509, X509_free> certificate(
      PEM_read_bio_X509(text.get(), nullptr, nullptr, nullptr));
  if (certificate == nullptr) return {.refusal = TakeOpenSslError()};
  return DescribeCertificate(certificate.get());
}

}  // namespace catamaran
