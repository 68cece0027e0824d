// Runs a Router and its sessions against a model of the brokers: with random faults, and in stories.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { CatamaranError, ConnectionError } from '../src/errors.js';
import { Router } from '../src/router.js';
import { Cluster, MESSAGE_BYTES_MAX, NO_SUCH_PARTITION } from './cluster_model.mjs';
import { forEachSeed } from './seeds.mjs';

const LIMITS = { batchBytes: undefined, lingerMs: 5, deliveryTimeoutMs: 1_000_000, writeToLeaders: true };
const ANY = 'any';

/** Does for a Router what a Sender does, with streams of the model. */
class Client {
  now = 0;
  /** @type {any[]} */
  records = [];
  /** @type {Map<any, any>} by route */
  streams = new Map();
  /** @type {Map<string, 'silent' | 'refusing' | 'other cluster' | 'other broker'>} what is at an address instead */
  strangers = new Map();
  /** @type {string[]} where each stream went */
  opened = [];

  /** @param {Cluster} cluster */
  constructor(cluster, limits = {}) {
    this.cluster = cluster;
    this.router = new Router('t', { ...LIMITS, ...limits }, (/** @type {any} */ record, result) => {
      assert.equal(record.result, undefined, 'a record has one result');
      record.result = result;
    });
  }

  add(fields = {}) {
    /** @type {any} */
    const record = { number: this.records.length, size: 10, weight: 15, ...fields };
    this.records.push(record);
    this.router.add(record, this.now);
    return record;
  }

  send() {
    this.router.flow(this.now++, (route, batch) => {
      const stream = this.streams.get(route);
      assert.ok(!stream.stranger, 'no record goes to a stranger');
      assert.ok(batch.bytes <= MESSAGE_BYTES_MAX);
      for (const record of batch.entries) record.via = stream.address;
      this.cluster.receive(stream, batch);
    });
    for (const route of this.router.routes) {
      if (route.hangsUp(this.now)) this.end(route, undefined);
      else if (!this.streams.has(route) && route.wantsStream(this.now)) this.#open(route);
    }
  }

  receive(route) {
    const event = this.streams.get(route)?.out.shift();
    if (event && !event.response) this.end(route, event.failure);
    if (!event?.response) return;
    try {
      this.router.onResponse(route, event.response);
    } catch (error) {
      if (!this.streams.get(route).stranger) throw error;
      this.end(route, new ConnectionError('a stranger'));
    }
  }

  end(route, failure) {
    const stream = this.streams.get(route);
    if (!this.streams.delete(route)) return;
    if (!stream.isOver) this.cluster.frozen.push(stream);
    this.router.onEnd(route, failure, this.now);
  }

  expire() {
    for (const route of this.router.expire(this.now)) this.end(route, new ConnectionError('canceled'));
  }

  /** Runs for some milliseconds, in which the brokers answer all but the messages for one partition. */
  run(stalled = -1) {
    for (let i = 0; i < 20; i++) {
      this.send();
      for (const [route, stream] of [...this.streams]) {
        const index = stream.in.findIndex(({ partition }) => partition !== stalled);
        if (index >= 0) this.cluster.step(stream, index, 0);
        else this.cluster.respond(stream);
        while (this.streams.has(route) && stream.out.length > 0) this.receive(route);
      }
    }
  }

  /** Adds a record for partition 0, runs, and returns where the record went. */
  probe() {
    const record = this.add({ partition: 0 });
    this.run();
    return record.result?.reason ?? record.via;
  }

  /** Breaks the connections to an address. */
  cut(address) {
    for (const [route, stream] of [...this.streams]) if (stream.address === address) this.end(route, new ConnectionError(''));
  }

  #open(route) {
    const address = route.begin(this.now)?.text ?? ANY;
    const id = this.cluster.addresses.indexOf(address);
    const stranger = address !== ANY && id < 0 ? 'other broker' : this.strangers.get(address);
    const failure = stranger === 'silent' ? new ConnectionError('silent') : new CatamaranError('PERMISSION_DENIED', '');
    const identity = { broker_id: stranger === 'other broker' ? 9 : id, ...(stranger === 'other cluster' && { cluster_id: 'x' }) };
    const stream = stranger === 'silent' || stranger === 'refusing'
      ? { in: [], out: [{ failure }], isOver: true } : this.cluster.open(route.session.resume, identity);
    this.streams.set(route, Object.assign(stream, { address, stranger }));
    this.opened.push(address);
  }
}

