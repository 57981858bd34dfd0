// The cluster changes at random while the web UI is closed or cut off. Afterwards its offline copy must equal the cluster.
// RAFTOGRAM_SEED chooses another run. Rocket.Chat.Android#1617 and element-web#28799 are such copies that missed retention.
// Long: it needs Firefox.
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join as joinPath } from 'node:path';
import { test } from 'node:test';
import { runDaemon, until } from '../../integration/lib/cluster.mjs';
import { ctl } from '../../integration/lib/ctl.mjs';
import { blackPng } from '../../integration/lib/images.mjs';
import { saveSecret } from '../../integration/lib/logins.mjs';
import { needs, runs } from '../../integration/lib/needs.mjs';
import { WITHOUT_WORKER, assertNoComplaints, launch, visit } from '../lib/browser.mjs';
import { FIREFOX, Firefox } from '../lib/firefox.mjs';
import { SlowLink } from '../lib/slow_link.mjs';
import { SETUP_CODE, Team, join } from '../lib/team.mjs';

const SEED = Number(process.env.RAFTOGRAM_SEED ?? 80);
const RETRY = { retry: true };

// Runs in the page: what is on the disk, and on the screen.
async function readCopy(fileIds) {
  const {
    copy: { vault },
  } = await import(new URL('app.js', document.querySelector('script[type=module]').src));
  const previews = await Promise.all(fileIds.map((fileId) => vault.get('preview', fileId)));
  return JSON.stringify({
    tails: await vault.others('tail', []),
    state: (await vault.get('state', ''))?.text,
    previews: fileIds.filter((_, i) => previews[i]),
    rows: [...document.querySelectorAll('#messages > li:not(.is-deleted) .text')].map((text) => [
      text.closest('li').dataset.sequence,
      text.textContent,
    ]),
  });
}

const essence = ({ sequence, kind, isDeleted, text = '', files }) =>
  [sequence, kind, isDeleted, text, files.map(({ fileId }) => fileId)].join();

class Company {
  fileIds = [];
  #count = 0;

  constructor(team, seed) {
    Object.assign(this, { team, seed });
  }

  below(limit) {
    this.seed = (Math.imul(this.seed, 1664525) + 1013904223) >>> 0;
    return Math.floor((this.seed / 2 ** 32) * limit);
  }

  pick(list) {
    return list[this.below(list.length)];
  }

  async start() {
    this.root = await this.team.register(SETUP_CODE, 'root');
    const { code } = await this.root.call('CreateInvite', { roles: ['member'], maxUses: 2 }, RETRY);
    this.ann = await this.team.register(code, 'ann');
    this.writers = { root: this.root, lee: await this.team.register(code, 'lee', 'Lee Leaver') };
    for (const channelId of ['open', 'short', 'doomed']) await this.root.call('CreateChannel', { channelId }, RETRY);
    await join([this.ann], 'open', 'short', 'doomed');
    this.secret = (
      await this.root.call('CreatePrivateChannel', { name: 'Secret plans', memberIds: ['ann', 'lee'] }, RETRY)
    ).channel.channelId;
    this.channelIds = ['open', 'short', 'doomed', this.secret];
    for (const channelId of this.channelIds) {
      const { fileId } = await this.writers.lee.upload({
        channelId,
        data: blackPng(40, 30),
        name: 'a.png',
        contentType: 'image/png',
      });
      await this.writers.lee.send({ channelId, text: 'photo', fileIds: [fileId] });
      this.fileIds.push(fileId);
    }
    await this.chat(30);
    // An erasure sends no DELETE for what is further back than this.
    await Promise.all(['open', 'short'].map((channelId) => this.flood(channelId, 105)));
  }

  flood(channelId, length) {
    return Promise.all(Array.from({ length }, (_, i) => this.root.send({ channelId, text: `filler${i}` })));
  }

