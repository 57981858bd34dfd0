// Outgoing hooks against receivers on loopback. tests/unit/services/hooks/hook_deliveries_test.c has the retry schedule.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { Webhook } from 'standardwebhooks';
import { Team, outcomeOf } from '../lib/accounts.mjs';
import { Authority } from '../lib/certificates.mjs';
import { runDaemon, until } from '../lib/cluster.mjs';
import { upload } from '../lib/files.mjs';
import { HookReceiver } from '../lib/hook_receiver.mjs';
import { exchange } from '../lib/http.mjs';
import { parseMetrics, valueOf } from '../lib/prometheus.mjs';

const ROLES = '    keeper: {channels: {"*": [read, send, create, manage, moderate]}, conversations: [create]}\n';

describe('outgoing hooks', () => {
  let team;
  let keeper;
  let receiver;
  let secure;
  let authority;
  let webhooks;

  const call = (method, request, caller = keeper) => team.call(caller, method, request);
  const send = (channelId, text, more = {}) => call('SendMessage', { channelId, payload: Buffer.from(text), ...more });
  const sequences = (deliveries) => deliveries.map(({ json }) => Number(json.message.sequence));
  const listed = (channelId, isReached) =>
    until(`the hook of ${channelId}`, async () => {
      const [hook] = (await call('ListHooks', { channelId })).hooks;
      assert.ok(isReached(hook), JSON.stringify(hook));
      return hook ?? true;
    });
  const metric = async (name) =>
    valueOf(
      parseMetrics((await exchange(team.cluster.knownLeader, '/metrics', { headers: team.operator })).text),
      `raftogram_${name}`,
    );

  // A channel with a hook that posts to the path of the same name.
  async function hooked(channelId, { to = receiver, format = 'JSON', caller } = {}) {
    await call('CreateChannel', { channelId });
    return call('CreateOutgoingHook', { channelId, name: 'bot', url: `${to.origin}/${channelId}`, format }, caller);
  }

  async function reload(section) {
    webhooks = section;
    team.cluster.writeConfigs();
    await Promise.all(
      team.cluster.nodes.map(({ process }) => {
        const count = process.events('reloaded').length;
        process.signal('SIGHUP');
        return until('the reload', () => process.events('reloaded').length > count);
      }),
    );
  }

  before(async () => {
    receiver = await HookReceiver.start();
    webhooks = `allowed_hosts: ["${receiver.host}"]`;
    team = await Team.create({ auth: ROLES, extra: () => `files: {quota: 1MiB}\nwebhooks: {${webhooks}}` });
    await team.start();
    keeper = await team.join('keeper', ['keeper']);
    authority = new Authority(team.cluster.dir);
    const { keyPem, certPem } = authority.issue('receiver', 'IP:127.0.0.1');
    secure = await HookReceiver.start({ key: keyPem, cert: certPem });
  });

  after(async () => {
    receiver.close();
    secure?.close();
    await team.destroy();
  });

  test('JSON has every later message, signed, in order and on one connection', async () => {
    await call('CreateChannel', { channelId: 'json' });
    await send('json', 'before');
    const url = `${receiver.origin}/json?token=hidden`;
    const { secret } = await call('CreateOutgoingHook', { channelId: 'json', name: 'bot', url });
    await send('json', 'grüße "x"\n');
    await send('json', [0xff, 0]);
    await send('json', '+', { kind: 'REACTION', targetSequence: 2 });
    await send('json', 'x'.repeat(60000));
    const deliveries = await receiver.received('/json?token=hidden', 4);
    const [text, binary, reaction] = deliveries.map(({ body, headers }) => new Webhook(secret).verify(body, headers));
    assert.deepEqual(sequences(deliveries), [2, 3, 4, 5]);
    assert.deepEqual(Object.keys(text), ['type', 'clusterId', 'channelId', 'message']);
    const { clusterId } = await team.cluster.status(team.cluster.knownLeader);
    assert.deepEqual([text.type, text.clusterId, text.channelId], ['message', clusterId, 'json']);
    assert.deepEqual(
      [text.message.authorId, text.message.text, text.message.payload],
      ['keeper', 'grüße "x"\n', undefined],
    );
    assert.deepEqual([binary.message.text, binary.message.payload], [undefined, '/wA=']);
    assert.equal(reaction.message.kind, 'REACTION');
    assert.equal(new Set(deliveries.map(({ headers }) => headers['webhook-id'])).size, 4);
    assert.equal(new Set(deliveries.map(({ port }) => port)).size, 1);
    const hook = await listed('json', ({ deliveredSequence }) => deliveredSequence === '5');
    assert.deepEqual([hook.url, hook.lastError], [receiver.origin, '']);
    assert.equal(await metric('hook_deliveries_total'), 4);
  });

  test('SLACK is escaped, names files, and leaves out other kinds and posts of hooks', async () => {
    await hooked('slack', { format: 'SLACK' });
    const { path } = await call('CreateIncomingHook', { channelId: 'slack', name: 'mirror' });
    await send('slack', '<!channel> & <@U1>');
    await send('slack', '+', { kind: 'REACTION', targetSequence: 1 });
    await send('slack', ' \n');
    await call('PostToHook', { secret: path.slice('/hooks/'.length), content: 'echo' });
    const { fileId } = await upload(team.cluster.knownLeader, 'slack', Buffer.from('x'), {
      headers: keeper,
      name: '<a>.txt',
    });
    await send('slack', 'see', { fileIds: [fileId] });
    assert.deepEqual(
      (await receiver.received('/slack', 2)).map(({ json }) => json),
      [
        { text: '&lt;!channel&gt; &amp; &lt;@U1&gt;', username: 'keeper' },
        { text: 'see\n[file: &lt;a&gt;.txt]', username: 'keeper' },
      ],
    );
  });

  test('only listed hosts and ports are accepted, and errors show no more than the origin', async () => {
    const create = (url) => call('CreateOutgoingHook', { channelId: 'a', name: 'bot', url });
    for (const url of [`${secure.origin}/hidden`, `${receiver.origin.replace('127.0.0.1', 'localhost')}/hidden`]) {
      await assert.rejects(
        create(url),
        (error) => error.outcome === 'PERMISSION_DENIED HOST_NOT_ALLOWED' && !/hidden/.test(error.message),
      );
    }
    for (const url of [
      '',
      receiver.host,
      `ftp://${receiver.host}/`,
      `http://u:p@${receiver.host}/`,
      `http://@${receiver.host}/`,
      `${receiver.origin}/a b`,
    ]) {
      assert.equal(await outcomeOf(create(url)), 'INVALID_ARGUMENT INVALID_FIELD', url);
    }
  });

  test('a hanging receiver delays no other hook, and an endless 2xx body is a success', async () => {
    receiver.handlers.set('/hangs', () => {});
    receiver.handlers.set('/endless', (response) => response.write('x'.repeat(200000)));
    const { hookId } = await hooked('hangs');
    await hooked('endless');
    await send('hangs', 'one');
    await receiver.received('/hangs', 1);
    await send('endless', 'one');
    await send('endless', 'two');
    assert.deepEqual(sequences(await receiver.received('/endless', 2)), [1, 2]);
    assert.equal(await metric('hook_delivery_failures_total'), 0);
    await call('DeleteHook', { hookId });
  });

  test('a redirect is a failure, the retry reads the message again, and 410 ends the hook', async () => {
    let first;
    receiver.handlers.set('/moved', (response) => (first ? response.writeHead(410).end() : (first = response)));
    await hooked('moved');
    await send('moved', 'regretted');
    await receiver.received('/moved', 1);
    await send('moved', '', { kind: 'DELETE', targetSequence: 1 });
    first.writeHead(307, { location: '/elsewhere' }).end();
    await listed('moved', (hook) => hook === undefined);
    const [one, two, ...more] = receiver.at('/moved');
    assert.deepEqual(
      [one.json.message.text, two.json.message.text, two.json.message.isDeleted],
      ['regretted', '', true],
    );
    assert.equal(one.headers['webhook-id'], two.headers['webhook-id']);
    assert.deepEqual([...more, ...receiver.at('/elsewhere')], []);
  });

  test('a hook pauses with its creator, and goes on at the first message after trimming', async () => {
    await hooked('paused', { caller: await team.join('leaver', ['keeper']) });
    await call('SetDisabled', { userId: 'leaver', isDisabled: true }, team.root);
    for (const text of ['one', 'two', 'three']) await send('paused', text);
    await until(
      'the pause',
      async () => (await metric('hooks_paused')) === 1 && (await metric('hook_lag_messages')) === 3,
    );
    await call('PurgeChannel', { channelId: 'paused', upToSequence: 2 });
    await call('SetDisabled', { userId: 'leaver', isDisabled: false }, team.root);
    assert.deepEqual(sequences(await receiver.received('/paused', 1)), [3]);
    await listed('paused', ({ lastError }) => /messages 1 to 2.*trimmed/.test(lastError));
    assert.equal(await metric('hook_trimmed_messages_total'), 2);
  });

  test('a private channel is posted under its id', async () => {
    const {
      channel: { channelId },
    } = await call('CreatePrivateChannel', { name: 'Secret' });
    await call('CreateOutgoingHook', { channelId, name: 'bot', url: `${receiver.origin}/private` });
    await send(channelId, 'hush');
    const [{ json }] = await receiver.received('/private', 1);
    assert.deepEqual([json.channelId, json.message.text], [channelId, 'hush']);
  });

  test('SIGHUP reloads the hosts and the CAs, which count at each delivery', async () => {
    const both = `allowed_hosts: ["${receiver.host}", "${secure.host}"]`;
    await reload(both);
    await hooked('tls', { to: secure });
    await send('tls', 'one');
    await listed('tls', ({ lastError }) => /not trusted/.test(lastError));
    await reload(`allowed_hosts: ["${receiver.host}"], ca_file: ${authority.cert}`);
    await listed('tls', ({ lastError }) => /HOST_NOT_ALLOWED/.test(lastError));
    assert.deepEqual([secure.deliveries, await metric('hooks_failing')], [[], 1]);
    await reload(`${both}, ca_file: ${authority.cert}`);
    assert.deepEqual(sequences(await secure.received('/tls', 1)), [1]);
    const { process } = team.cluster.knownLeader;
    assert.ok(process.events('hook_failed', { origin: secure.origin }).length > 0);
    assert.ok(!process.stderr.includes(`${secure.host}/`));
  });

  test('-check-config rejects a URL for a host, and a missing ca_file', async () => {
    const path = join(team.cluster.dir, 'bad.yaml');
    const good = readFileSync(team.cluster.nodes[0].configPath, 'utf8');
    for (const [section, expected] of [
      ['allowed_hosts: ["https://example.com/hidden"]', /webhooks.allowed_hosts\[0\]: "\.\.\." is not HOST/],
      ['allowed_hosts: ["[::1]:8080", "[::1]", "*.example.com"]', /webhooks.allowed_hosts\[2\]/],
      [`ca_file: ${path}.missing`, /bad.yaml.missing/],
    ]) {
      writeFileSync(path, good.replace(/^webhooks:.*/m, `webhooks: {${section}}`));
      const { code, stderr } = await runDaemon(['-config', path, '-check-config']);
      assert.notEqual(code, 0);
      assert.match(stderr, expected);
    }
  });

  test('the next leader repeats only the open request after SIGTERM, and keeps the order after SIGKILL', async () => {
    const { cluster } = team;
    const hangAt = (sequence) =>
      receiver.handlers.set('/failover', (response, { json }) => {
        if (Number(json.message.sequence) === sequence) receiver.handlers.clear();
        else response.end();
      });
    const sendUpTo = async (count) => {
      for (let last = 0; last < count;) last = Number((await send('failover', 'x')).sequence);
    };
    await hooked('failover');
    hangAt(3);
    await sendUpTo(4);
    await receiver.received('/failover', 3);
    const stopped = cluster.knownLeader;
    await cluster.stopNode(stopped.index);
    assert.deepEqual(sequences(await receiver.received('/failover', 5)), [1, 2, 3, 3, 4]);

    await cluster.ready(cluster.startNode(stopped.index));
    await cluster.leader();
    hangAt(6);
    await sendUpTo(8);
    await receiver.received('/failover', 7);
    await cluster.kill(cluster.knownLeader.index);
    await until('the last message', () => sequences(receiver.at('/failover')).includes(8));
    const deliveries = receiver.at('/failover');
    assert.deepEqual([...new Set(sequences(deliveries))], [1, 2, 3, 4, 5, 6, 7, 8]);
    assert.equal(new Set(deliveries.map(({ headers }) => headers['webhook-id'])).size, 8);
  });
});
