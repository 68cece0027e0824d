// Connections with TLS and a login, and the reasons of errors.
import { readFileSync } from 'node:fs';
import grpc from '@grpc/grpc-js';
import loader from '@grpc/proto-loader';

const VISIBLE_ASCII = /^[!-~]+$/;
const NO_TOKEN = 'The token callback failed';
// gRPC tells these causes apart only in its texts.
const HANDSHAKE_FAILED = /No connection established.*(certificate|SSL routines)/is;
const CLOSED_AT_ONCE = /No connection established(?!.*(ECONNREFUSED|EHOSTUNREACH|ENETUNREACH|ETIMEDOUT))|dropped/s;

// The fields of google.rpc.Status and google.rpc.ErrorInfo that lead to the reason.
const { Status, ErrorInfo } = loader.fromJSON({
  nested: {
    Status: { fields: { details: { id: 3, type: 'Any', rule: 'repeated' } } },
    Any: { fields: { type: { id: 1, type: 'string' }, value: { id: 2, type: 'bytes' } } },
    ErrorInfo: { fields: { reason: { id: 1, type: 'string' } } },
  },
});

/** Returns a client of the service, and the metadata for its calls. */
export function connect(Service, address, { security, clientId = 'catamaran-node' }) {
  if (!VISIBLE_ASCII.test(clientId) || clientId.length > 64) {
    throw new TypeError(`clientId "${clientId}" isn't valid: use 1 to 64 visible ASCII characters`);
  }
  const metadata = new grpc.Metadata();
  metadata.set('catamaran-client-id', clientId);
  const client = new Service(address, security ? credentialsOf(security) : grpc.credentials.createInsecure(), {
    'grpc.max_receive_message_length': -1, // else 4 MiB, and a larger record could never be read
    // Without pings a stream to a machine that has vanished would never end.
    'grpc.keepalive_time_ms': 20_000,
    'grpc.keepalive_timeout_ms': 10_000,
    'grpc.enable_http_proxy': 0,
    ...(security?.serverName && { 'grpc.ssl_target_name_override': security.serverName }),
  });
  return { client, metadata };
}

function credentialsOf({ caFile, certificateFile, keyFile, user, password, token }) {
  if (!certificateFile !== !keyFile) throw new TypeError('set both certificateFile and keyFile, or neither');
  if (!user !== !password) throw new TypeError('set both user and password, or neither');
  if (user?.includes(':')) throw new TypeError("a user that logs in with a password can't have a colon");
  if (token && (password || typeof token !== 'function')) {
    throw new TypeError("token must be a function that returns a token, and can't be used with a password");
  }
  const tls = grpc.credentials.createSsl(...[caFile, keyFile, certificateFile].map((file) => file && readFileSync(file)));
  if (!password && !token) return tls;

  async function login() {
    const metadata = new grpc.Metadata();
    const basic = () => `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}`;
    metadata.set('authorization', token ? await bearer(token) : basic());
    return metadata;
  }
  return tls.compose(grpc.credentials.createFromMetadataGenerator((_, done) => {
    login().then((metadata) => done(null, metadata), (error) => done(new Error(`${NO_TOKEN}: ${error?.message}`)));
  }));
}

async function bearer(token) {
  const text = (await token()).trim();
  if (!VISIBLE_ASCII.test(text)) throw new Error('the token is empty, or has characters other than visible ASCII');
  return `Bearer ${text}`;
}

/** Adds the `reason` of docs/errors.md to an error of gRPC, if it has one. */
export function explain(error) {
  const [status] = error.metadata?.get('grpc-status-details-bin') ?? [];
  const info = status && Status.deserialize(status).details?.find(({ type }) => type.endsWith('/google.rpc.ErrorInfo'));
  if (info) {
    error.reason = ErrorInfo.deserialize(info.value).reason;
  } else if (error.details?.includes(NO_TOKEN)) {
    error.reason = 'UNAUTHENTICATED';
  } else if (HANDSHAKE_FAILED.test(error.details)) {
    error.reason = 'TLS_FAILED';
    error.message += ' Check the CA, the server name and that the port uses TLS.';
  } else if (CLOSED_AT_ONCE.test(error.details)) {
    error.message += " If no call succeeds, check that both sides use TLS or neither does, and the client's certificate.";
  }
  return error;
}
