"""The HTTP interface as an OpenAPI 3.1 description: the routes of routes.json, and one for each method."""

import json
import pathlib

from descriptors import PACKAGE, Api, Enum, Field, Message, Method, Service

Json = dict[str, object]

ROUTES = pathlib.Path(__file__).with_name("routes.json")
SCALARS: dict[str, Json] = {
    "double": {"type": "number", "format": "double"},
    "int32": {"type": "integer", "format": "int32"},
    "uint32": {"type": "integer", "format": "uint32"},
    "int64": {"type": "string", "format": "int64"},
    "uint64": {"type": "string", "format": "uint64"},
    "bool": {"type": "boolean"},
    "string": {"type": "string"},
    "bytes": {"type": "string", "contentEncoding": "base64"},
}


def schema_of(type_name: str) -> Json:
    return SCALARS.get(type_name) or {"$ref": f"#/components/schemas/{type_name}"}


def describe_field(field: Field) -> Json:
    schema = schema_of(field.type)
    if field.is_map:
        schema = {"type": "object", "additionalProperties": schema}
    elif field.is_list:
        schema = {"type": "array", "items": schema}
    return {**schema, "description": field.comment}


def describe_message(message: Message) -> Json:
    properties = {field.name: describe_field(field) for field in message.fields}
    return {"type": "object", "description": message.comment, "properties": properties}


def describe_enum(enum: Enum) -> Json:
    values = [f"- `{value}`: {comment}" for value, comment in enum.values.items()]
    return {"type": "string", "description": "\n".join([enum.comment, "", *values]), "enum": list(enum.values)}


def describe_method(service: Service, method: Method) -> Json:
    media_type = "text/event-stream" if method.is_watch else "application/json"
    answer = "Server-sent events. The data of each is one answer." if method.is_watch else "The answer."
    return {
        "operationId": method.name,
        "tags": [service.name],
        "description": method.comment,
        "requestBody": {"required": True, "content": {"application/json": {"schema": schema_of(method.request)}}},
        "responses": {
            "200": {"description": answer, "content": {media_type: {"schema": schema_of(method.response)}}},
            "default": {"$ref": "#/components/responses/Error"},
        },
    }


def description(api: Api, version: str) -> str:
    document = json.loads(ROUTES.read_text(encoding="utf-8"))
    document["info"]["version"] = version
    for service in api.services:
        document["tags"].append({"name": service.name, "description": service.comment})
        for method in service.methods:
            path = f"/api/{PACKAGE}.{service.name}/{method.name}"
            document["paths"][path] = {"post": describe_method(service, method)}
    schemas = document["components"]["schemas"]
    schemas.update({message.name: describe_message(message) for message in api.messages})
    schemas.update({enum.name: describe_enum(enum) for enum in api.enums})
    return json.dumps(document, indent=1) + "\n"
