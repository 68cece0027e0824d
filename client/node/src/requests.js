// The requests of `Admin.call`. Protobuf would drop a misspelled field, such as `validateOnly`, without a word.
import protobuf from 'protobufjs';
import { choice, INT32_MAX, integer, invalid, text } from './checks.js';
import { root } from './wire.js';

/** @type {Map<string, protobuf.Method>} the calls without streams, by "Service/Method" */
const METHODS = new Map();
for (const service of /** @type {protobuf.Namespace} */ (root.lookup('catamaran.v1')).nestedArray) {
  for (const method of service instanceof protobuf.Service ? service.methodsArray : []) {
    if (!method.requestStream && !method.responseStream) METHODS.set(`${service.name}/${method.name}`, method);
  }
}

/** @type {Record<string, (name: string, value: any) => unknown>} */
const SCALARS = {
  bool: (name, value) => (typeof value === 'boolean' ? value : refuse(name, value, 'true or false')),
  bytes: (name, value) => (value instanceof Uint8Array ? value : refuse(name, value, 'a Buffer')),
  double: (name, value) => (typeof value === 'number' ? value : refuse(name, value, 'a number')),
  int32: (name, value) => integer(name, value, -INT32_MAX - 1),
  int64: (name, value) => integer(name, value, Number.MIN_SAFE_INTEGER, Number.MAX_SAFE_INTEGER),
  string: text,
  uint32: (name, value) => integer(name, value, 0, 2 ** 32 - 1),
  uint64: (name, value) => integer(name, value, 0, Number.MAX_SAFE_INTEGER),
};

/** @type {(name: string, value: unknown, valid: string) => never} */
const refuse = (name, value, valid) => { throw invalid(name, value, valid); };

/** @type {(name: string, value: any) => [string, unknown][]} */
function entriesOf(name, value) {
  const prototype = value instanceof Object && Object.getPrototypeOf(value);
  return prototype === Object.prototype ? Object.entries(value) : refuse(name, value, 'a plain object');
}

/** @type {(field: protobuf.FieldBase, value: any) => unknown} */
function single(field, value) {
  const { name, resolvedType: type } = field;
  if (type instanceof protobuf.Type) return checked(type, value);
  return type instanceof protobuf.Enum ? choice(name, value, type.values) : SCALARS[field.type](name, value);
}

/**
 * Protobuf would take any other text for the number 0.
 * @type {(field: protobuf.FieldBase, key: string) => unknown}
 */
function keyOf(field, key) {
  const { name, keyType } = /** @type {protobuf.MapField} */ (field);
  return SCALARS[keyType](`a key of ${name}`, keyType !== 'string' && /^-?\d+$/.test(key) ? Number(key) : key);
}

/**
 * Returns a copy with numbers for the names of enums. A field that is null or undefined isn't set.
 * @type {(type: protobuf.Type, given: unknown) => Record<string, unknown>}
 */
function checked(type, given) {
  /** @type {Record<string, unknown>} */
  const fields = {};
  for (const [name, value] of entriesOf(type.name, given)) {
    if (!Object.hasOwn(type.fields, name)) refuse('the field', name, `one of ${Object.keys(type.fields).join(', ')}`);
    // A mistyped property would delete the key.
    if (value === undefined && type.name === 'KeyChange' && name === 'value') {
      refuse(name, value, 'a Buffer, or null to delete the key');
    }
    if (value === null || value === undefined) continue;
    const field = type.fields[name].resolve();
    const rival = field.partOf?.oneof.find((other) => other in fields);
    if (rival) refuse('the field', name, `either it or ${rival}`);
    if (field.map) {
      const entries = entriesOf(name, value).map(([key, each]) => [keyOf(field, key), single(field, each)]);
      fields[name] = Object.fromEntries(entries);
    } else if (field.repeated) {
      fields[name] = Array.isArray(value) ? value.map((each) => single(field, each)) : refuse(name, value, 'an array');
    } else {
      fields[name] = single(field, value);
    }
  }
  return fields;
}

/**
 * Returns the checked fields of a request, and what its proto file says about repeating it.
 * @param {string} name "Service/Method"
 * @param {object} request
 */
export function prepare(name, request) {
  const method = METHODS.get(name) ?? refuse('the method', name, "one without streams, such as 'BrokerService/ListBrokers'");
  const type = root.lookupType(`catamaran.v1.${method.requestType}`);
  /** @type {string | undefined} */
  const idempotency = method.options?.idempotency_level;
  return { fields: checked(type, request), hasId: 'request_id' in type.fields, idempotency };
}
