#include "client/cli/dev/dev_secrets.h"

#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>

#include <filesystem>
#include <memory>

#include "base/error.h"
#include "client/cli/console.h"
#include "client/cli/contexts.h"
#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

constexpr long kDaySeconds = 24 * 60 * 60;
constexpr long kCertificateDays = 3650;
constexpr size_t kCaBytesMax = 64 << 10;

struct KeyPair {
  std::shared_ptr<EVP_PKEY> key{EVP_EC_gen("P-256"), EVP_PKEY_free};
  std::shared_ptr<X509> certificate{X509_new(), X509_free};
};

absl::Status OpenSslFailed(std::string_view what) {
  return MakeFailure(absl::StatusCode::kInternal, "OPENSSL_FAILED",
                     Cat("OpenSSL couldn't make ", what, "."));
}

// Fills in the certificate of `subject`, and writes it and its key to `path` + ".pem" and ".key".
absl::Status Issue(const KeyPair& subject, const KeyPair& issuer, const std::string& name,
                   const std::vector<std::pair<int, const char*>>& extensions,
                   const std::string& path) {
  X509* const x509 = subject.certificate.get();
  uint64_t serial = 0;
  bool ok =
      subject.key != nullptr && x509 != nullptr &&
      RAND_bytes(reinterpret_cast<unsigned char*>(&serial), sizeof(serial)) == 1 &&
      ASN1_INTEGER_set_uint64(X509_get_serialNumber(x509), serial | 1) &&
      X509_set_version(x509, X509_VERSION_3) && X509_set_pubkey(x509, subject.key.get()) &&
      X509_gmtime_adj(X509_getm_notBefore(x509), -kDaySeconds) &&
      X509_gmtime_adj(X509_getm_notAfter(x509), kCertificateDays * kDaySeconds) &&
      X509_NAME_add_entry_by_txt(X509_get_subject_name(x509), "CN", MBSTRING_ASC,
                                 reinterpret_cast<const unsigned char*>(name.c_str()), -1, -1, 0) &&
      X509_set_issuer_name(x509, X509_get_subject_name(issuer.certificate.get()));
  X509V3_CTX context{};
  X509V3_set_ctx(&context, issuer.certificate.get(), x509, nullptr, nullptr, 0);
  for (const auto& [nid, value] : extensions) {
    X509_EXTENSION* extension = ok ? X509V3_EXT_conf_nid(nullptr, &context, nid, value) : nullptr;
    ok = extension != nullptr && X509_add_ext(x509, extension, -1);
    X509_EXTENSION_free(extension);
  }
  ok = ok && X509_sign(x509, issuer.key.get(), EVP_sha256()) > 0;
  for (const bool is_key : {true, false}) {
    const std::shared_ptr<BIO> pem(BIO_new(BIO_s_mem()), BIO_free);
    ok = ok && pem != nullptr &&
         (is_key ? PEM_write_bio_PrivateKey(pem.get(), subject.key.get(), nullptr, nullptr, 0,
                                            nullptr, nullptr)
                 : PEM_write_bio_X509(pem.get(), x509));
    if (!ok) return OpenSslFailed("a certificate");
    char* text = nullptr;
    const auto size = static_cast<size_t>(BIO_get_mem_data(pem.get(), &text));
    CATAMARAN_RETURN_IF_ERROR(WritePrivateFile(path + (is_key ? ".key" : ".pem"), {text, size}));
  }
  return absl::OkStatus();
}

absl::Status MakeSecrets(const std::string& folder) {
  const KeyPair ca, broker;
  CATAMARAN_RETURN_IF_ERROR(Issue(ca, ca, "Catamaran development CA",
                                  {{NID_basic_constraints, "critical,CA:TRUE,pathlen:0"},
                                   {NID_key_usage, "critical,keyCertSign,cRLSign"},
                                   {NID_subject_key_identifier, "hash"}},
                                  folder + "/ca"));
  CATAMARAN_RETURN_IF_ERROR(Issue(
      broker, ca, "Catamaran development broker",
      {{NID_basic_constraints, "critical,CA:FALSE"},
       {NID_key_usage, "critical,digitalSignature"},
       {NID_ext_key_usage, "serverAuth,clientAuth"},
       {NID_authority_key_identifier, "keyid"},
       {NID_subject_alt_name, "DNS:localhost,IP:127.0.0.1,IP:::1,DNS:broker.catamaran.internal"}},
      folder + "/broker"));
  unsigned char random[16];
  if (RAND_bytes(random, sizeof(random)) != 1) return OpenSslFailed("a password");
  // It's written last, so the others are complete if it exists.
  return WritePrivateFile(folder + "/admin.password",
                          ToHex({reinterpret_cast<char*>(random), sizeof(random)}) + "\n");
}

}  // namespace

absl::Status PrepareDevSecrets(const std::string& directory, const DevCluster& cluster) {
  const std::string secrets = DevSecretsFolder(directory);
  const std::string clients = DevClientsFolder(directory);
  std::error_code error;
  if (!std::filesystem::exists(secrets + "/admin.password", error)) {
    CATAMARAN_RETURN_IF_ERROR(MakeSecrets(secrets));
  }
  CATAMARAN_ASSIGN_OR_RETURN(const std::string password, ReadSecret(secrets + "/admin.password"));
  CATAMARAN_ASSIGN_OR_RETURN(const std::string ca, ReadSmallFile(secrets + "/ca.pem", kCaBytesMax));
  std::vector<std::string> addresses;
  for (const DevBroker& broker : cluster.brokers) addresses.push_back(KafkaAddress(broker));
  const std::string both = Cat("bootstrap.servers=", Join(addresses, ","), "\n",
                               "security.protocol=SASL_SSL\n"
                               "sasl.mechanism=SCRAM-SHA-256\n");
  CATAMARAN_RETURN_IF_ERROR(WritePrivateFile(
      clients + "/kcat.conf", Cat(both, "sasl.username=", kDevAdmin, "\nsasl.password=", password,
                                  "\nssl.ca.location=", secrets, "/ca.pem\n")));
  // The CA is in the file itself, since Java reads paths there as Latin-1.
  CATAMARAN_RETURN_IF_ERROR(
      WritePrivateFile(clients + "/java.properties",
                       Cat(both,
                           "sasl.jaas.config=org.apache.kafka.common.security.scram."
                           "ScramLoginModule required username=\"",
                           kDevAdmin, "\" password=\"", password,
                           "\";\nssl.truststore.type=PEM\nssl.truststore.certificates=",
                           Join(Split(ca, '\n'), "\\n"), "\n")));
  // The contexts that the user has added stay.
  CATAMARAN_ASSIGN_OR_RETURN(ContextFile file,
                             LoadContexts({{"config", clients + "/catamaran.toml"}}));
  file.contexts["dev"] = {{"brokers", BootstrapOf(cluster)},
                          {"tls_ca", "../secrets/ca.pem"},
                          {"user", kDevAdmin},
                          {"password_file", "../secrets/admin.password"}};
  if (file.current.empty()) file.current = "dev";
  return SaveContexts(file);
}

}  // namespace catamaran::cli
