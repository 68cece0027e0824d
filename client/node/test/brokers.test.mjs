// How clients find brokers, leave silent ones, and repeat calls.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { describe, it } from 'node:test';
import { Admin, CatamaranError, Consumer, Producer } from '../index.js';
import { parseAddress } from '../src/address.js';
import { Backoff, Brokers } from '../src/brokers.js';
import { ConnectionError } from '../src/errors.js';
import { Link, STAY_MS, TICK_MS } from '../src/link.js';
import { FakeBroker, refusal, runProgram, stopClock } from './fake_broker.mjs';

/** Returns the address of a server that accepts connections and says nothing, like a stopped process. */
async function startFrozen(test) {
  const server = createServer((socket) => socket.on('error', () => {}).unref()).listen(0, '127.0.0.1');
  await once(server, 'listening');
  test.after(() => server.close());
  return `127.0.0.1:${/** @type {any} */ (server.address()).port}`;
}

/** Returns a link whose time the test moves. */
function startLink(test, address, aliveIntervalMs = 1_000) {
  const brokers = new Brokers(address, {});
  let ends = 0;
  let onResponse = () => {};
  const link = new Link(brokers, 'GroupService/Consume', {
    isWanted: () => true,
    open: () => ({ open: {} }),
    onResponse({ alive }) {
      onResponse();
      return !alive;
    },
    onEnd: () => ends++,
    aliveIntervalMs: () => aliveIntervalMs,
  });
  test.after(() => {
    link.close();
    brokers.close();
  });
  link.wake();
  return {
    brokers,
    hear: (stream, response) => new Promise((resolve) => {
      onResponse = () => resolve(undefined);
      stream.write(response);
    }),
    /** Returns after how many seconds of silence the stream ends. */
    outwait() {
      let ticks = 0;
      for (const before = ends; ends === before && ticks < 1_000; ticks++) link.tick();
      return ticks * TICK_MS / 1_000;
    },
  };
}

describe('a stream', { timeout: 120_000 }, () => {
  it('ends after 5 s without a connection', async (test) => {
    assert.equal(startLink(test, await startFrozen(test)).outwait(), 5);
  });

  it('gets more time after each silence, until there is progress', async (test) => {
    const broker = await FakeBroker.start(test);
    const { hear, outwait } = startLink(test, broker.address);
    const limits = [];
    for (const response of [...Array(4).fill({ alive: {} }), { records: {} }]) {
      await hear(await broker.accept(), response);
      limits.push(outwait());
    }
    assert.deepEqual(limits, [5, 10, 20, 30, 5]);
  });

  it('keeps its first limit until the broker names an interval', async (test) => {
    const broker = await FakeBroker.start(test);
    const { hear, outwait } = startLink(test, broker.address, 0);
    await hear(await broker.accept(), { records: {} });
    assert.equal(outwait(), 5);
  });

  it('moves to a broker that the first one has reported', async (test) => {
    const [first, second] = [await FakeBroker.start(test), await FakeBroker.start(test)];
    first.addresses = [first.address, '', second.address];
    const { brokers, hear } = startLink(test, first.address);
    await hear(await first.accept(), { alive: {} });
    while (brokers.round === 1) await brokers.askMetadata([]);
    first.kill();
    assert.ok((await (await second.accept()).read()).open);
  });
});

describe('the id of the cluster', { timeout: 120_000 }, () => {
  /** Returns a link with a stream to the given broker, which has reported the other one. */
  async function start(test) {
    const [given, learned] = [await FakeBroker.start(test), await FakeBroker.start(test)];
    given.addresses = [given.address, learned.address];
    const link = startLink(test, given.address);
    const stream = await given.accept();
    await link.hear(stream, { alive: {} });
    while (link.brokers.round === 1) await link.brokers.askMetadata([]);
    return { ...link, given, learned, stream };
  }

  it('keeps a call and a stream away from another cluster at a learned address', async (test) => {
    const { brokers, given, learned, stream } = await start(test);
    learned.clusterId = 'other';
    const listed = brokers.call('TopicService/ListTopics', {}, 60_000);
    (await given.accept()).answer(refusal('SHUTTING_DOWN'));
    (await given.accept()).answer(null, {});
    await listed;
    stream.fail('SHUTTING_DOWN');
    await given.accept();
    assert.deepEqual([learned.expected, new Set(given.expected)], [['ours', 'ours'], new Set([undefined])]);
  });

  it('is learned again from a new cluster at the given address', async (test) => {
    const { brokers, hear, given, learned, stream } = await start(test);
    given.clusterId = learned.clusterId = 'new';
    given.addresses.push(given.address.replace('127.0.0.1', 'localhost'));
    test.mock.method(Math, 'random', () => 0); // keeps the reported order
    stream.fail('SHUTTING_DOWN');
    const second = await given.accept();
    await hear(second, { alive: {} });
    while (brokers.round === 2) await brokers.askMetadata([]);
    second.fail('SHUTTING_DOWN');
    await learned.accept();
    assert.deepEqual(learned.expected, ['ours', 'new']);
  });

  it("isn't sent to a leader whose address the user has given", async (test) => {
    const broker = await FakeBroker.start(test);
    const brokers = new Brokers(broker.address, {});
    test.after(() => brokers.close());
    brokers.start('ProducerService/ProduceSession', { onStart() {}, onResponse() {}, onEnd() {} },
      { address: parseAddress(broker.address, 'ours') });
    await broker.accept();
    assert.deepEqual(broker.expected, [undefined]);
  });
});