let storedByLeaders = 0;

function simulate(random, seed) {
  const cluster = new Cluster();
  const client = new Client(cluster, { batchBytes: seed % 3 === 0 ? 60 : undefined });
  const { records, router } = client;
  // Bad records or broken streams alone never cost another record.
  const [hasBadRecords, breaks, losesSessions] = [[1, 0, 0], [0, 1, 0], [1, 1, 0], [1, 1, 1]][random(4)];
  const isBad = (oneIn) => hasBadRecords && random(oneIn) === 0;
  const pick = (list) => list[random(list.length)];
  const withStream = (act) => () => client.streams.size > 0 && act(...pick([...client.streams]));

  const add = () => client.add({
    keyHash: random(2) ? random(7) : undefined,
    partition: isBad(60) ? NO_SUCH_PARTITION : [undefined, undefined, 0, 1][random(seed % 2 ? 4 : 1)],
    size: isBad(50) ? 200 : 10,
    isBad: isBad(25),
  });
  const receive = withStream((route) => client.receive(route));
  const step = withStream((_, stream) => stream.topic && cluster.step(stream, random(9), random(3)));
  const change = (act) => () => {
    act();
    cluster.revision++;
  };
  const faults = [
    withStream((route) => breaks && client.end(route, new ConnectionError('broken'))),
    withStream((_, stream) => breaks && cluster.end(stream, random(4), new CatamaranError('SHUTTING_DOWN', ''), !random(2))),
    withStream((_, stream) => breaks && cluster.endEarly(stream)),
    withStream((_, stream) => cluster.respond(stream)),
    change(() => { cluster.leaders[random(6)] = random(4); }),
    change(() => { cluster.addresses[1 + random(3)] = `new:${1 + cluster.revision}`; }),
    change(() => cluster.topic.logs.length === 6 || cluster.topic.logs.push([])),
    () => client.strangers.set(pick(cluster.addresses), pick(['silent', 'refusing', 'other cluster', 'other broker'])),
    () => client.strangers.clear(),
    () => { client.now += pick([200, 200, 61_000]); },
    // The topic's settings change, so that records which might be stored are refused from now on.
    () => losesSessions && records.forEach((record) => { record.isBad ||= isBad(5); }),
    () => losesSessions && cluster.fenced.add(cluster.producers.length - 1 - random(3)),
    change(() => losesSessions && cluster.topics.push({ id: `${cluster.topics.length}`, logs: [[], [], []].slice(random(2)) })),
    () => {
      if (losesSessions) client.now += LIMITS.deliveryTimeoutMs / 2;
      if (losesSessions) client.expire();
    },
  ];
  const usual = [add, () => client.send(), step, step, receive, receive, receive, () => random(8) === 0 && cluster.wake()];
  for (let i = 0; i < 800; i++) pick(random(15) === 0 ? faults : usual)();
  for (let i = 0; router.hasRecords; i++) {
    assert.ok(i < 50_000, 'all records get their results once the faults end');
    pick(usual.slice(1))();
  }

  const logs = cluster.topics.flatMap((topic) => topic.logs.map((log, partition) => ({ log, partition })));
  const places = new Map(logs.flatMap(({ log, partition }) => log.map((record, offset) => [record, { partition, offset }])));
  assert.equal(places.size, logs.flatMap(({ log }) => log).length, 'nothing is stored twice');
  for (const { log } of logs) {
    const numbers = log.filter(({ result }) => !(result instanceof Error)).map(({ number }) => number);
    assert.deepEqual(numbers, [...numbers].sort((a, b) => a - b), 'acknowledged records keep their order');
  }
  for (const record of records) {
    const { result, partition, size } = record;
    const place = places.get(record);
    if (result instanceof CatamaranError) {
      assert.ok(result.outcome === 'unknown' || !place, "a rejected record isn't stored");
      const isHopeless = record.isBad || partition === NO_SUCH_PARTITION || size > MESSAGE_BYTES_MAX;
      const isNeeded = result.outcome === 'rejected' ? isHopeless : hasBadRecords && breaks;
      assert.ok(losesSessions || isNeeded, `needless ${result.reason}`);
    } else {
      const isThere = place && place.partition === result.partition && [place.offset, -1].includes(result.offset);
      assert.ok(isThere, 'a record is where its result says');
      assert.equal(result.partition, partition ?? result.partition);
      if (record.via !== ANY) storedByLeaders++;
    }
  }
}

