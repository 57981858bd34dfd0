// An account's language, and what follows it without a relay: push, Slack's locale, and the node's own pages.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { until } from '../lib/cluster.mjs';
import { ctl } from '../lib/ctl.mjs';
import { exchange } from '../lib/http.mjs';
import { translated } from '../lib/languages.mjs';
import { callSlack } from '../lib/slack.mjs';
import { Pushing } from '../push/pushing.mjs';

let pushing;
before(async () => {
  pushing = await Pushing.start(1, undefined, 'defaults: {language: fr-CA}\nslack: {enabled: true}\n');
});
after(() => pushing.destroy());

test('a language is kept until "und" clears it, and a suggestion replaces nothing', async () => {
  const bob = await pushing.person('bob');
  async function set(settings, isLanguageSuggestion) {
    const response = await bob.call('SetNotifications', { settings, isLanguageSuggestion });
    assert.deepEqual(await bob.call('GetNotifications', {}), response);
    return `${response.settings.language} ${response.settings.isMailOff}`;
  }
  assert.equal(await set({ language: 'de-AT' }), 'de-AT false');
  assert.equal(await set({ isMailOff: true }), 'de-AT true');
  assert.equal(await set({ language: 'ja' }, true), 'de-AT true');
  assert.equal(await set({ language: 'und', isMailOff: true }), ' true');
  assert.equal(await set({ language: 'ja' }, true), 'ja true');
  for (const language of ['pt_BR', 'de\r\nBcc: x', `de${'-abcdefgh'.repeat(7)}`]) {
    await assert.rejects(set({ language }), /BCP 47/);
    await assert.rejects(pushing.team.invite({ language }), /BCP 47/);
  }
  const token = pushing.ann.authorization.replace('Bearer ', '');
  const [node] = pushing.team.cluster.nodes;
  const tokenFile = join(pushing.team.cluster.dir, 'token');
  writeFileSync(tokenFile, token, { mode: 0o600 });
  const shown = await ctl(['-addr', node.grpc, '-token-file', tokenFile, '-o', 'json', 'user', 'show', 'bob']);
  assert.equal(JSON.parse(shown.stdout).user.language, 'ja');
  assert.equal(
    (await callSlack(node, token, 'users.info', { user: 'bob', include_locale: true })).user.locale,
    'ja-JP',
  );
});

test('one message is pushed to each person in their own language, or else in the default', async () => {
  const people = [];
  for (const [id, language, expected] of [
    ['jo', 'de-CH', 'de'],
    ['lu', 'pt', 'pt-BR'],
    ['kor', 'tlh', 'fr'],
    ['max', '', 'fr'],
  ]) {
    people.push({ ...(await pushing.person(id)), expected });
    await people.at(-1).call('SetNotifications', { settings: { language } });
  }
  const channelId = await pushing.channel();
  await pushing.send(channelId, '@jo @lu @kor @max {name}');
  for (const { device, expected } of people) {
    const { json } = await until('the push', () => device.pushes[0]);
    assert.equal(
      json.title,
      translated(expected, '{name} mentions you in {channel}', { name: 'ann', channel: `#${channelId}` }),
    );
    assert.match(json.body, /\{name\}$/);
  }
});

test('the unsubscribe page follows the browser', async () => {
  const { text } = await exchange(pushing.team.cluster.nodes[0], '/unsubscribe?code=x', {
    headers: { 'accept-language': 'tlh,ar-EG;q=0.9' },
  });
  assert.match(text, /lang="ar" dir="rtl"/);
  assert.doesNotMatch(text.split('<main>')[1].replace(/<.*?>/g, ''), /[a-z]/);
});

test('an invite without a mail takes no language', async () => {
  assert.match((await ctl(['invite', '-language', 'de'], { code: 2 })).stderr, /-language needs -mail/);
});

test('init sets the language of mail and of search, and an added node inherits them', async () => {
  const dir = (tag) => join(pushing.team.cluster.dir, tag);
  const init = (tag, code) => ctl(['init', '-language', tag, dir(tag), 'n1=127.0.0.1'], { code });
  await Promise.all([init('de-DE'), init('ja')]);
  await ctl(['init', '-add-node', dir('de-DE'), 'n2=127.0.0.2']);
  const linesOf = (tag, node) =>
    readFileSync(join(dir(tag), node, 'raftogram.yaml'), 'utf8')
      .match(/language.*/g)
      .sort();
  assert.deepEqual(linesOf('de-DE', 'n2'), ['language: de', 'languages: [german, english]']);
  assert.deepEqual(linesOf('ja', 'n1'), ['language: ja']);
  assert.match((await init('german', 2)).stderr, /one of en, .*de/);
});
