// A failure of the environment's proxy is reported as the proxy's, by each of the daemon's HTTP clients.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { Team } from '../lib/accounts.mjs';
import { runDaemon, until } from '../lib/cluster.mjs';
import { base64 } from '../lib/conversations.mjs';
import { saveSecret } from '../lib/logins.mjs';
import { startRefusingProxy } from '../lib/refusing_proxy.mjs';

const CASES = [
  ['https://407.invalid', /proxy requires authentication \(HTTP 407\).* https_proxy/],
  ['http://407.invalid', /proxy requires authentication \(HTTP 407\).* http_proxy/],
  ['https://403.invalid', /proxy refused the host \(HTTP 403\)/],
  ['https://502.invalid', /proxy did not reach the host \(HTTP 502\)/],
  ['https://mute.invalid', /proxy did not open a tunnel/],
];

let proxy;
let team;
let node;

before(async () => {
  proxy = await startRefusingProxy();
  team = await Team.create({
    size: 1,
    auth: '    keeper: {channels: {"*": [read, send, manage]}}\n  oidc: {issuer: "https://407.invalid", client_id: chat}\n',
    extra: `http: {public_url: "https://chat.invalid/"}
webhooks: {allowed_hosts: [407.invalid, 403.invalid, 502.invalid, mute.invalid]}`,
  });
  [node] = team.cluster.nodes;
  node.env = proxy.env;
  await team.start();
});
after(async () => {
  await team?.destroy();
  proxy?.close();
});

test('an identity provider', () => until('the cause in the log', () => CASES[0][1].test(node.process.stderr)));

test('S3', async () => {
  const { dir } = team.cluster;
  const credentials = saveSecret(dir, 's3', '[default]\naws_access_key_id = id\naws_secret_access_key = key\n');
  await Promise.all(
    CASES.slice(0, 3).map(async ([url, cause], i) => {
      const config = saveSecret(
        dir,
        `s3-${i}.yaml`,
        `${readFileSync(node.configPath)}
files: {quota: 1GiB, s3: {endpoint: "${url}", bucket: files, region: here, credentials_file: ${credentials}}}`,
      );
      assert.match((await runDaemon(['-config', config, '-check-config'], { env: proxy.env })).stderr, cause);
    }),
  );
  for (const name of ['HTTPS_PROXY', 'all_proxy', 'ALL_PROXY']) {
    const env = { ...proxy.env, https_proxy: '', HTTPS_PROXY: '', all_proxy: '', [name]: proxy.env.https_proxy };
    assert.match(
      (await runDaemon(['-config', `${dir}/s3-0.yaml`, '-check-config'], { env })).stderr,
      new RegExp(`password in ${name}`),
    );
  }
});

test('outgoing hooks, also if the proxy is down', async () => {
  const keeper = await team.join('keeper', ['keeper']);
  const call = (method, request) => team.connect(node, keeper, method, { channelId: 'a', ...request });
  const errorOf = async (url, name) => {
    await call('CreateOutgoingHook', { name, url });
    await call('SendMessage', { payload: base64('hello') });
    return until(
      `an error of ${url}`,
      async () => (await call('ListHooks')).hooks.find((hook) => hook.name === name).lastError,
    );
  };
  await Promise.all(CASES.map(async ([url, cause], i) => assert.match(await errorOf(url, `hook${i}`), cause)));
  proxy.close();
  assert.match(await errorOf('https://403.invalid', 'late'), /cannot connect to the proxy/);
  assert.doesNotMatch(node.process.stderr, /hunter2/);
});
