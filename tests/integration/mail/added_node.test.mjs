// Mail and Web Push in a cluster that grows with init -add-node.
// Long: the quick tests have no time left for it.
import assert from 'node:assert/strict';
import { appendFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { Authority } from '../lib/certificates.mjs';
import { until } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { InitCluster, operands } from '../lib/init.mjs';
import { PASSWORD } from '../lib/logins.mjs';
import { Relay, codeIn, needsRelay } from '../lib/relay.mjs';
import { HTTP_SECTION } from './mailing.mjs';

const CONTACT = 'mailto:admin@example.com';

describe('nodes that are added to a cluster with mail', needsRelay(), () => {
  const scratch = mkdtempSync(join(tmpdir(), 'raftogram-added-'));
  const directory = join(scratch, 'cluster');
  const cluster = Object.assign(new InitCluster(), { directory, caPath: join(directory, 'ca.pem'), nodes: [] });
  const configOf = (nodeId) => join(directory, nodeId, 'raftogram.yaml');
  let relay, admin;
  const asAdmin = (...args) =>
    ctl([
      ...args,
      '-timeout',
      '40s',
      '-ca',
      cluster.caPath,
      '-token-file',
      join(scratch, 'token'),
      '-addr',
      cluster.nodes[0].grpcAddr,
    ]);
  async function call(method, body, token = admin) {
    const { status, text, json } = await cluster.call(cluster.nodes[0], method, body, token);
    assert.equal(status, 200, text);
    return json;
  }
  function run(nodes) {
    for (const node of nodes) cluster.run(node);
    cluster.nodes.push(...nodes);
  }

  before(async () => {
    const authority = new Authority(scratch);
    const { cert, key } = authority.issue('relay', 'IP:127.0.0.1');
    relay = await Relay.start({ tls: 'starttls', login: 'chat:secret', cert, key });
    const first = JSON.parse(
      (await ctl(['init', '-in-place', '-o', 'json', directory, ...(await operands({ node1: '127.0.0.1' }))])).stdout,
    );
    writeFileSync(join(directory, 'node1/mail-credentials'), 'chat:secret\n', { mode: 0o600 });
    writeFileSync(join(directory, 'node1/tls/relay.pem'), readFileSync(authority.cert));
    writeFileSync(
      configOf('node1'),
      readFileSync(configOf('node1'), 'utf8').replace(/(?<=^push:\n {2}contact: ")[^"]*/m, CONTACT),
    );
    appendFileSync(
      configOf('node1'),
      HTTP_SECTION + relay.section({ credentials_file: 'mail-credentials', ca_file: './tls/relay.pem', delay: '1s' }),
    );
    run(first.nodes);
    await cluster.ready(first.nodes[0]);
    ({ token: admin } = await call('Accounts/Register', {
      code: first.setupUrl.split('=')[1],
      userId: 'ann',
      password: PASSWORD,
    }));
    writeFileSync(join(scratch, 'token'), admin, { mode: 0o600 });

    const added = JSON.parse(
      (
        await ctl([
          'init',
          '-add-node',
          '-o',
          'json',
          directory,
          ...(await operands({ node2: '127.0.0.1', node3: '127.0.0.1' })),
        ])
      ).stdout,
    ).nodes;
    run(added);
    await asAdmin(
      'member',
      'add',
      ...added.map(({ nodeId, raftAddr, grpcAddr, httpAddr }) => `${nodeId}=${raftAddr},${grpcAddr},${httpAddr}`),
    );
    await until(
      'three voters',
      async () => (await call('Cluster/Status', {})).members.filter(({ role }) => role === 'VOTER').length === 3,
    );
    await asAdmin('transfer-leader', 'node2');
  });
  after(async () => {
    await cluster.stop();
    await relay?.stop();
    rmSync(scratch, { recursive: true });
  });

  test('a new node that leads mails missed messages', async () => {
    await call('Accounts/CreateInvite', { roles: ['member'], email: 'bob@example.com', isMailed: true });
    const code = codeIn(await relay.next('bob@example.com'), 'invite');
    const { token } = await call('Accounts/Register', { code, userId: 'bob', password: PASSWORD }, null);
    await asAdmin('create', 'general');
    await call('Messenger/JoinChannel', { channelId: 'general' }, token);
    await call('Messenger/SendMessage', { channelId: 'general', text: '@bob are you there?', clientMessageId: 'one' });
    assert.match((await relay.next('bob@example.com')).text, /are you there/);
    assert.doesNotMatch((await asAdmin('status')).stdout, /DIFFER/);
    assert.match((await asAdmin('mail', 'status')).stdout, /^Mail is on\./);
  });

  test('neither mail status nor a test push reports success while the leader has them off', async () => {
    const { leaderId } = await call('Cluster/Status', {});
    const leader = cluster.nodes.find(({ nodeId }) => nodeId === leaderId);
    const follower = cluster.nodes.find((node) => node !== leader);
    const testPush = async () =>
      (await cluster.call(follower, 'Push/TestPush', { endpoint: 'https://127.0.0.1:1/none' }, admin)).text;
    assert.doesNotMatch(await testPush(), /is off/);
    writeFileSync(
      configOf(leaderId),
      readFileSync(configOf(leaderId), 'utf8').replace(relay.url, '').replace(CONTACT, ''),
    );
    leader.process.signal('SIGHUP');
    const report = await until('the report', async () => {
      const { json } = await cluster.call(follower, 'Accounts/GetMailStatus', {}, admin);
      return !json.isEnabled && json;
    });
    assert.deepEqual(report.disabledNodeIds, [leaderId]);
    assert.match(await testPush(), /off on the leader/);
    await until('the line', async () =>
      (await asAdmin('mail', 'status')).stdout.startsWith(`Mail is OFF on ${leaderId}:`),
    );
  });
});
