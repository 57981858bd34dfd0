// When a name stands alone, and when it has its id or a label. These tests need no browser.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import '../lib/fake_dom.mjs';
import { CONFUSABLES } from '../../../web/lib/confusables.js';
import { directory } from '../../../web/people/directory.js';
import { mentionText, nameText, ownTint } from '../../../web/people/names.js';

globalThis.requestAnimationFrame ??= () => 0;

function shown(userId, displayName, more = { isNameShared: false }) {
  directory.learn([{ userId, displayName, ...more }]);
  return nameText(userId);
}

test('a name stands alone unless the cluster says that it is shared', () => {
  for (const name of ['Ann Archer', 'Alexandra Montgomery-Featherstonehaugh', '张伟', 'Ann 🦊']) {
    assert.deepEqual([shown('ann', name), mentionText('ann')], [name, `@${name}`]);
  }
  assert.deepEqual(
    [shown('ann', 'Ann Archer', { isNameShared: true }), mentionText('ann')],
    ['Ann Archer (@ann)', '@Ann Archer (@ann)'],
  );
});

test('a namesake that is loaded later gives the id to both', () => {
  assert.equal(shown('bo', 'Bo Baker'), 'Bo Baker');
  shown('mal', 'B0 Baker', { isNameShared: true });
  assert.equal(nameText('bo'), 'Bo Baker (@bo)');
  shown('mal', 'Mal');
  assert.equal(nameText('bo'), 'Bo Baker');
});

test('namesakes differ in colour, as far as the colours go', () => {
  const ids = ['sam-taylor', 'sam-taylor2', ...'aiqy19'].map((id) => (id.length > 1 ? id : `sam${id}`));
  for (const userId of ids) shown(userId, 'Sam Taylor', { isNameShared: true });
  assert.equal(new Set(ids.map(ownTint)).size, 8);
  shown('samz', 'Sam Taylor', { isNameShared: true });
  assert.ok(ownTint('samz') < 8);
});

test('a name that nobody shares still cannot pass for an id, a label, two people or words of the web UI', () => {
  const expected = {
    'Di ＠di': '@eve “Di ＠di”',
    'Di” and “Fay': '@eve “Di” and “Fay”',
    '\u3164': 'eve',
    '...': 'User “...” (@eve)',
    'Di, Fay': '“Di, Fay”',
    'Di (bot)': '“Di (bot)”',
    'Notes to seIf': 'Notes to seIf (@eve)',
    Everyone: 'Everyone (@eve)',
    'Webhook ci': 'User “Webhook ci”',
  };
  for (const [name, text] of Object.entries(expected)) assert.equal(shown('eve', name), text);
});

test('a name that no account can have is labelled before the cluster responds', (t) => {
  t.mock.method(globalThis, 'setInterval', () => 0);
  document.addEventListener = () => {};
  directory.start({ on() {}, hello: { hasAccounts: true } });
  assert.deepEqual([nameText('Bo Baker'), nameText('bo')], ['Bo Baker (no account)', 'Bo Baker']);
});

test('the nodes know the same confusable letters as the web UI', () => {
  const header = readFileSync(new URL('../../../node/services/accounts/confusables.h', import.meta.url), 'utf8');
  const ofNodes = [...header.matchAll(/\{(0x\w+),"(.+?)"\}/g)].map(([, code, prototype]) => [Number(code), prototype]);
  const ofWeb = Object.entries(CONFUSABLES).flatMap(([prototype, all]) =>
    [...all].map((one) => [one.codePointAt(0), prototype]),
  );
  assert.deepEqual(
    ofNodes,
    ofWeb.sort(([a], [b]) => a - b),
  );
});
