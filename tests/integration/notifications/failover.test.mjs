// Mail about missed messages across a change of leader and a dead relay, and unsubscribing at any node.
// Long: needs aiosmtpd, and waits for delays.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { after, before, describe, test } from 'node:test';
import { outcomeOf } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { exchange } from '../lib/http.mjs';
import { Relay, needsRelay } from '../lib/relay.mjs';
import { Mailing, PUBLIC_URL, notNow } from './mailing.mjs';

describe('three nodes', needsRelay(), () => {
  let mailing, team, cluster;
  before(async () => {
    mailing = await Mailing.start(3);
    ({
      team,
      team: { cluster },
    } = mailing);
  });
  after(() => mailing.destroy());

  test('a GET of the unsubscribe link changes nothing, a POST works at every node, and the code is not stored', async () => {
    const bob = await mailing.person('bob');
    await mailing.send('a', '@bob hello');
    const { headers } = await bob.next();
    assert.equal(headers['list-unsubscribe-post'], 'List-Unsubscribe=One-Click');
    const url = new URL(headers['list-unsubscribe'].match(/^<(.*)>$/)[1]);
    assert.equal(`${url.origin}/`, PUBLIC_URL);
    const path = url.pathname + url.search;
    const post = (node, target) =>
      exchange(node, target, {
        method: 'POST',
        headers: { 'content-type': 'application/x-www-form-urlencoded' },
        body: 'List-Unsubscribe=One-Click',
      });
    const settings = async () => (await bob.call('GetNotifications')).settings;
    for (const node of cluster.nodes) {
      await bob.call('SetNotifications', { settings: { timeZone: 'Europe/Berlin' } });
      assert.match((await exchange(node, path)).text, /<form method="post">/);
      for (const wrong of [path.replace('bob', 'ann'), path.slice(0, -1), url.pathname])
        assert.equal((await post(node, wrong)).status, 403);
      assert.equal((await settings()).isMailOff, false);
      assert.equal((await post(node, path)).status, 200);
      assert.deepEqual(await settings(), { isMailOff: true, timeZone: 'Europe/Berlin', hours: [], language: '' });
    }
    const code = url.searchParams.get('code');
    const lastIndex = async () => Number((await cluster.status(await cluster.leader())).lastIndex);
    const before = await lastIndex();
    for (let i = 0; i < 30; i++) assert.equal(await outcomeOf(team.call({}, 'StopMail', { code })), 'OK');
    assert.ok((await lastIndex()) < before + 10, 'a repeat writes nothing');
    assert.equal(
      await outcomeOf(team.call({}, 'StopMail', { code: `bob.${'A'.repeat(16)}` })),
      'PERMISSION_DENIED INVITE_INVALID',
    );
    assert.equal(
      spawnSync('grep', ['-rqFe', code.split('.')[1], '--exclude=reserve', cluster.nodes[0].dataDir]).status,
      1,
    );
  });

  test('a new leader mails what waited, repeats a mail in flight with its Message-ID, and nothing that was done', async () => {
    const [done, flying, sleeping, fresh] = await Promise.all(
      ['done', 'flying', 'sleeping', 'fresh'].map((id) => mailing.person(id)),
    );
    await sleeping.call('SetNotifications', { settings: notNow() });
    await mailing.send('a', '@sleeping @done first');
    await done.next();
    await mailing.settle();
    const online = await mailing.person('online');
    const tab = await online.connect(cluster.nodes.find((node) => node !== cluster.knownLeader));
    await mailing.relay.rule({ at: 'DATA', to: flying.email });
    await mailing.send('a', '@flying @online second');
    await mailing.relay.untilRuled(flying.email);
    // The relay takes the mail, and the leader never learns of it.
    const leader = await cluster.leader();
    await mailing.send('a', '@fresh @flying third');
    leader.process.signal('SIGSTOP');
    await mailing.relay.rule();
    const original = await flying.next();
    await cluster.kill(leader.index);
    await cluster.leader();

    const repeat = await flying.next();
    assert.deepEqual([repeat.headers['message-id'], repeat.text], [original.headers['message-id'], original.text]);
    assert.match((await fresh.next()).text, /third/);
    assert.doesNotMatch((await flying.next()).text, /second/);
    assert.equal(sleeping.mails().length, 0);
    await sleeping.call('SetNotifications', {});
    assert.match((await sleeping.next()).text, /first/);
    assert.equal(done.mails().length, 1);
    assert.match((await online.next()).text, /second/);
    tab.socket.terminate();
  });

  test('mail resumes after the relay was down', async () => {
    const cyd = await mailing.person('cyd');
    await mailing.relay.stop();
    await mailing.send('a', '@cyd meanwhile');
    await until('a failure', async () =>
      (await team.call(team.root, 'GetMailStatus')).failures.some(({ userId }) => userId === 'cyd'),
    );
    mailing.relay = await Relay.start({ port: mailing.relay.port });
    assert.match((await cyd.next()).text, /meanwhile/);
  });

  test('a mail that the relay may have taken is repeated as it was, without later messages', async () => {
    const dee = await mailing.person('dee');
    await mailing.relay.rule({ at: 'DATA', to: dee.email });
    await mailing.send('a', '@dee earlier');
    await mailing.relay.untilRuled(dee.email);
    await mailing.send('a', '@dee later');
    await mailing.settle();
    await mailing.relay.stop();
    mailing.relay = await Relay.start({ port: mailing.relay.port });
    assert.deepEqual((await dee.next()).text.match(/earlier|later/g), ['earlier']);
  });
});
