import assert from 'node:assert/strict';
import { test } from 'node:test';
import protobuf from 'protobufjs';
import { Admin } from '../index.js';
import { prepare } from '../src/requests.js';
import { root } from '../src/wire.js';

test('a request that protobuf would change in silence is refused', async () => {
  const admin = new Admin('localhost:1');
  /** @type {[string, any, RegExp][]} */
  const cases = [
    ['TopicService/DeleteTopic', { name: 'cars', validateOnly: true }, /field 'validateOnly'.*validate_only/],
    ['TopicService/DeleteTopic', { name: 'cars', validate_only: 'yes' }, /true or false/],
    ['TopicService/DeleteTopic', { name: 'cars', topic_id: 'abc' }, /a Buffer/],
    ['TopicService/DeleteTopic', 'cars', /a plain object/],
    ['TopicService/CreateTopic', { name: 'cars', partition_count: 2 ** 32 + 1 }, /an integer/],
    ['TopicService/CreateTopic', { name: 'cars', configs: new Map([['retention.ms', '1']]) }, /a plain object/],
    ['TopicService/CreateTopic', { name: 'cars', configs: { 'retention.ms': 1 } }, /a string/],
    ['SecurityService/DeleteAcls', { filters: [{ user: 'ada' }] }, /field 'user'/],
    ['SecurityService/DeleteAcls', { filters: [{ effect: 'ALLOW' }] }, /ACL_EFFECT_ALLOW/],
    ['TopicService/PreviewDeletion', { topics: [{ before_offsets: { all: 1 } }] }, /a key of before_offsets/],
    ['SecurityService/DeleteAcls', { filters: {} }, /an array/],
    ['TableService/WriteKeys', { topic: 't', changes: [{ key: Buffer.from('k'), value: undefined }] }, /null to delete/],
    ['ClusterService/WatchMetadata', {}, /without streams/],
    ['ListBrokers', {}, /BrokerService\/ListBrokers/],
  ];
  for (const [method, request, said] of cases) {
    await assert.rejects(admin.call(method, request), (error) => error instanceof TypeError && said.test(error.message));
  }
  await admin.close();
});

test('each field of each request can be set', () => {
  const SAMPLES = { bool: true, bytes: Buffer.of(1), string: 'a' };
  const samples = (type) => type.fieldsArray.flatMap((field) => {
    const { resolvedType } = field.resolve();
    let values = [SAMPLES[field.type] ?? 1];
    if (resolvedType instanceof protobuf.Enum) values = Object.keys(resolvedType.values);
    if (resolvedType instanceof protobuf.Type) values = samples(resolvedType);
    const shaped = (value) => (field.map ? { 7: value } : field.repeated ? [value] : value);
    return values.map((value) => ({ [field.name]: shaped(value) }));
  });
  let count = 0;
  const { nestedArray } = /** @type {protobuf.Namespace} */ (root.lookup('catamaran.v1'));
  for (const service of nestedArray.filter((each) => each instanceof protobuf.Service)) {
    for (const method of service.methodsArray.filter((each) => !each.requestStream && !each.responseStream)) {
      const type = root.lookupType(`catamaran.v1.${method.requestType}`);
      for (const request of samples(type)) {
        const { fields } = prepare(`${service.name}/${method.name}`, request);
        assert.deepEqual(type.toObject(type.decode(type.encode(fields).finish()), { longs: Number, enums: String }), request);
        count++;
      }
    }
  }
  assert.ok(count > 300);
});