it('stores each record once and in order, or says truly why not', () => {
  forEachSeed(1_000, simulate);
  assert.ok(process.env.SEED || storedByLeaders > 10_000, `only ${storedByLeaders} records went to leaders`);
});

/** Returns a client whose records for partition 0 go to broker 1. */
function started(limits = {}) {
  const cluster = new Cluster();
  const client = new Client(cluster, limits);
  assert.equal(client.probe(), ANY);
  return { cluster, client };
}

const outcomes = (records) => records.map(({ result }) => result?.reason ?? result?.partition);

it('opens a session only for the leaders that it needs, and none if it is told so', () => {
  for (const [writeToLeaders, opened] of /** @type {const} */ ([[true, [ANY, 'one:1']], [false, [ANY]]])) {
    const { client } = started({ writeToLeaders });
    assert.deepEqual([client.probe(), client.opened], [opened.at(-1), opened]);
  }
});

it('keeps to the shared session while a stranger has the address, and tries that less and less often', () => {
  for (const stranger of /** @type {const} */ (['silent', 'refusing', 'other cluster', 'other broker'])) {
    const client = new Client(new Cluster());
    client.strangers.set('one:1', stranger);
    while (client.now < 1_000) assert.equal(client.probe(), ANY);
    assert.deepEqual(client.opened, [ANY, ...Array(4).fill('one:1')]);
    client.strangers.clear();
    client.now += 1_000;
    assert.deepEqual([client.probe(), client.probe()], [ANY, 'one:1']);
  }
});

it('moves a partition only after its messages in doubt have made a detour, and then ends that stream', () => {
  const { cluster, client } = started();
  const inDoubt = client.add({ partition: 0 });
  client.run(0);
  client.strangers.set('one:1', 'silent');
  client.cut('one:1');
  const next = client.add({ partition: 0 });
  client.run(0);
  assert.deepEqual([inDoubt.via, next.via, client.streams.size], [ANY, undefined, 2]);
  cluster.wake();
  client.run();
  assert.deepEqual([cluster.topic.logs[0], client.streams.size], [client.records, 1]);
});

it('fails no record in doubt for the error of a stranger that has taken a trusted address', () => {
  const { cluster, client } = started();
  const inDoubt = client.add({ partition: 0 });
  client.run(0);
  client.strangers.set('one:1', 'refusing');
  cluster.end([...client.streams.values()][1], 1, new CatamaranError('OUTCOME_UNKNOWN', ''));
  client.run();
  assert.deepEqual([outcomes([inDoubt]), cluster.topic.logs[0]], [[0], client.records]);
});

it('follows a leader to its new address, and a partition to its new leader', () => {
  const { cluster, client } = started();
  for (const [address, change] of /** @type {const} */ ([
    ['new:1', () => { cluster.addresses[1] = 'new:1'; }], ['two:1', () => { cluster.leaders[0] = 2; }],
  ])) {
    change();
    cluster.revision++;
    client.run();
    assert.deepEqual([client.probe(), client.probe()], [ANY, address]);
  }
  assert.ok([...client.streams.values()].every(({ address }) => address !== 'one:1'));
});

it("ends an idle leader's stream, and still trusts it", () => {
  const { client } = started();
  client.now += 60_000;
  client.run();
  assert.deepEqual([client.streams.size, client.probe()], [1, 'one:1']);
});

it('lets other partitions pass one that stalls', () => {
  const { client } = started({ writeToLeaders: false });
  for (let i = 0; i < 100; i++) client.add({ partition: 0 });
  client.run(0);
  const other = client.add({ partition: 1 });
  client.run(0);
  assert.deepEqual(outcomes([client.records[1], other]), [undefined, 1]);
});

