// Custom emoji while a release without them is a member. An import still works then, and ends no rollback.
import assert from 'node:assert/strict';
import { appendFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Team, outcomeOf } from '../integration/lib/accounts.mjs';
import { until } from '../integration/lib/cluster.mjs';
import { ctl } from '../integration/lib/ctl.mjs';
import { blinkingGif } from '../integration/lib/images.mjs';
import { writeMattermost } from '../integration/lib/imports.mjs';
import { saveSecret } from '../integration/lib/logins.mjs';
import { RELEASES, TODAY, assertNothingQuarantined } from './lib/builds.mjs';

for (const release of RELEASES.filter(({ format }) => format === 11)) {
  test(`beside a member of ${release.name}, emoji are added only after the upgrade`, async (t) => {
    const team = await Team.create();
    t.after(() => team.destroy());
    const { cluster } = team;
    const [old, upgraded] = cluster.nodes;
    old.program = release.daemon;
    await team.start();
    const path = writeMattermost(cluster.dir, 'team', { mia: 'mia@example.com' });
    writeFileSync(join(path, 'image'), blinkingGif());
    appendFileSync(join(path, 'import.jsonl'), '\n{"type":"emoji","emoji":{"name":"imported","image":"image"}}');
    const token = saveSecret(cluster.dir, 'token', team.root.authorization.replace('Bearer ', ''));
    const runImport = async () =>
      (await ctl(['import', 'mattermost', path, '-addr', upgraded.grpc, '-token-file', token])).stdout;
    const add = (node, name) =>
      team.connect(node, team.root, 'SetEmoji', { name, image: blinkingGif().toString('base64') });
    assert.equal(await outcomeOf(add(upgraded, 'ours')), 'UNAVAILABLE MEMBER_TOO_OLD');
    assert.deepEqual((await team.connect(upgraded, team.root, 'ListEmoji')).emoji, []);
    assert.match(await runImport(), /custom emoji, until the upgrade is finalized/);

    assert.equal((await cluster.stopNode(old.index)).code, 0);
    old.program = TODAY.daemon;
    cluster.startNode(old.index);
    await cluster.leader();
    await cluster.ready(old);
    assert.match(await runImport(), /custom emoji, until the upgrade is finalized/);
    await until('an emoji', () => add(upgraded, 'ours').catch(() => null));
    for (const node of cluster.nodes) assert.equal((await add(node, `of-${node.index}`)).emoji.creatorId, 'root');
    assert.match(await runImport(), /Imported 1 custom emoji/);
    cluster.nodes.forEach(assertNothingQuarantined);
  });
}