  async history(channelId, client = this.ann) {
    return (await client.call('ReadHistory', { channelId, limit: 1000, encoding: 'text' }, RETRY)).messages;
  }

  async chat(steps) {
    for (let i = 0; i < steps; i += 1) {
      const [channelId, text] = [this.pick(this.channelIds), `w${(this.#count += 1)}`];
      const target = this.pick(
        (await this.history(channelId, this.root))
          .filter(
            ({ kind, isDeleted, files, authorId }) =>
              kind === 'MESSAGE' && !isDeleted && !files.length && this.writers[authorId],
          )
          .slice(0, 15),
      );
      const change =
        target &&
        this.pick([
          null,
          { kind: 'EDIT' },
          { kind: 'DELETE', text: '' },
          { kind: 'REACTION' },
          target.threadSequence ? null : { inThread: true },
        ]);
      const writer = ['EDIT', 'DELETE'].includes(change?.kind)
        ? this.writers[target.authorId]
        : this.pick(Object.values(this.writers));
      await writer.send({ channelId, text, ...(change && { ...change, targetSequence: target.sequence }) });
    }
  }

  events = {
    erasure: async () => {
      this.writers.lee.close();
      delete this.writers.lee;
      await this.root.call('SetDisabled', { userId: 'lee', isDisabled: true }, RETRY);
      await this.root.call('EraseUser', { userId: 'lee', eraseMessages: true }, RETRY);
      for (const id of this.channelIds)
        await until('the erasure', async () =>
          (await this.history(id, this.root)).every(
            ({ authorId, text, kind }) => authorId !== 'lee' || !text || ['JOINED', 'LEFT'].includes(kind),
          ),
        );
    },
    retention: () =>
      this.root.call('UpdateChannel', { channelId: 'short', retention: { maxMessages: 60 + this.below(40) } }, RETRY),
    purge: () => this.root.call('PurgeChannel', { channelId: 'open', upToSequence: 1 + this.below(3) }, RETRY),
    flood: () => this.flood('short', 210),
    removal: () => this.#lose(this.secret, 'RemoveChannelMember', { userId: 'ann' }),
    deletion: () => this.#lose('doomed', 'DeleteChannel'),
  };

  #lose(channelId, method, params) {
    this.channelIds = this.channelIds.filter((id) => id !== channelId);
    return this.root.call(method, { channelId, ...params }, RETRY);
  }

  // Resolves to the function that restores it.
  async backUp() {
    const {
      channelIds,
      team: { cluster },
    } = this;
    const [[node], file] = [cluster.nodes, joinPath(cluster.dir, 'backup')];
    await ctl([
      'backup',
      'save',
      file,
      '-addr',
      node.grpc,
      '-token-file',
      saveSecret(cluster.dir, 'token', this.root.session.token),
    ]);
    return async () => {
      const { clusterId } = this.root;
      await cluster.stopNode(0);
      rmSync(node.dataDir, { recursive: true });
      assert.equal((await runDaemon(['-config', node.configPath, '-restore', file, '-keep-credentials'])).code, 0);
      cluster.startNode(0);
      await until('the restored cluster', () =>
        [this.root, this.ann].every((client) => client.state === 'open' && client.clusterId !== clusterId),
      );
      this.channelIds = channelIds;
    };
  }

  async assertCopy({ tails, state, previews, rows }) {
    assert.deepEqual(tails.map(({ channelId }) => channelId).sort(), [...this.channelIds].sort());
    const fileIds = [];
    for (const { channelId, base, rest, summaries } of tails) {
      const [kept, stored] = [[...base.messages, ...rest.messages], await this.history(channelId)];
      assert.deepEqual(kept.map(essence), stored.slice(-Math.max(200, kept.length)).map(essence), channelId);
      fileIds.push(...kept.flatMap(({ files }) => files.map(({ fileId }) => fileId)));
      const { threads } = await this.ann.call(
        'GetThreads',
        { channelId, rootSequences: kept.map(({ sequence }) => sequence) },
        RETRY,
      );
      for (const { rootSequence, replyCount } of threads)
        assert.equal(summaries.threads.find((other) => other.rootSequence === rootSequence)?.replyCount, replyCount);
    }
    assert.deepEqual(previews.sort(), fileIds.sort());
    const {
      users: [lee],
    } = await this.root.call('GetUsers', { userIds: ['lee'] }, RETRY);
    assert.deepEqual(
      ['Lee Leaver', 'Secret plans', 'doomed'].map((words) => state.includes(words)),
      [!lee.isErased, this.channelIds.includes(this.secret), this.channelIds.includes('doomed')],
    );
    const live = (await this.history('open')).filter(({ isDeleted }) => !isDeleted);
    assert.ok(rows.length > 0);
    for (const [sequence, shown] of rows) {
      const edit = live.findLast(({ kind, targetSequence }) => kind === 'EDIT' && targetSequence === sequence);
      const original = live.find((message) => message.sequence === sequence);
      assert.ok(
        original ? shown.startsWith((edit ?? original).text) : /deleted/.test(shown),
        `row ${sequence} shows ${shown}`,
      );
    }
  }
}

