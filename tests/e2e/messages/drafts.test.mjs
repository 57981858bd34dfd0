// The logic of the message box, without a browser: drafts, formatting and short codes.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { Drafts, EDITS_MAX } from '../../../web/compose/drafts.js';
import { begunAt } from '../../../web/compose/begun.js';
import { catalog } from '../../../web/markup/emoji.js';
import { withEmoji } from '../../../web/markup/typed.js';
import { code, link, prefix, wrap } from '../../../web/compose/formatting.js';

catalog.fill(JSON.parse(readFileSync(new URL('../../../web/vendor/emoji/emoji.json', import.meta.url), 'utf8')));

function fakeMemory() {
  const stored = new Map();
  return {
    stored,
    clusterId: 'one',
    draftIn: () => stored.get('draft') ?? '',
    setDraftIn: (_, text) => (text ? stored.set('draft', text) : stored.delete('draft')),
    workIn: () => JSON.parse(stored.get('work') ?? 'null'),
    setWorkIn: (_, work) => (work ? stored.set('work', JSON.stringify(work)) : stored.delete('work')),
  };
}

function busyDrafts(memory) {
  const drafts = new Drafts(memory, 'general');
  drafts.text = 'draft';
  drafts.replyTo = { sequence: 1, authorId: 'bo' };
  drafts.beginEdit({ sequence: 2, text: 'old' });
  drafts.text = 'edited';
  drafts.thread = 3;
  drafts.text = 'in a thread';
  return drafts;
}

test('a draft, an edit and the draft of a thread do not replace each other', () => {
  const memory = fakeMemory();
  busyDrafts(memory);
  const drafts = new Drafts(memory, 'general');
  assert.deepEqual([drafts.text, drafts.replyTo.sequence], ['draft', 1]);
  drafts.thread = 3;
  assert.deepEqual([drafts.text, drafts.replyTo], ['in a thread', null]);
  drafts.text = '';
  drafts.beginEdit({ sequence: 2, text: 'old' });
  assert.equal(drafts.text, 'edited');
  drafts.dropEdit(2);
  Object.assign(drafts, { thread: 0, text: '', replyTo: null });
  assert.equal(memory.stored.size, 0);
});

test('in another cluster the texts stay, and refer to no message', () => {
  const memory = fakeMemory();
  busyDrafts(memory);
  memory.clusterId = 'another';
  for (const drafts of [new Drafts(memory, 'general'), new Drafts(memory, 'general')]) {
    assert.deepEqual([drafts.text, drafts.replyTo, drafts.pausedEdits], ['draft\nedited\nin a thread', null, []]);
  }
});

test('at the limit of unfinished edits a new one is refused, and none is dropped', () => {
  const drafts = new Drafts(fakeMemory(), 'general');
  assert.ok(drafts.beginEdit({ sequence: 100, text: 'unchanged, so it does not count' }));
  for (let sequence = 1; sequence <= EDITS_MAX; sequence += 1) {
    assert.ok(drafts.beginEdit({ sequence, text: 'old' }));
    drafts.text = 'new';
  }
  assert.equal(drafts.beginEdit({ sequence: 99, text: 'old' }), false);
  assert.equal(drafts.pausedEdits.length, EDITS_MAX);
});

test('a format marks the selection, and removes its own marks', () => {
  // ‹ and › enclose the selection.
  const apply = (format, written) => {
    const value = written.replace(/[‹›]/g, '');
    const {
      start,
      end,
      text,
      from = text.length,
      to = text.length,
    } = format({ value, selectionStart: written.indexOf('‹'), selectionEnd: written.indexOf('›') - 1 });
    return `${value.slice(0, start)}${text.slice(0, from)}‹${text.slice(from, to)}›${text.slice(to)}${value.slice(end)}`;
  };
  const bold = (field) => wrap(field, '**');
  const list = (field) => prefix(field, '- ');
  for (const [format, plain, marked] of [
    [bold, 'a ‹b› c', 'a **‹b›** c'],
    [bold, 'a ‹›', 'a **‹›**'],
    [bold, '‹a\n\nb›', '‹**a**\n\n**b**›'],
    [code, '‹a›', '`‹a›`'],
    [code, '‹a\nb›', '```\n‹a\nb›\n```'],
    [list, 'x\n‹a\nb›', 'x\n‹- a\n- b›'],
    [list, 'a‹›', '- a‹›'],
  ]) {
    assert.equal(apply(format, plain), marked);
    assert.equal(apply(format, marked), plain);
  }
  assert.equal(apply(bold, '‹a ›b'), '**‹a›** b');
  assert.equal(apply(bold, '**a‹›**'), '**a**‹›');
  assert.equal(apply(link, '‹docs›'), '[docs](‹https://›)');
  assert.equal(apply(link, '‹http://a.example›'), '[‹text›](http://a.example)');
});

test('the usual short codes are known, and replaced outside code and addresses', () => {
  assert.equal(
    withEmoji(':+1: :thumbsup: :heart::tada: :white_check_mark: :thinking_face: :thinking:'),
    '👍 👍 ❤️🎉 ✅ 🤔 🤔',
  );
  for (const text of [
    '`:tada:`',
    '```\n:tada:\n```',
    'http://a.example/?q=:tada:',
    '12:100:5',
    'std::x::y',
    ':no_such_code:',
  ]) {
    assert.equal(withEmoji(text), text);
  }
  assert.deepEqual(
    ['yes :ta', '10:30', ':-D', '`a :ta', 'http://ab'].map(
      (value) => begunAt({ value, selectionStart: value.length, selectionEnd: value.length })?.text,
    ),
    ['ta', undefined, undefined, undefined, undefined],
  );
  assert.deepEqual(
    ['tada', ':+1:', 'flag germ', 'cote d'].map((query) => catalog.search(query)[0].text),
    ['🎉', '👍', '🇩🇪', '🇨🇮'],
  );
});

test('a discarded draft comes back with the time that it was meant for', () => {
  for (const thread of [0, 7]) {
    const memory = fakeMemory();
    const drafts = Object.assign(new Drafts(memory, 'general'), { thread, text: 'later', sendUnixMs: 5 });
    const entry = Drafts.entriesIn(memory, 'general').at(-1);
    drafts.discard(entry);
    drafts.restore(entry);
    assert.equal(drafts.reloaded().sendUnixMs, 5);
  }
});

test('a draft keeps the time that it was meant for until it is sent', () => {
  for (const thread of [0, 7]) {
    const drafts = Object.assign(new Drafts(fakeMemory(), 'general'), {
      thread,
      text: 'later',
      sendUnixMs: 5,
    }).reloaded();
    drafts.text = 'much later';
    assert.equal(drafts.sendUnixMs, 5);
    drafts.clear(thread, 'much later');
    assert.equal(drafts.sendUnixMs, 0);
  }
});
