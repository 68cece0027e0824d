"""Schemas whose texts and ids could depend on the version of a library, for mixed_test.py."""

import json

PROTOBUF = [
    # Options, comments, maps, oneofs, optional fields, well-known types and a service.
    r'''// A comment before everything.
    syntax = "proto3";
    package shop.v1;
    import "google/protobuf/any.proto"; import "google/protobuf/duration.proto"; import "google/protobuf/empty.proto";
    import "google/protobuf/field_mask.proto"; import "google/protobuf/struct.proto";
    import "google/protobuf/timestamp.proto"; import public "google/protobuf/wrappers.proto";
    import "google/type/money.proto";
    option java_package = "com.example.shop"; option java_multiple_files = true; option go_package = "shop/v1;shop";
    option optimize_for = CODE_SIZE; option cc_enable_arenas = true;
    /* An order. */
    message Order {
      option deprecated = true;
      reserved 4, 20 to 29, 1000 to max; reserved "old", "older";
      string id = 1 [json_name = "ID"];  // after a field
      optional int64 count = 2 [jstype = JS_STRING];
      map<string, Line> lines = 3;
      oneof payment { string card = 5; google.type.Money cash = 6; }
      repeated sint32 sizes = 7 [packed = false, deprecated = true];
      google.protobuf.Timestamp at = 8; google.protobuf.Duration took = 9; google.protobuf.Any extra = 10;
      google.protobuf.Struct free = 11; google.protobuf.FieldMask mask = 12; google.protobuf.StringValue note = 13;
      optional State state = 14; string cord = 15 [ctype = CORD];
      message Line { .shop.v1.Order.State state = 1; map<int32, bytes> parts = 2; }
      enum State { option allow_alias = true; NEW = 0; OPEN = 0; DONE = -1 [deprecated = true]; reserved 5 to 9; }
    }
    service Shop {
      rpc Place(Order) returns (google.protobuf.Empty) { option idempotency_level = IDEMPOTENT; }
      rpc Watch(stream Order) returns (stream Order);
    }''',
    # Defaults, groups and extensions.
    r'''syntax = "proto2";
    message Car {
      required string name = 1 [default = "a \"b\"\n\303\244 'c'"]; optional bytes raw = 2 [default = "\0\x01\377"];
      optional double far = 3 [default = 1e100]; optional float third = 4 [default = 0.333333343];
      optional double most = 5 [default = inf]; optional float none = 6 [default = nan];
      optional double zero = 7 [default = -0.0]; optional int64 least = 8 [default = -9223372036854775808];
      optional uint32 mask = 9 [default = 0xFF]; optional Fuel fuel = 10 [default = GAS];
      optional bool sold = 11 [default = true]; optional double tenth = 12 [default = 0.1];
      repeated group Wheel = 13 { optional int32 size = 1 [default = 017]; }
      repeated fixed64 trips = 14 [packed = true]; optional Car trailer = 15 [lazy = true];
      extensions 100 to 199;
      enum Fuel { OIL = 1; GAS = 2; }
    }
    extend Car { optional string colour = 100 [default = "red"]; }''',
    # Custom options of all kinds.
    r'''syntax = "proto3";
    package rules;
    import "google/protobuf/descriptor.proto"; import "confluent/meta.proto";
    message Rule { double min = 1; repeated string tags = 2; Rule inner = 3; map<string, int32> weights = 4; }
    extend google.protobuf.FieldOptions { Rule rule = 50001; repeated int32 codes = 50002; float scale = 50003; }
    extend google.protobuf.MessageOptions { string table = 50004; }
    message Row {
      option (table) = "rows" ".v1";
      int32 a = 1 [(rule) = { min: 1.5 tags: ["x", "y"] inner { min: -inf } weights { key: "k" value: 1 } }];
      int32 b = 2 [(rule).min = 2, (codes) = 1, (codes) = -2, (scale) = 0.1];
      string c = 3 [(confluent.field_meta) = { doc: "personal" tags: "PII" }];
    }''',
    # Options that only a newer protobuf knows.
    '''syntax = "proto2";
    message Secret {
      optional string word = 1 [debug_redact = true, retention = RETENTION_SOURCE, targets = TARGET_TYPE_FIELD];
      extensions 10 to 20 [verification = UNVERIFIED];
    }''',
]
# What one version of protobuf accepts, and the other doesn't. Both builds must accept it, or refuse it.
DISPUTED_PROTOBUF = [
    'edition = "2023"; message M { int32 a = 1; }',
    'edition = "2024"; export message M { int32 a = 1 [features.field_presence = IMPLICIT]; }',
    'syntax = "proto3"; option features.field_presence = EXPLICIT; message M { int32 a = 1; }',
    'syntax = "proto3"; option php_generic_services = true; message M { int32 a = 1; }',
    'syntax = "proto3"; message M { reserved a; int32 b = 1; }',
    'syntax = "proto3"; message M { int32 a = 1 [json_name = "x"]; int32 b = 2 [json_name = "x"]; }',
    'syntax = "proto3"; message M { int32 foo_bar = 1; int32 Foobar = 2; }',
    'syntax = "proto2"; enum E { E_A = 0; a = 1; } message M { optional E e = 1; }',
    'syntax = "proto3"; import "google/protobuf/cpp_features.proto"; message M { int32 a = 1; }',
    'syntax = "proto3"; import "google/protobuf/descriptor.proto"; message M { google.protobuf.FeatureSet a = 1; }',
    'syntax = "proto3"; import "google/protobuf/type.proto"; message M { google.protobuf.Type a = 1; }',
    "message WithoutSyntax { optional int32 a = 1; }",
]
AVRO = {
    "type": "record", "name": "Trip", "namespace": "fleet", "doc": 'A "trip", für ☃', "aliases": ["Ride"], "owner": [1],
    "fields": [
        {"name": "id", "type": {"type": "string", "logicalType": "uuid"}},
        {"name": "price", "type": {"type": "bytes", "logicalType": "decimal", "precision": 9, "scale": 2},
         "default": "ÿ\u0000"},
        {"name": "far", "type": "double", "default": 1e100, "order": "descending"},
        {"name": "tenth", "type": "float", "default": 0.1},
        {"name": "least", "type": "long", "default": -2**63},
        {"name": "tags", "type": {"type": "map", "values": {"type": "array", "items": "int"}}, "default": {"a": [1]}},
        {"name": "state", "type": {"type": "enum", "name": "State", "symbols": ["NEW", "DONE"], "default": "NEW"}},
        {"name": "next", "type": ["null", "Trip", {"type": "fixed", "name": "Hash", "size": 16}], "default": None},
    ],
}
JSON = {
    "$schema": "http://json-schema.org/draft-07/schema#", "$comment": "für ☃", "type": "object", "required": ["id"],
    "definitions": {"share": {"type": "number", "multipleOf": 0.01, "maximum": 1e100, "default": 0.1}},
    "properties": {"id": {"type": "string", "pattern": r"^\p{Lu}[a-z\d]{2,}$"},
                   "part": {"oneOf": [{"$ref": "#/definitions/share"}, {"enum": [None, 2**64, -0.0]}]}},
    "patternProperties": {"^x-": {"type": "array", "uniqueItems": True}}, "additionalProperties": False,
}

# The type and the text of each.
VALID = [*(("PROTOBUF", text) for text in PROTOBUF), ("AVRO", json.dumps(AVRO)), ("JSON", json.dumps(JSON))]
DISPUTED = [("PROTOBUF", text) for text in DISPUTED_PROTOBUF]