async function run(t, seed, openTab) {
  t.diagnostic(`seed ${seed}`);
  const team = await Team.start(1);
  const link = await SlowLink.start(team.cluster.nodes[0].http);
  const company = new Company(team, seed);
  const tab = await openTab(team).finally(() => t.after(() => team.stop().finally(() => link.close())));
  await company.start();
  const [leave, open] = [() => tab.goTo(`${link.url}favicon.svg`), () => tab.goTo(`${link.url}#open/5`)];
  async function compare(when) {
    let failure;
    const check = async () => company.assertCopy(JSON.parse(await tab.evaluate(readCopy, company.fileIds)));
    await until(
      when,
      () =>
        check().then(
          () => true,
          (error) => {
            failure = error;
          },
        ),
      { timeout: 60000, every: 1000 },
    ).catch(() => assert.fail(`after ${when}: ${failure?.stack}`));
  }
  await leave();
  await tab.evaluate((session) => localStorage.setItem('raftogram.session', JSON.stringify(session)), {
    ...company.ann.session,
    userId: 'ann',
  });
  await open();
  await compare('the first visit');
  const restore = await company.backUp();
  const events = Object.keys(company.events)
    .map((name) => [company.below(1000), name])
    .sort(([a], [b]) => a - b)
    .map(([, name]) => name);
  for (const isClosed of seed % 2 ? [false, true] : [true, false]) {
    await (isClosed ? leave() : link.enterTunnel());
    const names = events.splice(0, 3);
    for (const name of names) await company.chat(5).then(company.events[name]);
    await (isClosed ? open() : link.leaveTunnel());
    await compare(`${names}, ${isClosed ? 'closed' : 'in a tunnel'}`);
  }
  await company.chat(12);
  await compare('live messages');
  await leave();
  await restore();
  await company.chat(10); // other messages with the same sequences
  await open().catch(() => {}); // it may reload before it has loaded
  await compare('the restore');
  return tab;
}

test('the copy equals the cluster after each absence, in Chromium', async (t) => {
  assertNoComplaints(
    await run(t, SEED, async () => {
      const browser = await launch();
      t.after(() => browser.close());
      const page = await visit(browser, 'about:blank', { ...WITHOUT_WORKER, viewport: { width: 390, height: 664 } });
      page.on('console', (message) => {
        if (message.location().url.endsWith('/favicon.ico')) page.complaints.pop();
      }); // of the page in between
      return Object.assign(page, { goTo: page.goto });
    }),
  );
});

test('and in Firefox', needs(runs(FIREFOX, '--version'), 'firefox-esr is not installed'), async (t) => {
  await run(t, SEED + 1, (team) => Firefox.start(t, joinPath(team.cluster.dir, 'firefox')));
});