it('tries the other brokers before the reported address of the one that has failed', async (test) => {
  const [first, second] = [await FakeBroker.start(test), await FakeBroker.start(test)];
  test.mock.method(Math, 'random', () => 0); // keeps the reported order
  first.addresses = [first.address, second.address];
  const { brokers, hear, outwait } = startLink(test, first.address.replace('127.0.0.1', 'localhost'));
  await hear(await first.accept(), { alive: {} });
  while (brokers.round === 1) await brokers.askMetadata([]);
  outwait();
  assert.equal(await Promise.race([first, second].map((broker) => broker.accept().then(() => broker))), second);
});

describe('a producer whose stream fails', { timeout: 120_000 }, () => {
  /** Returns a function that ends the current stream with this notice, and tells whether the next has the same broker. */
  async function start(test) {
    const brokers = [await FakeBroker.start(test), await FakeBroker.start(test)];
    const producer = new Producer(brokers.map(({ address }) => address), { onWarning() {} });
    test.after(() => producer.close({ timeoutMs: 1 }).catch(() => {}));
    producer.send('t', { value: 'a' });
    const accept = (broker) => broker.acceptProducer().then((stream) => ({ broker, stream }));
    const next = new Map(brokers.map((broker) => [broker, accept(broker)]));
    let current = await Promise.race(next.values());
    return async (end) => {
      const { broker, stream } = current;
      next.set(broker, accept(broker));
      if (end) stream.write({ message_id: -2, end });
      stream.fail('LEADER_UNKNOWN');
      current = await Promise.race(next.values());
      return current.broker === broker;
    };
  }

  it('stays only with a broker whose notice allows it', async (test) => {
    const stays = await start(test);
    assert.deepEqual([await stays({}), await stays({ use_another_broker: true }), await stays()], [true, false, false]);
  });

  it('tries another broker if that goes on', async (test) => {
    const advance = stopClock(test);
    const stays = await start(test);
    assert.ok(await stays({}));
    advance(STAY_MS);
    assert.deepEqual([await stays({}), await stays({})], [false, true]);
  });
});

it('warns once of each unknown option', async (test) => {
  const { address } = await FakeBroker.start(test);
  const warnings = [];
  const options = { offsetReset: 'latest', instanceId: 'a', lingerMs: 1, onWarning: (text) => warnings.push(text) };
  await new Consumer(address, 'g', 't', options).close();
  await new Producer(address, { ...options, ...{ linger: 1 } }).close();
  assert.deepEqual(warnings.flatMap((text) => /option (\w+) is unknown/.exec(text)?.[1] ?? []), ['offsetReset', 'linger']);
});

describe('an admin', { timeout: 120_000 }, () => {
  it('repeats a change at another broker with the same id', async (test) => {
    const brokers = [await FakeBroker.start(test), await FakeBroker.start(test)];
    const admin = new Admin(brokers.map(({ address }) => address));
    const created = admin.createTopic('t', { configs: { 'retention.ms': 5 } });
    const calls = brokers.map(async (broker) => ({ broker, ...await broker.accept() }));
    const first = await Promise.race(calls);
    first.broker.kill();
    const second = await calls[1 - brokers.indexOf(first.broker)];
    assert.deepEqual([second.request, second.request.configs], [first.request, { 'retention.ms': '5' }]);
    second.answer(null, { topic: { name: 't', partitions: [{ leader: -1, replicas: [1] }] } });
    assert.deepEqual((await created).partitions, [{ partition: 0, leader: null, replicas: [1], inSyncReplicas: [] }]);
    await admin.close();
  });

  it('tells a change that was sent from one that was not', async (test) => {
    const frozen = new Admin(await startFrozen(test), { timeoutMs: 1 });
    await assert.rejects(frozen.createTopic('t'), { reason: 'DEADLINE_EXCEEDED', outcome: 'rejected' });
    const broker = await FakeBroker.start(test);
    const admin = new Admin(broker.address);
    const created = admin.createTopic('t');
    await broker.accept();
    await admin.close();
    await assert.rejects(created, { reason: 'OUTCOME_UNKNOWN' });
    await assert.rejects(admin.listTopics(), /closed/);
  });

  it('reads all pages, and then lets the process end', async (test) => {
    const broker = await FakeBroker.start(test);
    const ended = runProgram(broker.address, 'for (const { name } of await new Admin(address).listTopics()) console.log(name);');
    (await broker.accept()).answer(refusal('LEADER_UNKNOWN'));
    (await broker.accept()).answer(null, { topics: [{ name: 'a' }], next_page_token: 'more' });
    const { request, answer } = await broker.accept();
    answer(null, { topics: [{ name: request.page_token }] });
    assert.equal((await ended).stdout, 'a\nmore\n');
  });
});

it('pauses only after each broker was tried, and at most for a second unless the broker asks for more', () => {
  const backoff = new Backoff();
  const pauses = Array.from({ length: 30 }, () => backoff.pauseAfter(new ConnectionError(''), 3));
  assert.ok(pauses.every((pause, i) => (i % 3 === 2 ? pause > 0 && pause <= 1_000 : pause === 0)));
  assert.equal(backoff.pauseAfter(new CatamaranError('QUOTA_EXCEEDED', '', { retryDelayMs: 4_000 }), 3), 4_000);
});

it('gives each reason the properties in docs/errors.md', () => {
  const page = readFileSync(new URL('../../../docs/errors.md', import.meta.url), 'utf8');
  const rows = [...page.matchAll(/^\| `(\w+)` \| \w+ \| (yes|no) \| (\w+) \|/gm)];
  assert.ok(rows.length > 40);
  for (const [, reason, retriable, outcome] of rows) {
    const error = new CatamaranError(reason, '');
    assert.deepEqual([reason, error.retriable, error.outcome], [reason, retriable === 'yes', outcome]);
  }
});