it('lets another partition pass a large record that waits for the window only once', () => {
  const { client } = started({ writeToLeaders: false });
  client.add({ partition: 0 });
  client.run(0);
  const [large, , small] = [{ partition: 1, size: 400, weight: 400 }, { partition: 0 }, { partition: 0 }].map((fields) => {
    const record = client.add(fields);
    client.run(0);
    return record;
  });
  assert.deepEqual([large.result, small.via], [undefined, undefined]);
  client.run();
  assert.deepEqual(outcomes([large, small]), ['REQUEST_TOO_LARGE', 0]);
});

it('lets other partitions pass a large record that waits for a stalled one', () => {
  const { client } = started({ writeToLeaders: false });
  const [, large, ...small] = [{ partition: 0 }, { partition: 1, size: 400, weight: 400 }, { partition: 0 }, { partition: 0 }].map((fields) => {
    const record = client.add(fields);
    client.run(0);
    return record;
  });
  assert.equal(small[1].via, undefined);
  client.now += 5_000;
  client.run(0);
  assert.deepEqual([large.via, large.result, small[1].via], [undefined, undefined, ANY]);
  client.run();
  assert.deepEqual(outcomes([large]), ['REQUEST_TOO_LARGE']);
});

it('lets a partition rest that has ended the stream, and names that cause at the delivery timeout', () => {
  const { cluster, client } = started({ writeToLeaders: false, deliveryTimeoutMs: 20 });
  const refused = client.add({ partition: 0 });
  client.send();
  cluster.endEarly([...client.streams.values()][0]);
  const other = client.add({ partition: 1 });
  client.run();
  client.expire();
  assert.deepEqual(outcomes([refused, other]), ['NOT_ENOUGH_REPLICAS', 1]);
});

it("fills batches up to the topic's limit or the option, and gives records without a key to each partition in turn", () => {
  for (const [batchBytes, size] of [[undefined, 6], [100, 10]]) {
    const client = new Client(new Cluster(), { batchBytes });
    for (let i = 0; i < 25; i++) client.add();
    client.run();
    assert.deepEqual(outcomes(client.records), client.records.map((_, i) => Math.floor(i / Number(size)) % 2));
  }
});

it('waits for more records only while others are on their way, and not after a flush', () => {
  const { client } = started({ lingerMs: 500, writeToLeaders: false });
  const [first, second] = [0, 1].map(() => {
    const record = client.add({ partition: 0 });
    client.run(0);
    return record;
  });
  assert.deepEqual([first.via, second.via], [ANY, undefined]);
  client.router.flush(client.now);
  client.send();
  assert.equal(second.via, ANY);
});

it('keeps filling a batch while five of its partition have no answer', () => {
  const { client } = started({ writeToLeaders: false });
  for (let i = 0; i < 7; i++) {
    client.add({ partition: 0 });
    client.run(0);
  }
  assert.deepEqual(client.records.slice(1).map(({ via }) => via), [...Array(5).fill(ANY), undefined, undefined]);
  client.run();
  assert.deepEqual(outcomes(client.records), Array(8).fill(0));
});

it('chooses among the partitions that the topic has now, also after a time without streams', () => {
  const { cluster, client } = started();
  for (const address of [ANY, 'one:1']) client.cut(address);
  cluster.topic.logs.push([]);
  const record = client.add({ keyHash: 2 });
  client.run();
  assert.deepEqual(outcomes([record]), [2]);
});

it('takes records to the partitions of a new topic, unless the old one might have them', () => {
  const { cluster, client } = started();
  const inDoubt = client.add({ keyHash: 2 });
  client.run(0);
  client.cut('one:1');
  cluster.topics.push({ id: 'new', logs: [[], [], []] });
  cluster.revision++;
  const others = [client.add({ keyHash: 2 }), client.add({ keyHash: 3 })];
  client.run();
  assert.deepEqual(outcomes([inDoubt, ...others]), ['OUTCOME_UNKNOWN', 2, 0]);
});

it('gives brokers a second to learn of a new topic', () => {
  const client = new Client(new Cluster());
  const record = client.add();
  const [shared] = client.router.routes;
  for (const now of [0, 999]) client.router.onEnd(shared, new CatamaranError('UNKNOWN_TOPIC', ''), now);
  assert.equal(record.result, undefined);
  client.router.onEnd(shared, new CatamaranError('UNKNOWN_TOPIC', ''), 1000);
  assert.equal(record.result.reason, 'UNKNOWN_TOPIC');
});
