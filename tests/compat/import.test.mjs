// An import is tried while a release without its methods is still a member, and repeated on top of a release's.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { readFileSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { Target, idOf, said, writeMattermost } from '../integration/lib/imports.mjs';
import { Team, outcomeOf } from '../integration/lib/accounts.mjs';
import { until } from '../integration/lib/cluster.mjs';
import { RELEASES, TODAY, assertNothingQuarantined, createCluster, start, succeed } from './lib/builds.mjs';

const CALLS = {
  ImportUser: { sourceKey: 'u', userId: 'ann' },
  ImportChannel: { sourceKey: 'c', channelId: 'old', memberIds: ['ann'] },
  ImportMessages: { channelId: 'old', messages: [{ sourceKey: 'm', authorId: 'ann', timestampUnixMs: '1000' }] },
};

for (const release of RELEASES.filter((build) => build.has('Register') && !build.has('ImportUser')).slice(-1)) {
  test(`beside a member of ${release.name}, an import waits for the upgrade`, async (t) => {
    const team = await Team.create();
    t.after(() => team.destroy());
    const { cluster } = team;
    const [old, upgraded] = cluster.nodes;
    const call = (node, method, request) => team.connect(node, team.operator, method, request);
    old.program = release.daemon;
    await start(cluster);
    for (const leader of [old, upgraded]) {
      await until(`${leader.id} to lead`, async () => {
        const current = await cluster.leader();
        if (current !== leader) await cluster.client(current).transfer(leader.id);
        return current === leader;
      });
      for (const [method, request] of Object.entries(CALLS)) {
        assert.equal(
          await outcomeOf(call(upgraded, method, request)),
          'UNAVAILABLE MEMBER_TOO_OLD',
          `${method}, ${leader.id} leads`,
        );
      }
    }

    assert.equal((await cluster.stopNode(old.index)).code, 0);
    old.program = TODAY.daemon;
    cluster.startNode(old.index);
    await cluster.ready(old);
    for (const [method, request] of Object.entries(CALLS)) {
      await until(method, async () => (await outcomeOf(call(upgraded, method, request))) === 'OK');
    }
    const [message] = (await call(old, 'ReadHistory', { channelId: 'old' })).messages;
    assert.deepEqual([message.timestampUnixMs, message.isImported], ['1000', true]);
    cluster.nodes.forEach(assertNothingQuarantined);
  });
}

