// A legal case from the hold to its release, in a generated company with leavers. Every text and file is one unique
// word, so the right answers follow from the input alone, and are compared with exports and with the nodes' files.
// Long: it waits for retention and for erasures, on three nodes.
import assert from 'node:assert/strict';
import { readFileSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { YEAR_MS } from '../lib/clock.mjs';
import { runDaemon, until } from '../lib/cluster.mjs';
import { OPTIONS, everythingIn, readFolder, readZip } from '../lib/exports.mjs';
import { upload } from '../lib/files.mjs';
import { EPOCH, Target, idOf, person, said } from '../lib/imports.mjs';
import { randomOf } from '../lib/random.mjs';

const SEED = Number(process.env.RAFTOGRAM_SEED ?? 1);
const ACTIVE = ['ann', 'cat', 'dan']; // they go on writing after the import
const PRESENT = [...ACTIVE, 'bob', 'eve', 'fay'];
const LEAVERS = ['paul', 'quinn'];
const HELD = ['paul', 'bob'];
const ERASED = 'eve';
const RECENT_SECOND = Math.floor(Date.now() / 1000) - EPOCH - 86400;

const wordsIn = (text) => new Set(text.match(/zq\d{5}x/g));
const sorted = (words) => [...words].sort();
const wordsOf = (posts) => posts.flatMap(({ texts, files }) => [...texts, ...files]);

// The input, and what has been done to it.
class Model {
  random = randomOf(SEED);
  conversations = [];
  #wordCount = 0;

  constructor() {
    for (let i = 0; i < 12; i++) this.#add('channels', `open-${i}`, this.#some(PRESENT, 2));
    for (let i = 0; i < 6; i++) this.#add('groups', `closed-${i}`, this.#some(PRESENT, 2));
    const pairs = new Set(Array.from({ length: 10 }, () => sorted(this.#some([...PRESENT, ...LEAVERS], 2)).join()));
    for (const pair of pairs) this.#add('dms', `D${this.conversations.length}`, pair.split(','));
    // Each of these is a held person's for one reason alone.
    const others = ['ann', 'cat'];
    this.#add('channels', 'wrote-long-ago', others, others).posts[0].author = 'paul';
    this.#add('groups', 'only-reacted', others, others).posts[0].reactor = 'paul';
    this.#add('dms', 'DUNANSWERED', ['fay', 'paul'], ['fay'], pairs.has('fay,paul'));
  }

  word() {
    return `zq${String(++this.#wordCount).padStart(5, '0')}x`;
  }

  #some(people, count) {
    const chosen = new Set();
    while (chosen.size < count) chosen.add(this.random.pick(people));
    return [...chosen];
  }

  // Former members and leavers have written too, and Slack no longer lists them.
  #add(list, name, members, writers, isDuplicate = false) {
    writers ??= list === 'dms' ? members : [...members, ...this.#some([...PRESENT, ...LEAVERS], 1)];
    const posts = Array.from({ length: 30 }, (_, i) => ({
      author: this.random.pick(writers),
      reactor: this.random.below(5) === 0 ? this.random.pick(writers) : undefined,
      isOld: i < 18,
      texts: [this.word()],
      files: [],
      firstLiveText: 0, // the texts before it were rewritten
    }));
    const conversation = { list, name, members, posts };
    if (!isDuplicate) this.conversations.push(conversation);
    return conversation;
  }

  slack() {
    const lists = { channels: {}, groups: {}, dms: {} };
    for (const { list, name, members, posts } of this.conversations) {
      const messages = posts.map(({ author, reactor, isOld, texts }, i) =>
        said(author, (isOld ? 0 : RECENT_SECOND) + i, texts[0], {
          reactions: reactor ? [{ name: '+1', users: [idOf(reactor)], count: 1 }] : [],
        }),
      );
      lists[list][name] = { members, messages };
    }
    return { users: [...PRESENT, ...LEAVERS.map((name) => person(name, { deleted: true }))], ...lists };
  }

  conversationsOf(people) {
    return this.conversations.filter(({ members, posts }) =>
      [...members, ...posts.flatMap(({ author, reactor }) => [author, reactor])].some((who) => people.includes(who)),
    );
  }
}

const isDoomed = ({ isOld, isDeleted, author }) => Boolean(isOld || isDeleted || author === ERASED);
const survivingWords = (conversations) =>
  conversations
    .flatMap(({ posts }) => posts.filter((post) => !isDoomed(post)))
    .flatMap(({ texts, firstLiveText, files }) => [...texts.slice(firstLiveText), ...files]);

// Finds each conversation that an active person is in, and the sequences of its posts.
async function locate(target, model, logins) {
  for (const who of ACTIVE) {
    for (const { channelId } of (await target.call('ListChannels', { limit: 1000 }, logins[who])).channels) {
      const history = await target.history(channelId, logins[who]);
      const sequences = new Map(history.map(({ text, sequence }) => [text, sequence]));
      const found = model.conversations.find(({ posts }) => sequences.has(posts[0].texts[0]));
      for (const post of found?.posts ?? []) post.sequence = sequences.get(post.texts[0]);
      if (found) found.channelId = channelId;
    }
  }
}

// Members write, attach, edit, rewrite and delete, in old and new posts alike.
async function work(target, model, logins) {
  for (const { channelId, members, posts } of model.conversations) {
    const author = members.find((who) => ACTIVE.includes(who));
    if (!author) continue;
    const send = (request) =>
      target.call('SendMessage', { channelId, clientMessageId: crypto.randomUUID(), ...request }, logins[author]);
    for (let i = 0; i < 3; i++) {
      const post = { author, texts: [model.word()], files: [model.word()], firstLiveText: 0 };
      const node = await target.team.cluster.leader();
      const { fileId } = await upload(node, channelId, post.files[0], { headers: logins[author] });
      post.sequence = (await send({ payload: Buffer.from(post.texts[0]), fileIds: [fileId] })).sequence;
      posts.push(post);
    }
    for (let i = 0; i < 10; i++) {
      const post = model.random.pick(posts.filter((each) => each.author === author && !each.isDeleted));
      const action = model.random.pick(['edit', 'edit', 'rewrite', 'rewrite', 'delete']);
      if (!post) break;
      const targetSequence = post.sequence;
      if (action === 'delete') {
        await send({ kind: 'DELETE', targetSequence });
        post.isDeleted = true;
      } else {
        post.texts.push(model.word());
        const erasesEarlier = action === 'rewrite';
        await send({ kind: 'EDIT', targetSequence, erasesEarlier, payload: Buffer.from(post.texts.at(-1)) });
        if (erasesEarlier) post.firstLiveText = post.texts.length - 1;
      }
    }
  }
}

async function killLeader({ cluster }) {
  const { index } = await cluster.leader();
  await cluster.kill(index);
  await cluster.leader();
  await cluster.ready(cluster.startNode(index));
}

async function restore(target) {
  const { cluster } = target.team;
  const backup = join(target.dir, 'saved.backup');
  await target.run(['backup', 'save', backup]);
  await target.run(['backup', 'verify', backup]);
  for (const { index } of cluster.nodes) await cluster.kill(index);
  cluster.closeClients();
  for (const node of cluster.nodes) {
    rmSync(node.dataDir, { recursive: true });
    const { code, stderr } = await runDaemon(['-config', node.configPath, '-restore', backup, '-keep-credentials']);
    assert.equal(code, 0, stderr);
  }
  cluster.startAll();
  await cluster.leader();
  await Promise.all(cluster.nodes.map((node) => cluster.ready(node)));
}

let exportCount = 0;
async function exportedWords(target, format, flags) {
  const path = join(target.dir, `export-${++exportCount}.out`);
  await target.run(['export', '-format', format, path, ...flags]);
  return sorted(wordsIn(everythingIn((format === 'slack' ? readZip : readFolder)(path))));
}

// Returns undefined if the node has renamed or removed a file meanwhile.
function wordsOnDisk({ dataDir }) {
  try {
    const files = readdirSync(dataDir, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
    return files.flatMap(({ parentPath, name }) => [...wordsIn(readFileSync(join(parentPath, name), 'latin1'))]);
  } catch (error) {
    if (error.code !== 'ENOENT') throw error;
  }
}

test('a hold keeps everything of its people, and its release leaves nothing that was deleted', async (t) => {
  const model = new Model();
  const extra = `${OPTIONS.extra}\nsearch: {enabled: true}\ndefaults: {erase_within: 10s}`;
  const target = await Target.start({ ...OPTIONS, size: 3, extra });
  t.after(() => target.stop());
  const { team } = target;
  await target.import(target.slack(model.slack()), ['-yes']);
  const logins = {};
  for (const who of ACTIVE) logins[who] = await target.claim(who);
  await locate(target, model, logins);

  const covered = model.conversationsOf(HELD);
  const others = model.conversations.filter((conversation) => !covered.includes(conversation));
  const evidence = covered.flatMap(({ posts }) => posts);
  assert.ok(others.length >= 3, 'the seed leaves some conversations uncovered');
  const ofPaul = wordsOf(model.conversationsOf(['paul']).flatMap(({ posts }) => posts));
  assert.deepEqual(await exportedWords(target, 'html', ['-user', 'paul', '-private']), sorted(ofPaul));

  await target.call('SetHold', { holdId: 'case', userIds: HELD });
  await killLeader(team);
  const hold = () => target.call('GetHold', { holdId: 'case' });
  await until('the hold to be complete', async () => (await hold()).isComplete);
  await work(target, model, logins);
  const ages = { publicMaxAgeMs: YEAR_MS, privateMaxAgeMs: YEAR_MS, directMaxAgeMs: YEAR_MS };
  await target.call('SetRetentionPolicy', { ...ages, delayMs: 1 });
  await target.call('SetDisabled', { userId: ERASED, isDisabled: true });
  await target.call('EraseUser', { userId: ERASED, eraseMessages: true });
  await killLeader(team);

  const kept = covered.flatMap(({ posts }) => posts);
  assert.ok(kept.length > evidence.length && kept.some(({ firstLiveText }) => firstLiveText > 0));
  const whileHeld = sorted([...wordsOf(kept), ...survivingWords(others)]);
  const everything = () => exportedWords(target, 'slack', ['-private', '-deleted']);
  await until('the deletions outside the hold', async () => (await everything()).length <= whileHeld.length);
  assert.deepEqual(await everything(), whileHeld);
  const expired = new Set(wordsOf(model.conversations.flatMap(({ posts }) => posts.filter(({ isOld }) => isOld))));
  for (const { channelId, members } of model.conversations) {
    const reader = logins[members.find((who) => ACTIVE.includes(who))];
    const isHidden = async () => !(await target.history(channelId, reader)).some(({ text }) => expired.has(text));
    if (reader) await until(`readers to lose the old texts of ${channelId}`, isHidden);
  }

  await restore(target);
  for (const format of ['slack', 'html'])
    assert.deepEqual(await exportedWords(target, format, ['-hold', 'case']), sorted(wordsOf(kept)), format);
  const { conversationCount, keptMessageCount, keptFileCount } = await hold();
  const doomed = kept.filter(isDoomed);
  assert.deepEqual([conversationCount, keptMessageCount, keptFileCount].map(Number), [
    covered.length,
    doomed.length,
    doomed.flatMap(({ files }) => files).length,
  ]);

  await target.call('ReleaseHold', { holdId: 'case' });
  await killLeader(team);
  const survivors = sorted(survivingWords(model.conversations));
  for (const node of team.cluster.nodes) {
    const hasOnlySurvivors = () => `${sorted(new Set(wordsOnDisk(node)))}` === `${survivors}`;
    await until(`what was deleted to leave ${node.id}`, hasOnlySurvivors, { every: 500, timeout: 120000 });
  }
  assert.deepEqual(await everything(), survivors);
});
