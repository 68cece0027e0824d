// Makes a status of the first error that the parser, the pool or our own rules find in a file.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "base/error.h"
#include "base/text.h"
#include "base/versions/protobuf_parser.h"
#include "google/protobuf/compiler/parser.h"
#include "schema/protobuf/encoding.h"

namespace catamaran::schema::protobuf {

inline constexpr char kRootName[] = "default";  // as in Confluent's registry

inline std::string Excerpt(std::string_view text) { return Shown(text.substr(0, 300)); }

class FileErrors : public versions::ProtobufErrors {
 public:
  explicit FileErrors(const std::string& name)
      : subject_(name == kRootName ? "The schema" : Cat("The import \"", Excerpt(name), "\"")) {}

  const absl::Status& status() const { return status_; }
  // It knows the parts of the parsed file by their addresses.
  pb::compiler::SourceLocationTable* locations() { return &locations_; }
  // For text that the user hasn't written.
  void HideLines() { has_lines_ = false; }

  absl::Status Add(std::string_view problem, std::string_view place = "") {
    if (!status_.ok()) return status_;
    return status_ = MakeError(Reason::kInvalidSchema,
                               Cat(subject_, " isn't valid Protobuf", place, ": ", problem));
  }

  void InText(int line, int column, std::string_view message) override {
    const std::string place = Cat(" at line ", line + 1, ", column ", column + 1);
    Add(Excerpt(message), has_lines_ && line >= 0 ? place : "").IgnoreError();
  }

  void InElement(std::string_view element, const pb::Message* descriptor, ErrorLocation location,
                 std::string_view message) override {
    if (!status_.ok()) return;
    int line, column;
    if (has_lines_ && locations_.Find(descriptor, location, &line, &column)) {
      return InText(line, column, message);
    }
    Add(Excerpt(message), element == kRootName ? "" : Cat(" at ", Excerpt(element))).IgnoreError();
  }

 private:
  const std::string subject_;
  pb::compiler::SourceLocationTable locations_;
  bool has_lines_ = true;
  absl::Status status_;
};

}  // namespace catamaran::schema::protobuf
