// The clients of the last release work when they are given only a replica's address.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Cluster, until } from '../integration/lib/cluster.mjs';
import { lastRelease, require, succeed } from './lib/builds.mjs';

const release = lastRelease();

const PYTHON = `import raftogram, sys
with raftogram.Client(sys.argv[1]) as client:
    client.send(sys.argv[2], "by python", author_id="ann")
    print([message.text for message in client.history(sys.argv[2])])`;

let cluster;
let replica;
before(async () => {
  cluster = await Cluster.start({ size: 1 });
  replica = await cluster.addReadReplica();
});
after(() => cluster?.destroy());

test(`the clients of ${release.name} beside a replica`, async (t) => {
  const channelId = 'a';
  const ctl = (...args) => succeed(release.ctl, ['-addr', replica.grpc, '-timeout', '30s', ...args]);
  await ctl('create', channelId);
  await ctl('send', channelId, 'by ctl', '-author', 'ann');
  assert.match(await ctl('history', channelId), /by ctl/);
  const { hasQuorum, nodes } = JSON.parse(await ctl('status', '-o', 'json'));
  assert.deepEqual([hasQuorum, nodes.map(({ role }) => role)], [true, ['leader', 'follower']]);

  const { connect } = await import(join(release.source, 'web/raftogram.js'));
  const client = connect(`ws://${replica.http}/ws`, { WebSocket: require('ws') });
  t.after(() => client.close());
  const texts = [];
  client.subscribe(
    channelId,
    { afterSequence: '0', encoding: 'text' },
    { onMessages: (page) => texts.push(...page.map(({ text }) => text)) },
  );
  await client.call('SendMessage', { channelId, authorId: 'ann', text: 'by script' });
  await until('both messages', () => texts.join() === 'by ctl,by script');

  const library = join(release.source, 'clients/python/src');
  const shown = await succeed('python3', ['-B', '-c', PYTHON, replica.grpc, channelId], {
    env: { PYTHONPATH: library },
  });
  assert.equal(shown, "['by ctl', 'by script', 'by python']\n");
});
