// What protects a broker, for its fronts and services. Each must outlive the calls.
#pragma once

#include <memory>

namespace catamaran {
class TlsSource;
}  // namespace catamaran

namespace catamaran::broker {

class Audit;
class Authenticator;
class Budgets;
class Doorman;
class Quotas;

// Each is null if it's off.
struct Guards {
  const TlsSource* tls = nullptr;  // for clients
  Authenticator* authenticator = nullptr;
  Quotas* quotas = nullptr;
  Audit* audit = nullptr;
  std::shared_ptr<Doorman> doorman;
  Budgets* budgets = nullptr;
};

}  // namespace catamaran::broker
