// Estimates from a message's bytes how much memory it takes once it's decoded.
#pragma once

#include <cstddef>
#include <map>
#include <vector>

#include "google/protobuf/descriptor.h"
#include "google/protobuf/io/coded_stream.h"

namespace catamaran::broker {

// What messages of one type, and all that they can contain, cost in memory. An empty record has two
// bytes on the wire and a hundred in memory, so that the length of a request says little about what
// its decoding takes. Immutable: made once for each type of request.
class MessageSizes {
 public:
  explicit MessageSizes(const google::protobuf::Descriptor& type);

  // About how many bytes of memory the message in `bytes` takes once it's decoded, never much less.
  // Looks at each field and copies none: a tenth of the cost of decoding. For an invalid message,
  // returns the size of the part before the error, which is what a parser decodes.
  size_t DecodedBytes(google::protobuf::io::ZeroCopyInputStream* bytes) const;

 private:
  struct Type;
  struct Field {
    const Type* message = nullptr;  // null: the field isn't a message
    size_t bytes = 0;               // each time that the field is there
    size_t bytes_per_byte = 0;      // and for each byte of its value
  };
  struct Type {
    std::vector<Field> fields;  // by number; those that aren't there are unknown
  };

  const Type* Add(const google::protobuf::Descriptor& type);
  static void Count(const Type& type, int depth, google::protobuf::io::CodedInputStream* in,
                    size_t* total);

  std::map<const google::protobuf::Descriptor*, Type> types_;
  const Type* const root_;
};

}  // namespace catamaran::broker
