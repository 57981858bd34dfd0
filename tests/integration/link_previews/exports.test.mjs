// Link previews and recordings in exports, and on their way back from a backup.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { until } from '../lib/cluster.mjs';
import { Company, everythingIn, messagesIn } from '../lib/exports.mjs';
import { uploadPath } from '../lib/files.mjs';
import { exchange } from '../lib/http.mjs';
import { blackPng } from '../lib/images.mjs';

const url = 'https://a.example/?q="1"';
const image = blackPng(8, 8).toString('base64');
/** @param {string} title */
const cards = (title) => ({ linkPreviews: [{ url, title, description: 'Two\nlines', siteName: 'Site', image }] });

/** @param {import('node:test').TestContext} t */
async function start(t) {
  const company = await Company.start();
  t.after(() => company.target.stop());
  await company.by('boss', 'SetLinkPreviews', { isEnabled: true });
  return company;
}

test('every export has previews and durations, and an import from a backup brings them back', async (t) => {
  const company = await start(t);
  const { target } = company;
  const [first, current] = [cards('Earlier title'), cards('<script>')];
  const channelId = await company.createPrivate('ann', 'links', ['bob']);
  const targetSequence = await company.say('ann', channelId, url, first);
  await company.say('ann', channelId, url, { kind: 'EDIT', targetSequence, ...current });
  const path = `${uploadPath(channelId, 'voice.webm')}&durationMs=64900`;
  const sent = await exchange(company.node, path, { method: 'POST', headers: company.as.ann, body: 'sound' });
  await company.say('ann', channelId, '', { fileIds: [sent.json.fileId] });
  const backup = await company.save();

  const { stdout } = await target.run(['backup', 'export', backup]);
  const lines = stdout
    .trim()
    .split('\n')
    .map((/** @type {string} */ line) => JSON.parse(line))
    .filter(({ type }) => type === 'message');
  assert.deepEqual(
    lines.map((line) => line.linkPreviews),
    [first.linkPreviews, current.linkPreviews, undefined],
  );
  assert.equal(lines[2].files[0].durationMs, 64900);

  const inSlack = messagesIn((await company.export('slack', ['-private', '-backup', backup])).files, 'links');
  assert.partialDeepStrictEqual(inSlack, [
    { attachments: [{ from_url: url, title: '&lt;script&gt;', thumb_url: `data:image/png;base64,${image}` }] },
    { files: [{ duration_ms: 64900 }] },
  ]);
  const html = everythingIn((await company.export('html', ['-private', '-backup', backup])).files);
  assert.match(html, /class="card">.*Site.*&lt;script&gt;/);
  assert.doesNotMatch(html, /<script>/);
  assert.ok(html.includes(`src="data:image/png;base64,${image}"`));
  assert.match(html, /<audio controls [^>]*voice\.webm">.*recording, 1:05/);

  await company.by('ann', 'DeleteChannel', { channelId });
  await company.by('boss', 'SetLinkPreviews', { isEnabled: false });
  await target.import(backup, ['-channel', channelId], { format: 'backup' });
  const [restored] = (await company.by('ann', 'ListChannels', { prefix: 'pv' })).channels;
  const history = await target.history(restored.channelId, company.as.ann);
  assert.partialDeepStrictEqual(history, [
    { linkPreviews: [{ url, title: '<script>' }] },
    { files: [{ durationMs: 64900 }] },
  ]);
});

test('the words of a page do not become links or mentions in a Slack export', async (t) => {
  const company = await start(t);
  const words = '<https://b.example|Log in> <!channel> &lt;';
  const channelId = await company.createPrivate('ann', 'links', []);
  const linkPreviews = [{ url, title: words, description: words, siteName: words }];
  await company.say('ann', channelId, url, { linkPreviews });
  const { files } = await company.export('slack', ['-private']);
  const text = '&lt;https://b.example|Log in&gt; &lt;!channel&gt; &amp;lt;';
  assert.partialDeepStrictEqual(messagesIn(files, 'links'), [
    { attachments: [{ title_link: url, title: text, text, service_name: text }] },
  ]);
});

test("a Slack export has people's titles, pronouns and phones, where they have one", async (t) => {
  const company = await start(t);
  const profile = { title: 'SRE "on call"', pronouns: 'she/her', phone: '+49 30 1234' };
  await company.by('ann', 'SetProfile', profile);
  const { files } = await company.export('slack', []);
  /** @type {{name: string, profile: object}[]} */
  const users = JSON.parse(String(files.get('users.json')));
  const profileOf = (/** @type {string} */ id) => users.find(({ name }) => name === id)?.profile ?? {};
  assert.partialDeepStrictEqual(profileOf('ann'), profile);
  assert.deepEqual(Object.keys(profileOf('bob')), ['real_name', 'display_name', 'email']);
});

test('deletion, erasesEarlier, trimming and erasure remove previews, unless a hold keeps them', async (t) => {
  const company = await start(t);
  const ways = ['deleted', 'edited', 'rewritten', 'trimmed', 'erased', 'kept'];
  for (const name of ['free', 'held']) {
    const channelId = await company.createPrivate('ann', name, ['cyd']);
    const short = await company.createPrivate('ann', `${name} short`, [], { retention: { maxMessages: 1 } });
    if (name === 'held') await company.by('boss', 'SetHold', { holdId: name, channelIds: [channelId, short] });
    await company.say('ann', short, url, cards(`${name}-trimmed`));
    await company.say('ann', short, 'newer');
    /** @type {(way: string, more?: object, author?: string) => Promise<string>} */
    const say = (way, more, author = 'ann') =>
      company.say(author, channelId, url, { ...cards(`${name}-${way}`), ...more });
    const deleted = await say('deleted');
    await say('edited', { kind: 'EDIT', targetSequence: deleted });
    await company.say('ann', channelId, '', { kind: 'DELETE', targetSequence: deleted });
    await say('kept', { kind: 'EDIT', targetSequence: await say('rewritten'), erasesEarlier: true });
    await say('erased', {}, 'cyd');
  }
  await company.by('boss', 'SetDisabled', { userId: 'cyd', isDisabled: true });
  await company.by('boss', 'EraseUser', { userId: 'cyd', eraseMessages: true });

  const { backup, stored } = await until('the erasure', async () => {
    const path = await company.save();
    const text = readFileSync(path, 'latin1');
    return !text.includes('free-erased') && { backup: path, stored: text };
  });
  /** @type {(text: string, name: string) => string[]} */
  const found = (text, name) => ways.filter((way) => text.includes(`${name}-${way}`));
  assert.deepEqual([found(stored, 'free'), found(stored, 'held')], [['kept'], ways]);
  for (const format of /** @type {const} */ (['slack', 'html'])) {
    const { files } = await company.export(format, ['-private', '-deleted', '-backup', backup]);
    assert.deepEqual(found(everythingIn(files), 'held'), ways, format);
  }
});
