// Tickets on a node with files in S3, a request rate and an audit log.
// Long: the quick tests have no time left for it.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import WebSocket from 'ws';
import { Team, bearer } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { exchange } from '../lib/http.mjs';
import { MockS3 } from '../lib/s3.mjs';
import { callSlack } from '../lib/slack.mjs';

let store, team, node, socket;
const secrets = new Set();

const pathOf = (url) => new URL(url).pathname;

function post(url, body, headers = {}) {
  secrets.add(url.split('/').at(-1));
  return exchange(node, pathOf(url), { method: 'POST', body, headers });
}

async function newBot(userId) {
  await team.call(team.root, 'CreateBot', { userId, roles: ['member'] });
  const { token } = await team.call(team.root, 'CreateToken', { userId, name: 'test' });
  secrets.add(token);
  return token;
}

before(async () => {
  store = await MockS3.start();
  team = await (
    await Team.create({
      size: 1,
      extra: ({ dataDir }) => `slack: {enabled: true}
${store.section({}, { quota_per_user: '1MiB', max_bytes: '1MiB' })}
limits: {per_client: {requests_per_second: 5, burst: 40}}
log: {level: debug}
audit: {file: ${dataDir}.audit}`,
    })
  ).start();
  [node] = team.cluster.nodes;
});
after(async () => {
  socket?.terminate();
  await team?.destroy();
  await store?.destroy();
});

test('of two uploads to one URL, one becomes an object in S3, and counts toward the quota', async () => {
  const token = await newBot('filer');
  const announce = () => callSlack(node, token, 'files.getUploadURLExternal', { filename: 'a.bin', length: 400000 });
  const { upload_url: url, file_id: id } = await announce();
  const contents = [randomBytes(400000), randomBytes(400000)];
  const statuses = (await Promise.all(contents.map((content) => post(url, content)))).map(({ status }) => status);
  assert.deepEqual([statuses.toSorted(), store.objects.size], [[200, 409], 1]);
  const { files } = await callSlack(node, token, 'files.completeUploadExternal', { files: [{ id }], channel_id: 'a' });
  assert.equal((await post(url, randomBytes(400000))).status, 409);
  const { bytes } = await exchange(node, pathOf(files[0].url_private), { headers: bearer(`xoxb-${token}`) });
  assert.ok(bytes.equals(contents[statuses.indexOf(200)]));
  assert.equal((await post((await announce()).upload_url, contents[0])).status, 200);
  assert.match((await post((await announce()).upload_url, contents[0])).text, /FILE_QUOTA/);
  assert.equal(store.objects.size, 2);
});

test('beyond the request rate, methods and a response_url give 429, which is no use of it', async () => {
  const token = await newBot('eager');
  await team.call(team.root, 'SetCommands', { botId: 'eager', commands: [{ name: 'go' }] });
  const { url } = await callSlack(node, token, 'apps.connections.open');
  secrets.add(url.split('/').at(-1));
  const envelopes = [];
  socket = new WebSocket(url).on('message', (data) => envelopes.push(JSON.parse(data)));
  await once(socket, 'message');
  await team.call(team.root, 'RunCommand', { channelId: 'a', name: 'go' });
  const { payload } = await until('the command', () => envelopes.find(({ type }) => type === 'slash_commands'));
  socket.terminate();
  await until(
    'the limit',
    async () => (await callSlack(node, token, 'bots.info', { bot: 'eager' })).error === 'ratelimited',
    { every: 0 },
  );
  const respond = () =>
    post(payload.response_url, '{"text":"a","response_type":"in_channel"}', { 'content-type': 'application/json' });
  const responses = await Promise.all(Array.from({ length: 20 }, respond));
  const limited = responses.filter(({ status, headers }) => status === 429 && headers['retry-after'] >= 1).length;
  let served = responses.filter(({ status }) => status === 200).length;
  assert.ok(limited > 0);
  await until('the last use', async () => {
    const { status, json } = await respond();
    served += status === 200;
    return json.error === 'used_url';
  });
  assert.equal(served, 5);
});

test('a refused ticket is audited, and no log has a ticket or a token', async () => {
  const { upload_url: url } = await callSlack(node, await newBot('last'), 'files.getUploadURLExternal', {
    filename: 'a',
    length: 1,
  });
  assert.equal((await post(url.replace('/upload/', '/response/'), 'text=a')).json.error, 'invalid_token');
  const audit = () => readFileSync(`${node.dataDir}.audit`, 'utf8');
  await until('the line', () => /Authenticate.*TOKEN_INVALID/.test(audit()));
  assert.deepEqual(
    [...secrets].filter((secret) => (audit() + node.process.stderr).includes(secret)),
    [],
  );
});
