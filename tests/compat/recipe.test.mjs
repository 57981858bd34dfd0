// e902af4 had no backup command. Its README has a shell recipe, which operators may have copied into scripts.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RELEASES, TODAY, createCluster, start, succeed } from './lib/builds.mjs';
import { ReleaseClient } from './lib/client.mjs';
import { Sample } from './lib/sample.mjs';

const { release } = new Sample(RELEASES[0]);
const [SAVE, RESTORE] = [...release.read('README.md').matchAll(/```sh\n([^`]*backup\/messages\.jsonl[^`]*)```/g)].map(
  ([, script]) => script,
);

const MESSAGES = [
  { authorId: 'ann', clientMessageId: 'text', payload: Buffer.from('two\nlines\n') },
  { authorId: 'ann', clientMessageId: 'empty', payload: Buffer.alloc(0) },
  { authorId: '', clientMessageId: 'no author', payload: Buffer.from([0, 255, 10]) },
  { authorId: 'bob', clientMessageId: '', payload: Buffer.alloc(0) },
  { authorId: 'bob', clientMessageId: 'last', payload: Buffer.from('-') },
];

test("the backup recipe of e902af4 works with today's raftogramctl, also for empty messages", async (t) => {
  const startNode = async () => new ReleaseClient(release, await start(await createCluster(t, TODAY, { size: 1 })));
  const [source, target] = await Promise.all([startNode(), startNode()]);
  await source.call('CreateChannel', { channelId: 'general', name: 'General' });
  for (const message of MESSAGES) await source.call('SendMessage', { channelId: 'general', ...message });

  const run = (script, { cluster }) =>
    succeed('bash', ['-c', script], {
      cwd: source.cluster.dir,
      env: { PATH: `${TODAY.programs}:${process.env.PATH}`, RAFTOGRAM_ADDR: cluster.nodes[0].grpc, USER: 'operator' },
    });
  await run(SAVE, source);
  await run(RESTORE, target);
  await run(RESTORE, target); // it may be repeated

  const read = async (client) =>
    (await client.history('general')).map(({ sequence, authorId, payload, clientMessageId }) => ({
      sequence,
      authorId,
      payload,
      clientMessageId: clientMessageId.replace(/^restored-\d+$/, ''),
    }));
  assert.deepEqual(await read(target), await read(source));
});
