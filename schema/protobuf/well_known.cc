#include "schema/protobuf/well_known.h"

#include "base/check.h"
#include "google/protobuf/any.pb.h"
#include "google/protobuf/duration.pb.h"
#include "google/protobuf/empty.pb.h"
#include "google/protobuf/field_mask.pb.h"
#include "google/protobuf/source_context.pb.h"
#include "google/protobuf/struct.pb.h"
#include "google/protobuf/timestamp.pb.h"
#include "google/protobuf/wrappers.pb.h"
#include "schema/protobuf/proto_text.h"

namespace catamaran::schema::protobuf {
namespace {

// These grow with the library, so we declare them ourselves. Each follows its imports.
constexpr std::pair<const char*, std::string_view> kGrowingFiles[] = {
    {"google/protobuf/descriptor.proto", R"(
      syntax = "proto2"; package google.protobuf;
      message FileDescriptorSet { repeated FileDescriptorProto file = 1; }
      message FileDescriptorProto { optional string name = 1; optional string package = 2;
        repeated string dependency = 3; repeated int32 public_dependency = 10;
        repeated int32 weak_dependency = 11; repeated DescriptorProto message_type = 4;
        repeated EnumDescriptorProto enum_type = 5; repeated ServiceDescriptorProto service = 6;
        repeated FieldDescriptorProto extension = 7; optional FileOptions options = 8;
        optional SourceCodeInfo source_code_info = 9; optional string syntax = 12; }
      message DescriptorProto { optional string name = 1;
        repeated FieldDescriptorProto field = 2; repeated FieldDescriptorProto extension = 6;
        repeated DescriptorProto nested_type = 3; repeated EnumDescriptorProto enum_type = 4;
        message ExtensionRange { optional int32 start = 1; optional int32 end = 2;
        optional ExtensionRangeOptions options = 3; }
        repeated ExtensionRange extension_range = 5;
        repeated OneofDescriptorProto oneof_decl = 8; optional MessageOptions options = 7;
        message ReservedRange { optional int32 start = 1; optional int32 end = 2; }
        repeated ReservedRange reserved_range = 9; repeated string reserved_name = 10; }
      message ExtensionRangeOptions { repeated UninterpretedOption uninterpreted_option = 999;
        extensions 1000 to max; }
      message FieldDescriptorProto { enum Type { TYPE_DOUBLE = 1; TYPE_FLOAT = 2;
        TYPE_INT64 = 3; TYPE_UINT64 = 4; TYPE_INT32 = 5; TYPE_FIXED64 = 6; TYPE_FIXED32 = 7;
        TYPE_BOOL = 8; TYPE_STRING = 9; TYPE_GROUP = 10; TYPE_MESSAGE = 11; TYPE_BYTES = 12;
        TYPE_UINT32 = 13; TYPE_ENUM = 14; TYPE_SFIXED32 = 15; TYPE_SFIXED64 = 16;
        TYPE_SINT32 = 17; TYPE_SINT64 = 18; } enum Label { LABEL_OPTIONAL = 1;
        LABEL_REQUIRED = 2; LABEL_REPEATED = 3; } optional string name = 1;
        optional int32 number = 3; optional Label label = 4; optional Type type = 5;
        optional string type_name = 6; optional string extendee = 2;
        optional string default_value = 7; optional int32 oneof_index = 9;
        optional string json_name = 10; optional FieldOptions options = 8;
        optional bool proto3_optional = 17; }
      message OneofDescriptorProto { optional string name = 1;
        optional OneofOptions options = 2; }
      message EnumDescriptorProto { optional string name = 1;
        repeated EnumValueDescriptorProto value = 2; optional EnumOptions options = 3;
        message EnumReservedRange { optional int32 start = 1; optional int32 end = 2; }
        repeated EnumReservedRange reserved_range = 4; repeated string reserved_name = 5; }
      message EnumValueDescriptorProto { optional string name = 1; optional int32 number = 2;
        optional EnumValueOptions options = 3; }
      message ServiceDescriptorProto { optional string name = 1;
        repeated MethodDescriptorProto method = 2; optional ServiceOptions options = 3; }
      message MethodDescriptorProto { optional string name = 1; optional string input_type = 2;
        optional string output_type = 3; optional MethodOptions options = 4;
        optional bool client_streaming = 5; optional bool server_streaming = 6; }
      message FileOptions { optional string java_package = 1;
        optional string java_outer_classname = 8; optional bool java_multiple_files = 10;
        optional bool java_generate_equals_and_hash = 20;
        optional bool java_string_check_utf8 = 27; enum OptimizeMode { SPEED = 1; CODE_SIZE = 2;
        LITE_RUNTIME = 3; } optional OptimizeMode optimize_for = 9 [default = SPEED];
        optional string go_package = 11; optional bool cc_generic_services = 16;
        optional bool java_generic_services = 17; optional bool py_generic_services = 18;
        optional bool php_generic_services = 42; optional bool deprecated = 23;
        optional bool cc_enable_arenas = 31 [default = true];
        optional string objc_class_prefix = 36; optional string csharp_namespace = 37;
        optional string swift_prefix = 39; optional string php_class_prefix = 40;
        optional string php_namespace = 41; optional string php_metadata_namespace = 44;
        optional string ruby_package = 45;
        repeated UninterpretedOption uninterpreted_option = 999; extensions 1000 to max;
        reserved 38; }
      message MessageOptions { optional bool message_set_wire_format = 1;
        optional bool no_standard_descriptor_accessor = 2; optional bool deprecated = 3;
        reserved 4, 5, 6; optional bool map_entry = 7; reserved 8; reserved 9;
        repeated UninterpretedOption uninterpreted_option = 999; extensions 1000 to max; }
      message FieldOptions { optional CType ctype = 1 [default = STRING]; enum CType {
        STRING = 0; CORD = 1; STRING_PIECE = 2; } optional bool packed = 2;
        optional JSType jstype = 6 [default = JS_NORMAL]; enum JSType { JS_NORMAL = 0;
        JS_STRING = 1; JS_NUMBER = 2; } optional bool lazy = 5;
        optional bool unverified_lazy = 15; optional bool deprecated = 3;
        optional bool weak = 10; repeated UninterpretedOption uninterpreted_option = 999;
        extensions 1000 to max; reserved 4; }
      message OneofOptions { repeated UninterpretedOption uninterpreted_option = 999;
        extensions 1000 to max; }
      message EnumOptions { optional bool allow_alias = 2; optional bool deprecated = 3;
        reserved 5; repeated UninterpretedOption uninterpreted_option = 999;
        extensions 1000 to max; }
      message EnumValueOptions { optional bool deprecated = 1;
        repeated UninterpretedOption uninterpreted_option = 999; extensions 1000 to max; }
      message ServiceOptions { optional bool deprecated = 33;
        repeated UninterpretedOption uninterpreted_option = 999; extensions 1000 to max; }
      message MethodOptions { optional bool deprecated = 33; enum IdempotencyLevel {
        IDEMPOTENCY_UNKNOWN = 0; NO_SIDE_EFFECTS = 1; IDEMPOTENT = 2; }
        optional IdempotencyLevel idempotency_level = 34 [default = IDEMPOTENCY_UNKNOWN];
        repeated UninterpretedOption uninterpreted_option = 999; extensions 1000 to max; }
      message UninterpretedOption { message NamePart { required string name_part = 1;
        required bool is_extension = 2; } repeated NamePart name = 2;
        optional string identifier_value = 3; optional uint64 positive_int_value = 4;
        optional int64 negative_int_value = 5; optional double double_value = 6;
        optional bytes string_value = 7; optional string aggregate_value = 8; }
      message SourceCodeInfo { repeated Location location = 1; message Location {
        repeated int32 path = 1 [packed = true]; repeated int32 span = 2 [packed = true];
        optional string leading_comments = 3; optional string trailing_comments = 4;
        repeated string leading_detached_comments = 6; } }
      message GeneratedCodeInfo { repeated Annotation annotation = 1; message Annotation {
        repeated int32 path = 1 [packed = true]; optional string source_file = 2;
        optional int32 begin = 3; optional int32 end = 4; } })"},
    {"google/protobuf/type.proto", R"(
      syntax = "proto3"; package google.protobuf;
      import "google/protobuf/any.proto";
      import "google/protobuf/source_context.proto";
      message Type { string name = 1; repeated Field fields = 2; repeated string oneofs = 3;
        repeated Option options = 4; SourceContext source_context = 5; Syntax syntax = 6; }
      message Field { enum Kind { TYPE_UNKNOWN = 0; TYPE_DOUBLE = 1; TYPE_FLOAT = 2;
        TYPE_INT64 = 3; TYPE_UINT64 = 4; TYPE_INT32 = 5; TYPE_FIXED64 = 6; TYPE_FIXED32 = 7;
        TYPE_BOOL = 8; TYPE_STRING = 9; TYPE_GROUP = 10; TYPE_MESSAGE = 11; TYPE_BYTES = 12;
        TYPE_UINT32 = 13; TYPE_ENUM = 14; TYPE_SFIXED32 = 15; TYPE_SFIXED64 = 16;
        TYPE_SINT32 = 17; TYPE_SINT64 = 18; } enum Cardinality { CARDINALITY_UNKNOWN = 0;
        CARDINALITY_OPTIONAL = 1; CARDINALITY_REQUIRED = 2; CARDINALITY_REPEATED = 3; }
        Kind kind = 1; Cardinality cardinality = 2; int32 number = 3; string name = 4;
        string type_url = 6; int32 oneof_index = 7; bool packed = 8;
        repeated Option options = 9; string json_name = 10; string default_value = 11; }
      message Enum { string name = 1; repeated EnumValue enumvalue = 2;
        repeated Option options = 3; SourceContext source_context = 4; Syntax syntax = 5; }
      message EnumValue { string name = 1; int32 number = 2; repeated Option options = 3; }
      message Option { string name = 1; Any value = 2; }
      enum Syntax { SYNTAX_PROTO2 = 0; SYNTAX_PROTO3 = 1; })"},
    {"google/protobuf/api.proto", R"(
      syntax = "proto3"; package google.protobuf;
      import "google/protobuf/source_context.proto";
      import "google/protobuf/type.proto";
      message Api { string name = 1; repeated Method methods = 2; repeated Option options = 3;
        string version = 4; SourceContext source_context = 5; repeated Mixin mixins = 6;
        Syntax syntax = 7; }
      message Method { string name = 1; string request_type_url = 2; bool request_streaming = 3;
        string response_type_url = 4; bool response_streaming = 5; repeated Option options = 6;
        Syntax syntax = 7; }
      message Mixin { string name = 1; string root = 2; })"},
};

const pb::DescriptorPool* NewWellKnownPool() {
  auto* pool = new pb::DescriptorPool;
  for (const pb::Descriptor* type :
       {pb::Any::descriptor(), pb::Duration::descriptor(), pb::Empty::descriptor(),
        pb::FieldMask::descriptor(), pb::SourceContext::descriptor(), pb::Struct::descriptor(),
        pb::Timestamp::descriptor(), pb::BoolValue::descriptor()}) {
    pb::FileDescriptorProto file;
    type->file()->CopyTo(&file);
    CATAMARAN_CHECK(pool->BuildFile(file) != nullptr, "the library's own file is valid");
  }
  for (const auto& [name, text] : kGrowingFiles) {
    pb::FileDescriptorProto file;
    FileErrors errors(name);
    file.set_name(name);
    CATAMARAN_CHECK(ParseProtoText(text, /*can_be_empty=*/false, &errors, &file).ok() &&
                        pool->BuildFileCollectingErrors(file, &errors) != nullptr,
                    FromAbsl(errors.status().message()));
  }
  return pool;
}

const pb::DescriptorPool& WellKnownPool() {
  static const pb::DescriptorPool* const pool = NewWellKnownPool();
  return *pool;
}

}  // namespace

const pb::FileDescriptor* WellKnownFile(std::string_view name) {
  return WellKnownPool().FindFileByName(std::string(name));
}

const pb::Descriptor& StandardTypeOf(const pb::Message& options) {
  return *WellKnownPool().FindMessageTypeByName(options.GetDescriptor()->full_name());
}

}  // namespace catamaran::schema::protobuf
