// Imports that a release's raftogramctl has made, and that today's repeats. Each has a `write` for
// the release and `check` for today. ../samples/make.mjs saves a backup between the two.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Team } from '../../integration/lib/accounts.mjs';
import { Target, idOf, said, writeMattermost } from '../../integration/lib/imports.mjs';

const ROLES = '    keeper: {cluster: [users], conversations: [manage]}\n';
const MATTERMOST = { format: 'mattermost' };

/** A node that is not started yet, and ends with the test `t`. Its admin needs useRoot(). */
export async function createTarget(t, extra = '') {
  const team = await Team.create({ size: 1, auth: ROLES, extra });
  const target = Object.assign(new Target(), { team, dir: team.cluster.dir });
  t.after(() => target.stop());
  return target;
}

export async function useRoot(target) {
  target.team.root = await target.team.login('root');
  target.tokenFile = target.saveToken('root.token', target.team.root);
}

function exportWithPreviews(target) {
  const reactions = Array.from({ length: 501 }, (_, i) => ({ name: `custom${i}`, users: [idOf('ann')] }));
  // A preview has become a quotation, which is longer.
  const preview = (parts) => ({
    attachments: [{ from_url: 'https://example.com/', text: `${'x'.repeat(63)}\n`.repeat(64 * parts - 1) }],
  });
  const withFile = said('ann', 86400, 'See', { files: [{ id: 'FMENU', name: 'café.txt' }] });
  const messages = [
    said('ann', 0, '', { ...preview(2), reactions }),
    ...[63, 90, 170].map((parts) => said('ann', parts, '', preview(parts))),
  ];
  return target.slack({
    users: ['ann'],
    channels: { old: { messages } },
    files: {
      '__uploads/FMENU/menu': Buffer.from('Soup'),
      'old/2020-09-14.json': Buffer.from(JSON.stringify([withFile]), 'latin1'),
    },
  });
}

function exportWithAccents(target, encoding, ...later) {
  const members = ['josé', 'ann'];
  const path = writeMattermost(target.dir, 'team', { josé: 'jose@a', renée: {}, ann: { first_name: 'Änn' } }, [
    { name: 'café', type: 'O', members, posts: [['josé', 0, 'first'], ['ann', 1, 'second'], ...later] },
    { members, posts: [['josé', 0, 'direct']] },
  ]);
  const file = join(path, 'import.jsonl');
  writeFileSync(file, Buffer.from(readFileSync(file, 'utf8'), encoding));
  return path;
}

const NAMES = ['ann', 'mapped', 'silent', 'erased'];

function exportOfServer(target, host, second, people) {
  return writeMattermost(target.dir, 'team', Object.fromEntries(people.map((name) => [name, `${name}@${host}`])), [
    { name: 'hr', members: people, posts: [['ann', second, `hr ${host}`]] },
    { name: 'empty', members: people },
    { members: ['mapped', people.at(-1)], posts: [['mapped', second, `last ${host}`]] },
    { members: ['ann', 'mapped'], posts: [['mapped', second, `direct ${host}`]] },
  ]);
}

function exportOfAlex(target, host) {
  const boss = `boss-${host}`;
  const conversation = (name) => ({ name, members: ['alex', boss], posts: [[boss, 5, `secret ${host}`]] });
  return writeMattermost(target.dir, host, { alex: `alex@${host}`, [boss]: {} }, [undefined, 'hr'].map(conversation));
}

// Without `release`, every release that imports has it. Later releases convert the others' exports as today's build does.
export const IMPORTS = {
  accents: {
    claim: 'names in Latin-1 get no second account, channel or message',
    write: (target, run) => run('mattermost', exportWithAccents(target, 'latin1')),
    async check(target) {
      const state = async () => [
        (await target.call('ListUsers', {})).users.map(({ userId }) => userId),
        (await target.call('ListChannels', {})).channels.map(({ channelId, lastSequence }) => [
          channelId,
          lastSequence,
        ]),
      ];
      const before = await state();
      for (const encoding of ['latin1', 'utf8']) {
        await target.import(exportWithAccents(target, encoding), ['-yes'], MATTERMOST);
        assert.deepEqual(await state(), before);
      }
      await target.import(exportWithAccents(target, 'utf8', ['josé', 2, 'déjà vu']), [], MATTERMOST);
      const { channels } = await target.call('ListChannels', { prefix: 'caf' });
      assert.deepEqual(await target.texts(channels[0].channelId), ['first', 'second', 'déjà vu']);
    },
  },

  previews: {
    claim: 'what is now converted differently is not added again',
    release: '85894db',
    extra: 'limits: {max_payload_bytes: 4096}\nfiles: {quota: 1MiB}',
    write: (target, run) => run('slack', exportWithPreviews(target)),
    async check(target) {
      const { length } = await target.history('old');
      const { altered } = await target.import(exportWithPreviews(target), ['-yes']);
      assert.equal((await target.history('old')).length, length);
      assert.equal(altered.find(({ reason }) => /fewer parts/.test(reason)).count, 4);
    },
  },

  servers: {
    claim: "the same export adds nothing, and another server's stays apart",
    release: '85894db',
    async write(target, run) {
      await target.team.join('own');
      await run('mattermost', exportOfServer(target, 'a', 0, NAMES), '-user', 'mapped=own', '-user', 'silent=root');
    },
    async check(target) {
      const [first, second] = [
        exportOfServer(target, 'a', 0, NAMES),
        exportOfServer(target, 'b', 1, NAMES.slice(0, 3)),
      ];
      await target.call('SetDisabled', { userId: 'erased', isDisabled: true });
      await target.call('EraseUser', { userId: 'erased' });
      for (const path of [second, first, second, first]) await target.import(path, [], MATTERMOST);
      assert.deepEqual(
        (await target.call('ListUsers', {})).users.map(({ userId }) => userId).filter((id) => id !== 'erased'),
        ['ann', 'ann2', 'mapped', 'own', 'root', 'silent'],
      );
      assert.deepEqual(await target.secrets(await target.team.login('own')), ['', 'direct a', 'hr a', 'last a']);
      assert.deepEqual(await target.secrets(await target.claim('ann2')), ['', 'direct b', 'hr b']);
    },
  },

  namesakes: {
    claim: 'two people whom it has merged can be parted',
    release: '85894db',
    async write(target, run) {
      for (const host of ['c', 'd']) await run('mattermost', exportOfAlex(target, host));
    },
    async check(target) {
      const commands = ['c', 'd'].map((host) => ['import', 'mattermost', exportOfAlex(target, host)]);
      const alexa = await target.team.join('alexa');
      const { stderr } = await target.run([...commands[1], '-user', 'alex=alexa']);
      const tokenFile = target.saveToken('keeper', await target.team.join('keeper', ['keeper']));
      // The import itself has removed the wrong person from the private channel.
      for (const [advice] of stderr.matchAll(/(?<=run: raftogramctl )channel delete .*/g))
        await target.run([...advice.split(' '), '-yes'], { tokenFile });
      for (const command of commands) await target.run(command);
      assert.deepEqual(await target.secrets(await target.claim('alex')), ['secret c', 'secret c']);
      assert.deepEqual((await target.secrets(alexa)).join().match(/secret ./g), ['secret d', 'secret d']);
    },
  },
};
