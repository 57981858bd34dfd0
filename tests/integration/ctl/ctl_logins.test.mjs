// raftogramctl with logins: least roles, credentials that expire, and errors that name their cause.
// Long: it waits for tokens to expire.
import assert from 'node:assert/strict';
import { createPrivateKey } from 'node:crypto';
import { mkdtempSync, renameSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { Authority } from '../lib/certificates.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { Command, ctl, killCommands } from '../lib/ctl.mjs';
import { authSection, inSeconds, Issuer, RIGHTS } from '../lib/tokens.mjs';

function save(dir, name, contents) {
  const path = join(dir, name);
  writeFileSync(`${path}.new`, contents, { mode: 0o600 });
  renameSync(`${path}.new`, path);
  return path;
}

describe('with tokens', () => {
  let dir;
  let cluster;
  let issuer;
  let leader;
  let follower;
  const files = {};

  const as = (role, node = follower) => ['-token-file', files[role], '-addr', node.grpc, '-timeout', '30s'];
  const say = (text) =>
    cluster.client(leader).send({ channelId: 'a', payload: Buffer.from(text), clientMessageId: text });

  before(async () => {
    dir = mkdtempSync(join(tmpdir(), 'raftogram-'));
    issuer = new Issuer(dir);
    for (const role of RIGHTS) files[role] = save(dir, `${role}.jwt`, issuer.token('ann', [role]));
    cluster = await Cluster.start({
      dir,
      extra: authSection(issuer).replace('jwt: {', 'jwt: {clock_skew: 0s, '),
      metadata: { authorization: `Bearer ${issuer.token('root', ['admin'])}` },
    });
    leader = await cluster.leader();
    [follower] = cluster.followersOf(leader);
  });

  after(() => {
    killCommands();
    return cluster?.destroy();
  });

  for (const side of ['leader', 'follower']) {
    test(`every subcommand works with the least role at a ${side}`, async () => {
      const node = side === 'leader' ? leader : follower;
      const run = (role, ...args) => ctl([...args, ...as(role, node)], { input: 'line\n' });
      await run('create', 'create', 'a');
      await run('create', 'channel', 'create', 'a', '-max-messages', '99');
      await run('send', 'send', 'a', 'first');
      await run('send', 'send', 'a', '-');
      await run('send', 'send', 'a', '-lines');
      await run('send', 'send', 'a', 'no id', '-id', '');
      for (const args of [
        ['history', 'a'],
        ['history', 'a', '-last', '1'],
      ]) {
        assert.match((await run('read', ...args)).stdout, /no id/);
      }
      for (const args of [['channels'], ['channel', 'list'], ['channel', 'info', 'a']]) {
        assert.match((await run('read', ...args)).stdout, /\ba\b/);
      }
      const tail = new Command(['tail', 'a', ...as('read', node)]);
      const live = new Command(['tail', 'a', '-live', ...as('read', node)]);
      await tail.runsUntil('the stored message', () => tail.stdout.includes('first'));
      await live.runsUntil(
        'a new message',
        async () => (await say(`new ${Date.now()}`)) && live.stdout.includes('new'),
      );
      assert.deepEqual([(await tail.stop()).code, (await live.stop()).code], [0, 0]);

      await run('manage', 'channel', 'update', 'a', '-max-messages', '99');
      const { retention } = JSON.parse(
        (await run('manage', 'channel', 'update', 'a', '-max-age', '1h', '-yes', '-o', 'json')).stdout,
      );
      assert.deepEqual([retention.maxMessages, retention.maxAgeMs], ['99', '3600000']);
      await run('moderate', 'channel', 'purge', 'a', 'all', '-yes');
      await run('manage', 'channel', 'delete', 'a', '-yes');

      await run('kv_write', 'put', 'k1', 'v');
      await run('kv_read', 'get', 'k1');
      assert.match((await run('kv_read', 'keys')).stdout, /k1/);
      await run('kv_write', 'del', 'k1');

      await run('status', 'status');
      await run('status', 'verify');
      await run('status', 'member', 'list');
      await run('backup', 'backup', 'save', join(dir, `${side}.backup`));
      assert.match((await run('operate', 'compact')).stdout, /compacted/);
      await run('operate', 'transfer-leader', leader.id);
      await run('operate', 'member', 'update', `${follower.id}=${follower.raft},${follower.grpc},${follower.http}`);
      for (const args of [
        ['add', `${leader.id}=127.0.0.1:1,127.0.0.1:2`],
        ['remove', 'nobody'],
        ['replace', 'nobody', 'new=127.0.0.1:1,127.0.0.1:2'],
      ]) {
        const { stderr } = await ctl(['member', ...args, ...as('operate', node)], { code: 1 });
        assert.match(stderr, /MEMBER/, 'it gets past the permission check');
      }
    });
  }

  test('a missing permission is a refusal, not an unavailable cluster', async () => {
    await cluster.client(leader).createChannel({ channelId: 'a' });
    for (const args of [
      ['status'],
      ['verify'],
      ['member', 'list'],
      ['transfer-leader'],
      ['compact'],
      ['tail', 'a'],
      ['tail', 'a', '-live'],
      ['put', 'k1', 'v'],
      ['backup', 'save', join(dir, 'refused')],
    ]) {
      const { stderr } = await ctl([...args, ...as('send')], { code: 1 });
      assert.match(stderr, /no role of ann allows|permission/, args.join(' '));
    }
  });

  test('long-running subcommands continue with a renewed token, and tail ends without one', async () => {
    const token = (more) => issuer.token('ann', ['read', 'send', 'status'], more);
    const brief = token({ exp: inSeconds(4) });
    files.renewed = save(dir, 'renewed.jwt', brief);
    files.expired = save(dir, 'expired.jwt', brief);
    const tail = new Command(['tail', 'a', ...as('renewed')]);
    const lines = new Command(['send', 'a', '-lines', ...as('renewed')]);
    const watch = new Command(['status', '-watch', '-o', 'json', ...as('renewed')]);
    const ending = new Command(['tail', 'a', ...as('expired')]);
    lines.child.stdin.write('before\n');
    await tail.runsUntil('the first line', () => tail.stdout.includes('before'));
    await watch.runsUntil('the first status', () => watch.stdout.includes('leaderId'));
    save(dir, 'renewed.jwt', token());

    await until('the token to expire', () => ending.code !== undefined);
    assert.equal(ending.code, 1);
    assert.match(ending.stderr, /TOKEN_EXPIRED/);
    lines.child.stdin.end('after\n');
    assert.equal((await lines.exited).code, 0, lines.stderr);
    await tail.runsUntil('the second line', () => tail.stdout.includes('after'));
    assert.deepEqual(tail.stdout.match(/before|after/g), ['before', 'after']);
    watch.stdout = '';
    await watch.runsUntil('two more statuses', () => watch.stdout.split('\n').length > 2);
    assert.deepEqual([(await tail.stop()).code, (await watch.stop()).code], [0, 0]);
  });

  test('a token is found however it was saved', async () => {
    const token = issuer.token('ann', ['status']);
    for (const contents of [
      `\ufeff${token}\r\n`,
      `\n ${token}\u00a0\n`,
      `Bearer ${token}`,
      `Authorization: bearer ${token}`,
      `"${token}"\n`,
      Buffer.from(`\ufeff${token}\r\n`, 'utf16le'),
    ]) {
      save(dir, 'saved.jwt', contents);
      await ctl(['member', 'list', '-token-file=~/saved.jwt', '-addr', leader.grpc], { env: { HOME: dir } });
      assert.match((await ctl(['token', 'inspect', '-'], { input: contents })).stdout, /ann/);
    }
    for (const [contents, cause] of [
      ['', /empty/],
      [`“${token}”`, /curly/],
      [JSON.stringify({ token }), /JSON/],
      [`${token}\n${token}`, /several lines/],
    ]) {
      files.saved = save(dir, 'saved.jwt', contents);
      assert.match((await ctl(['status', ...as('saved')], { code: 2 })).stderr, cause);
    }
  });

  test('spaces around the roles of a new token are dropped', async () => {
    const key = save(dir, 'key1.pem', issuer.pair.privateKey.export({ type: 'pkcs8', format: 'pem' }));
    files.made = save(
      dir,
      'made.jwt',
      (await ctl(['token', 'new', 'ann', '-key', key, '-roles', 'read, status '])).stdout,
    );
    await ctl(['member', 'list', ...as('made')]);
  });
});

describe('with client certificates', () => {
  let dir;
  let cluster;
  let ca;
  let good;

  const showing = ({ cert, key }) => ['-ca', ca.cert, '-cert', cert, '-key', key, '-addr', cluster.nodes[0].grpc];

  before(async () => {
    dir = mkdtempSync(join(tmpdir(), 'raftogram-'));
    ca = new Authority(dir);
    const server = ca.issue('server', 'DNS:localhost,IP:127.0.0.1');
    good = ca.issue('good', 'DNS:ops');
    cluster = await Cluster.create({
      size: 1,
      dir,
      extra: `tls: {cert_file: ${server.cert}, key_file: ${server.key}, client_ca_file: ${ca.cert}}
${authSection(new Issuer(dir), '  certificate_roles: {ops: [admin]}\n')}`,
    });
    cluster.startAll();
    await ctl(['create', 'a', ...showing(good), '-timeout', '30s']);
  });

  after(() => {
    killCommands();
    return cluster?.destroy();
  });

  test('a bad key or certificate is named, and the cluster is not blamed', async () => {
    const encrypted = createPrivateKey(good.keyPem).export({
      type: 'pkcs8',
      format: 'pem',
      cipher: 'aes-256-cbc',
      passphrase: 'secret',
    });
    const damaged = save(dir, 'damaged.pem', '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n');
    for (const [flags, cause] of [
      [showing({ ...good, key: save(dir, 'encrypted.key', encrypted) }), /-key: .*encrypted/],
      [showing({ ...good, key: ca.key }), /-(key|cert): .*ca\.key/],
      [showing({ ...good, cert: damaged }), /-cert: /],
      [[...showing(good), '-ca', damaged], /-ca: /],
      [showing(new Authority(dir, 'other').issue('foreign', 'DNS:ops')), /-cert/],
      [showing(ca.issue('expired', 'DNS:ops', { days: 0 })), /-cert/],
      [showing(ca.issue('for-servers', 'DNS:ops', { usage: 'serverAuth' })), /-cert/],
    ]) {
      for (const args of [['status'], ['history', 'a'], ['put', 'k', 'v']]) {
        const { stderr } = await ctl([...args, ...flags], { code: 2 });
        assert.match(stderr, cause);
        assert.doesNotMatch(stderr, /unavailable/);
      }
    }
  });

  test('status -watch takes up a replaced certificate', async () => {
    const replaced = ca.issue('replaced', 'DNS:nobody');
    const watch = new Command(['status', '-watch', ...showing(replaced)]);
    await watch.runsUntil('a refusal', () => watch.stderr !== '');
    save(dir, 'replaced.pem', good.certPem);
    save(dir, 'replaced.key', good.keyPem);
    await watch.runsUntil('a status', () => watch.stdout.includes('node1'));
    assert.equal((await watch.stop()).code, 0);
  });
});
