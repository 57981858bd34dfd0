// What the web UI uses on a slow link, CheckReads and an upload's retryKey, while a release without them is a member.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { allOf } from '../../web/offline/tail.js';
import { Tails } from '../../web/offline/tails.js';
import { connect } from '../../web/raftogram.js';
import { Team } from '../integration/lib/accounts.mjs';
import { until } from '../integration/lib/cluster.mjs';
import { download } from '../integration/lib/files.mjs';
import { RELEASES, assertNothingQuarantined, require } from './lib/builds.mjs';

for (const release of RELEASES.filter(({ format }) => format === 11).slice(-1)) {
  test(`beside a member of ${release.name}, kept messages and repeated uploads work in its format`, async (t) => {
    const team = await Team.create({ extra: 'files: {quota: 1GiB}' });
    t.after(() => team.destroy());
    const { cluster } = team;
    const [old, upgraded] = cluster.nodes;
    old.program = release.daemon;
    await team.start();
    const options = {
      WebSocket: require('ws'),
      followPeers: false,
      getToken: () => team.root.authorization.replace('Bearer ', ''),
    };
    const clients = [old, upgraded].map(({ http }) => connect(http, options));
    t.after(() => clients.forEach((client) => client.close()));
    globalThis.window = { setTimeout: () => 0 }; // no tail is stored

    /** @type {(node: any, channelId: string) => Promise<void>} A page begins at the upgraded node, and goes on at `node`. */
    const visit = async (node, channelId) => {
      let client = clients[upgraded.index];
      const tails = new Tails(new Proxy({}, { get: (_, name) => client[name]?.bind?.(client) ?? client[name] }), {
        put() {},
      });
      const confirm = () => tails.confirm([{ tail: tails.get(channelId), listedLast: 1 }]);
      const data = randomBytes(300000);
      const put = async () => (await client.upload({ channelId, data, name: 'photo', retryKey: channelId })).fileId;
      await client.call('CreateChannel', { channelId }, { retry: true });
      await client.send({ channelId, text: 'kept' });
      await tails.read(channelId, 1, true);
      const first = await put();

      client = clients[node.index];
      assert.deepEqual(await confirm(), node === old ? [] : [channelId]);
      const second = await put();
      await client.send({ channelId, text: 'photo', fileIds: [second] });
      await put(); // by a slower tab
      await client.send({ channelId, kind: 'DELETE', targetSequence: 1 });
      assert.deepEqual(await confirm(), []);
      await tails.read(channelId, 3, false);
      assert.deepEqual(
        allOf(tails.get(channelId))
          .map(({ text }) => text)
          .filter(Boolean),
        ['photo'],
      );
      assert.equal((await download(node, first, team.root)).status, node === old ? 200 : 404);
      for (const member of cluster.nodes) assert.ok((await download(member, second, team.root)).bytes.equals(data));
    };
    for (const leader of [old, upgraded]) {
      await until(`${leader.id} to lead`, async () => {
        const current = await cluster.leader();
        if (current !== leader) await cluster.client(current).transfer(leader.id);
        return current === leader;
      });
      for (const node of [old, upgraded]) await visit(node, `${leader.id}-${node.id}`);
    }
    assert.ok((await team.connect(upgraded, team.root, 'Status')).upgrade.requiredFormat <= release.format);
    cluster.nodes.forEach(assertNothingQuarantined);
  });
}
