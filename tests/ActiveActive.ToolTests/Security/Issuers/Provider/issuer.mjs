// Usage: node issuer.mjs CONSOLE_URL. Prints its address, and runs until its input ends. Whoever signs in is Otto, who may operate.
// As by oidc-provider's defaults, the ID token has no claims about him: they are at userinfo, and his roles need the scope 'groups'.
import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import Provider from 'oidc-provider';

const server = createServer().listen(0, '127.0.0.1');
await once(server, 'listening');
const url = `http://127.0.0.1:${server.address().port}`;
const key = (type, options) => generateKeyPairSync(type, options).privateKey.export({ format: 'jwk' });

const provider = new Provider(url, {
  jwks: { keys: [key('rsa', { modulusLength: 2048 }), key('ec', { namedCurve: 'P-256' }), key('ed25519')] },
  cookies: { keys: ['only for this test'] },
  claims: { openid: ['sub'], profile: ['preferred_username'], groups: ['groups'] },
  clients: [
    { client_id: 'console', client_secret: 'console-secret', redirect_uris: [`${process.argv[2]}/signin-oidc`] },
    { client_id: 'job', client_secret: 'job-secret', grant_types: ['client_credentials'], redirect_uris: [], response_types: [] },
  ],
  findAccount: (_, sub) => ({ accountId: sub, claims: () => ({ sub, preferred_username: 'otto', groups: ['staff', 'operate'] }) }),
  features: {
    devInteractions: { enabled: false },
    clientCredentials: { enabled: true },
    resourceIndicators: {
      enabled: true,
      // A resource is urn:AUDIENCE:ALGORITHM, or urn:AUDIENCE:opaque.
      getResourceServerInfo(_, resource) {
        const [, audience, alg] = resource.split(':');
        const format = alg === 'opaque' ? { accessTokenFormat: 'opaque' } : { accessTokenFormat: 'jwt', jwt: { sign: { alg } } };
        return { audience, scope: 'shop.buy shop.manage', ...format };
      },
    },
  },
});

async function signIn(request, response) {
  const { params } = await provider.interactionDetails(request, response);
  const grant = new provider.Grant({ accountId: 'u-17', clientId: params.client_id });
  grant.addOIDCScope(params.scope);
  await provider.interactionFinished(request, response, { login: { accountId: 'u-17' }, consent: { grantId: await grant.save() } });
}

const serve = provider.callback();
server.on('request', (request, response) => (request.url.startsWith('/interaction/') ? signIn : serve)(request, response));
process.stdin.on('end', () => process.exit()).resume();
console.log(`listening at ${url}`);
