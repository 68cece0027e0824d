// An OIDC provider on loopback: `node provider.js PORT`. It prints "ready", and has a new key at each start.
// Its clients get tokens with their id as subject, and with roles where Keycloak has them.
const crypto = require('node:crypto');

const CLIENTS = {
  operator: {roles: ['operators'], audience: 'catamaran', seconds: 600},
  brief: {roles: ['operators'], audience: 'catamaran', seconds: 5},
  guest: {roles: ['guests'], audience: 'catamaran', seconds: 600},
  joiner: {roles: Array.from({length: 200}, (_, i) => `${i}`.padEnd(64, '-')), audience: 'catamaran', seconds: 600},
  elsewhere: {roles: ['operators'], audience: 'another-service', seconds: 600},
};

import(require.resolve('oidc-provider')).then(({default: Provider}) => {
  const port = Number(process.argv[2]);
  const key = crypto.generateKeyPairSync('rsa', {modulusLength: 2048}).privateKey.export({format: 'jwk'});
  const provider = new Provider(`http://127.0.0.1:${port}`, {
    jwks: {keys: [key]},
    clients: Object.keys(CLIENTS).map((id) => ({
      client_id: id, client_secret: 'secret', grant_types: ['client_credentials'], redirect_uris: [], response_types: [],
    })),
    features: {
      clientCredentials: {enabled: true},
      devInteractions: {enabled: false},
      resourceIndicators: {
        defaultResource: () => 'urn:catamaran',
        getResourceServerInfo: (context, resource, {clientId}) =>
          ({scope: '', audience: CLIENTS[clientId].audience, accessTokenFormat: 'jwt'}),
      },
    },
    ttl: {ClientCredentials: (context, token, {clientId}) => CLIENTS[clientId].seconds},
    extraTokenClaims: (context, {clientId}) => ({realm_access: {roles: CLIENTS[clientId].roles}}),
  });
  provider.listen(port, '127.0.0.1', () => console.log('ready'));
});
