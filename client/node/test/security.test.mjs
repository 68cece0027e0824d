// Uses the package with a mock of a broker that has TLS.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import grpc from '@grpc/grpc-js';
import { consume, produce } from '../index.js';
import { refusal, services, stopClock } from './fake_broker.mjs';

describe('with TLS', { timeout: 120_000 }, () => {
  const folder = mkdtempSync(join(tmpdir(), 'catamaran-node-'));
  const caFile = join(folder, 'broker.pem');
  const server = new grpc.Server();
  const logins = []; // of all calls
  const ends = []; // the reasons with which the next calls end
  let address = '';
  let plainAddress = '';

  const note = ({ metadata }) => logins.push([...metadata.get('authorization'), ...metadata.get('catamaran-client-id')]);
  const send = (security, to = address) => produce(to, 'cars', [{}], { security });
  const listen = async (credentials) => `127.0.0.1:${await promisify(server.bindAsync).call(server, '127.0.0.1:0', credentials)}`;

  before(async () => {
    execFileSync('openssl', ('req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=broker -keyout key '
      + '-out broker.pem -addext subjectAltName=IP:127.0.0.1,DNS:brokers.example').split(' '), { cwd: folder, stdio: 'pipe' });
    server.addService(services['catamaran.v1.ProducerService'], {
      Produce(call, answer) {
        note(call);
        answer(ends.length > 0 ? refusal(ends.shift()) : null, {});
      },
    });
    server.addService(services['catamaran.v1.GroupService'], {
      Consume(call) {
        note(call);
        call.emit('error', refusal(ends.shift()));
      },
    });
    const own = { private_key: readFileSync(join(folder, 'key')), cert_chain: readFileSync(caFile) };
    address = await listen(grpc.ServerCredentials.createSsl(null, [own]));
    plainAddress = await listen(grpc.ServerCredentials.createInsecure());
  });

  after(() => {
    server.forceShutdown();
    rmSync(folder, { recursive: true });
  });

  it('sends the password and the client id', async () => {
    const password = 'pä:ss';
    const security = { caFile, user: 'ada', password };
    await produce(address, 'cars', [{ value: 'parked' }], { security, clientId: 'billing' });
    await send({ caFile, serverName: 'brokers.example' });
    assert.deepEqual(logins.splice(0), [['Basic YWRhOnDDpDpzcw==', 'billing'], ['catamaran-node']]);
  });

  it('gets a fresh token after an expired one, and throws a refusal', async () => {
    let tokens = 0;
    const security = { caFile, token: async () => `t${++tokens}` };
    ends.push('LOGIN_EXPIRED', 'PERMISSION_DENIED', 'LOGIN_EXPIRED', 'UNAUTHENTICATED');
    await assert.rejects(send(security), { reason: 'PERMISSION_DENIED', details: 'It is PERMISSION_DENIED.' });
    await assert.rejects(consume(address, 'g', ['cars'], { security }).next(), { reason: 'UNAUTHENTICATED' });
    assert.deepEqual(logins.splice(0).map(([login]) => login), ['Bearer t1', 'Bearer t2', 'Bearer t3', 'Bearer t4']);
  });

  it('retries a token callback that fails, also for longer than an expired token', async (test) => {
    const pass = stopClock(test);
    let calls = 0;
    const token = async () => {
      pass(11_000);
      if (++calls <= 2) throw new Error('the provider is down');
      return 'token';
    };
    await produce(address, 'cars', [{}], { security: { caFile, token }, timeoutMs: 60_000 });
    assert.deepEqual(logins.splice(0), [['Bearer token', 'catamaran-node']]);
    calls = 0;
    await assert.rejects(produce(address, 'cars', [{}], { security: { caFile, token }, timeoutMs: 20_000 }),
      { reason: 'LOGIN_EXPIRED', outcome: 'rejected', message: /the provider is down/ });
  });

  it('names the cause of a failed handshake or token', async () => {
    const password = { user: 'ada', password: 'secret' };
    await assert.rejects(send(password), { reason: 'TLS_FAILED', message: /self.signed/ });
    await assert.rejects(send({ caFile, serverName: 'other.example' }), { reason: 'TLS_FAILED', message: /other\.example/ });
    await assert.rejects(send(password, plainAddress), /port uses TLS|both sides use TLS/);
    await assert.rejects(send({ caFile, token: () => 'top\nsecret' }), { reason: 'UNAUTHENTICATED', message: /ASCII$/ });
    await assert.rejects(send({ user: 'ada' }), TypeError);
    assert.deepEqual(logins, []);
  });

  it('warns if only the broker uses TLS', async (test) => {
    const stop = new AbortController();
    const warning = new Promise((onWarning) => {
      void consume(address, 'g', ['cars'], { onWarning, signal: stop.signal }).next();
    });
    stopClock(test)(60_000);
    assert.match(await warning, /both sides use TLS/);
    stop.abort();
  });
});