// Later releases convert these exports as today's build does.
for (const release of RELEASES.filter(({ name }) => name === '85894db')) {
  test(`on top of an import by ${release.name}, what is now converted differently is not added again`, async (t) => {
    const target = await Target.start({ size: 1, extra: 'limits: {max_payload_bytes: 4096}\nfiles: {quota: 1MiB}' });
    t.after(() => target.stop());
    const reactions = Array.from({ length: 501 }, (_, i) => ({ name: `custom${i}`, users: [idOf('ann')] }));
    // A preview has become a quotation, which is longer.
    const preview = (parts) => ({
      attachments: [{ from_url: 'https://example.com/', text: `${'x'.repeat(63)}\n`.repeat(64 * parts - 1) }],
    });
    const path = target.slack({
      users: ['ann'],
      channels: {
        old: {
          messages: [
            said('ann', 0, '', { ...preview(2), reactions }),
            ...[63, 90, 170].map((parts) => said('ann', parts, '', preview(parts))),
          ],
        },
      },
      files: {
        '__uploads/FMENU/menu': Buffer.from('Soup'),
        'old/2020-09-14.json': Buffer.from(
          JSON.stringify([said('ann', 86400, 'See', { files: [{ id: 'FMENU', name: 'café.txt' }] })]),
          'latin1',
        ),
      },
    });
    await promisify(execFile)(release.ctl, ['import', 'slack', path, ...target.flags()]);
    const { length } = await target.history('old');
    const { altered } = await target.import(path);
    assert.equal((await target.history('old')).length, length);
    assert.equal(altered.find(({ reason }) => /fewer parts/.test(reason)).count, 4);
  });

  test(`on top of an import by ${release.name}, names in Latin-1 get no second account, channel or message`, async (t) => {
    const target = await Target.start({ size: 1 });
    t.after(() => target.stop());
    const exportOf = (encoding, ...later) => {
      const members = ['josé', 'ann'];
      const path = writeMattermost(target.dir, 'team', { josé: 'jose@a', renée: {}, ann: { first_name: 'Änn' } }, [
        { name: 'café', type: 'O', members, posts: [['josé', 0, 'first'], ['ann', 1, 'second'], ...later] },
        { members, posts: [['josé', 0, 'direct']] },
      ]);
      const file = join(path, 'import.jsonl');
      writeFileSync(file, Buffer.from(readFileSync(file, 'utf8'), encoding));
      return path;
    };
    await promisify(execFile)(release.ctl, ['import', 'mattermost', exportOf('latin1'), ...target.flags()]);
    const state = async () => [
      (await target.call('ListUsers', {})).users.map(({ userId }) => userId),
      (await target.call('ListChannels', {})).channels.map(({ channelId, lastSequence }) => [channelId, lastSequence]),
    ];
    const run = (path) => target.import(path, [], { format: 'mattermost' });
    const before = await state();
    for (const encoding of ['latin1', 'utf8']) {
      await run(exportOf(encoding));
      assert.deepEqual(await state(), before);
    }
    await run(exportOf('latin1', ['josé', 2, 'déjà vu']));
    const { channels } = await target.call('ListChannels', { prefix: 'caf' });
    assert.deepEqual(await target.texts(channels[0].channelId), ['first', 'second', 'déjà vu']);
  });

  test(`on top of an import by ${release.name}, the same export adds nothing, and another server's stays apart`, async (t) => {
    const target = await Target.start({ size: 1, auth: '    keeper: {cluster: [users], conversations: [manage]}\n' });
    t.after(() => target.stop());
    const names = ['ann', 'mapped', 'silent', 'erased'];
    const exportOf = (host, second, people) =>
      writeMattermost(target.dir, 'team', Object.fromEntries(people.map((name) => [name, `${name}@${host}`])), [
        { name: 'hr', members: people, posts: [['ann', second, `hr ${host}`]] },
        { name: 'empty', members: people },
        { members: ['mapped', people.at(-1)], posts: [['mapped', second, `last ${host}`]] },
        { members: ['ann', 'mapped'], posts: [['mapped', second, `direct ${host}`]] },
      ]);
    const [first, second] = [exportOf('a', 0, names), exportOf('b', 1, names.slice(0, 3))];
    const own = await target.team.join('own');
    await promisify(execFile)(release.ctl, [
      'import',
      'mattermost',
      first,
      '-user',
      'mapped=own',
      '-user',
      'silent=root',
      ...target.flags(),
    ]);
    await target.call('SetDisabled', { userId: 'erased', isDisabled: true });
    await target.call('EraseUser', { userId: 'erased' });
    for (const path of [second, first, second, first]) await target.import(path, [], { format: 'mattermost' });
    assert.deepEqual(
      (await target.call('ListUsers', {})).users.map(({ userId }) => userId).filter((id) => id !== 'erased'),
      ['ann', 'ann2', 'mapped', 'own', 'root', 'silent'],
    );
    assert.deepEqual(await target.secrets(own), ['', 'direct a', 'hr a', 'last a']);
    assert.deepEqual(await target.secrets(await target.claim('ann2')), ['', 'direct b', 'hr b']);

    // The release merges these two people.
    const merged = ['c', 'd'].map((host) => [
      'import',
      'mattermost',
      writeMattermost(
        target.dir,
        host,
        { alex: `alex@${host}`, [`boss-${host}`]: {} },
        [undefined, 'hr'].map((name) => ({
          name,
          members: ['alex', `boss-${host}`],
          posts: [[`boss-${host}`, 5, `secret ${host}`]],
        })),
      ),
    ]);
    for (const command of merged) await promisify(execFile)(release.ctl, [...command, ...target.flags()]);
    const alexa = await target.team.join('alexa');
    const { stderr } = await target.run([...merged[1], '-user', 'alex=alexa']);
    const tokenFile = target.saveToken('keeper', await target.team.join('keeper', ['keeper']));
    for (const [advice] of stderr.matchAll(/(?<=run: raftogramctl ).*/g))
      await target.run(advice.split(' '), { tokenFile });
    for (const command of merged) await target.run(command);
    assert.deepEqual(await target.secrets(await target.claim('alex')), ['secret c', 'secret c']);
    assert.deepEqual((await target.secrets(alexa)).join().match(/secret ./g), ['secret d', 'secret d']);
  });
}

for (const release of RELEASES.filter((build) => build.has('Backup'))) {
  test(`a channel comes back from a backup of ${release.name}`, async (t) => {
    const old = await start(await createCluster(t, release, { size: 1 }));
    const path = join(old.dir, 'old.backup');
    const run = (...args) => succeed(release.ctl, [...args, '-addr', old.nodes[0].grpc]);
    await run('create', 'old');
    for (const text of ['One', 'Two']) await run('send', 'old', text, '-author', 'Ann Lee');
    const hasKinds = 'kind' in release.protos.lookupType('raftogram.v1.SendMessageRequest').fields;
    for (const [kind, text] of hasKinds
      ? [
          ['EDIT', 'Edited'],
          ['REACTION', '👍'],
        ]
      : []) {
      await old
        .client(old.nodes[0])
        .send({ channelId: 'old', authorId: 'Ann Lee', kind, targetSequence: 1, payload: Buffer.from(text) });
    }
    await run('backup', 'save', path);
    const target = await Target.start({ size: 1 });
    t.after(() => target.stop());
    await target.import(path, ['-channel', 'old'], { format: 'backup' });
    assert.deepEqual(
      (await target.history('old')).map(({ authorId, text }) => `${authorId}: ${text}`),
      [...(hasKinds ? ['Edited', '👍'] : ['One']), 'Two'].map((text) => `Ann Lee: ${text}`),
    );
  });
}
