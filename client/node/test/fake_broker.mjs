// A server of @grpc/grpc-js whose streams a test answers by hand.
import { execFile } from 'node:child_process';
import { EventEmitter, on } from 'node:events';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import grpc from '@grpc/grpc-js';
import loader from '@grpc/proto-loader';

const SERVICES = ['cluster', 'group', 'producer', 'queue', 'transaction'];
/** @type {any} */
export const services = loader.loadSync(SERVICES.map((name) => `catamaran/v1/${name}_service.proto`), {
  includeDirs: [fileURLToPath(new URL('../proto', import.meta.url))], keepCase: true, longs: String,
});

/** An error as a broker sends it: a google.rpc.Status with an ErrorInfo. */
export function refusal(reason, values = {}) {
  const field = (number, ...parts) => {
    const content = Buffer.concat(parts.map((part) => Buffer.from(part)));
    return Buffer.concat([Buffer.of(number << 3 | 2, content.length), content]);
  };
  const entries = Object.entries(values).map(([key, value]) => field(3, field(1, key), field(2, value)));
  const metadata = new grpc.Metadata();
  metadata.set('grpc-status-details-bin',
    field(3, field(1, 'type.googleapis.com/google.rpc.ErrorInfo'), field(2, field(1, reason), ...entries)));
  return { code: grpc.status.UNAUTHENTICATED, details: `It is ${reason}.`, metadata };
}

/** Returns a function that waits for the next event, and misses none. */
function reader(emitter, event) {
  const events = on(emitter, event);
  return async () => (await events.next()).value[0];
}

export class FakeBroker {
  address = '';
  /** @type {string[]} what it reports as the cluster's brokers */
  addresses = [];
  clusterId = 'ours';
  /** @type {(string | undefined)[]} the cluster that each call has expected */
  expected = [];
  #server = new grpc.Server();
  #arrivals = new EventEmitter();
  /** Waits for the next call. */
  accept = reader(this.#arrivals, 'call');

  /** Starts a broker that lives as long as the test. */
  static async start(test) {
    const broker = new FakeBroker();
    const server = broker.#server;
    const arrive = (call) => broker.#arrivals.emit('call', call);
    /** Refuses the calls that expect another cluster. */
    const checked = (serve) => (call, answer) => {
      const [id] = call.metadata.get('catamaran-cluster-id');
      broker.expected.push(id);
      if (id === undefined || id === broker.clusterId) serve(call, answer);
      else if (answer) answer(refusal('LEADER_UNKNOWN'));
      else call.emit('error', refusal('LEADER_UNKNOWN'));
    };
    const stream = checked((call) => arrive({
      read: reader(call, 'data'),
      write: (...responses) => responses.forEach((response) => call.write(response)),
      fail: (reason, values) => call.emit('error', refusal(reason, values)),
      end: () => call.end(),
      halfClosed: new Promise((resolve) => { call.on('end', resolve); }),
    }));
    const unary = checked(({ request }, answer) => arrive({ request, answer }));
    server.addService(services['catamaran.v1.ProducerService'], { ProduceSession: stream, Produce: unary });
    server.addService(services['catamaran.v1.GroupService'], { Consume: stream });
    server.addService(services['catamaran.v1.QueueService'], { Receive: stream, RedriveQueue: unary, DescribeQueue: unary });
    server.addService(services['catamaran.v1.TopicService'], { CreateTopic: unary, ListTopics: unary });
    server.addService(services['catamaran.v1.TransactionService'], {
      Transact: unary, GetWriter: unary, ListTransactions: unary, DescribeTransaction: unary, AbortTransaction: unary,
    });
    server.addService(services['catamaran.v1.ClusterService'], {
      GetMetadata: checked((_, answer) => answer(null,
        { cluster_id: broker.clusterId, brokers: broker.addresses.map((address) => ({ address })) })),
    });
    const port = await promisify(server.bindAsync).call(server, '127.0.0.1:0', grpc.ServerCredentials.createInsecure());
    broker.address = `127.0.0.1:${port}`;
    test.after(() => broker.kill());
    return broker;
  }

  /** Waits for a ProduceSession, and answers its `open` with `resume` and further fields. */
  async acceptProducer(resume = {}, fields = {}) {
    const stream = await this.accept();
    stream.open = (await stream.read()).open;
    stream.write({
      message_id: -1, resume, window_bytes: 1 << 20, message_bytes_max: 4 << 20, partition_count: 1, alive_interval_ms: 60_000,
      cluster_id: this.clusterId, layout: { batch_bytes_max: 1 << 20 }, ...fields,
    });
    stream.store = ({ send }, offset) => stream.write({
      message_id: send.message_id ?? 0,
      results: [{ record_indexes: [...send.records.keys()], receipt: { base_offset: offset } }],
    });
    return stream;
  }

  /** Waits for a Consume, and assigns partition 0 of topic t. */
  async acceptMember(resumed = false) {
    const stream = await this.accept();
    stream.open = (await stream.read()).open;
    stream.write({ alive: { interval_ms: 60_000, resume_token: Buffer.from('token') } });
    await stream.read();
    stream.write({
      assignment: { member_id: 'm', member_epoch: 1, partitions: [{ topic: 't', partitions: [0] }], resumed },
    });
    stream.records = (id, ...offsets) => stream.write(
      { records: { message_id: id, topic: 't', records: offsets.map((offset) => ({ offset })) } });
    return stream;
  }

  kill() {
    this.#server.forceShutdown();
  }
}

/** Stops the clock. Returns a function that moves it, as work that blocks the event loop does. */
export function stopClock(test) {
  let now = Math.ceil(performance.now()); // with a fraction, a difference can be a bit more than the time that was added
  test.mock.method(performance, 'now', () => now);
  return (milliseconds) => { now += milliseconds; };
}

/** Runs a program with the library's exports, and `address`, in a new process. Resolves when that ends by itself. */
export function runProgram(address, source) {
  const prelude = `import { Admin, Consumer, Producer, QueueConsumer } from '${new URL('../index.js', import.meta.url)}';
    const address = '${address}';`;
  const options = { cwd: new URL('.', import.meta.url), timeout: 60_000 };
  return promisify(execFile)(process.execPath, ['--input-type=module', '--eval', prelude + source], options);
}
