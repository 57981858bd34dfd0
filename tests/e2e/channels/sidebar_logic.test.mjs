// The parts of the sidebar that need no browser: its arrangement in preferences, and which direct messages are recent.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  addSection,
  applied,
  arrangementOf,
  deleteSection,
  group,
  move,
  renameSection,
  star,
} from '../../../web/channels/arrangement.js';
import { Arranger } from '../../../web/channels/arranger.js';
import { RecentDirects } from '../../../web/channels/recent_directs.js';
import { Actions } from '../../../web/store/actions.js';
import { Slice } from '../../../web/store/store.js';

const always = () => true;
const CHANNELS = [
  { channelId: 'dm', isDirect: true },
  ...['a', 'b', 'c'].map((channelId) => ({ channelId, isDirect: false })),
];
const section = (id, ...channelIds) => ({ id, name: id.toUpperCase(), channelIds });
const layout = (preferences) =>
  [...group(CHANNELS, arrangementOf(preferences))]
    .map(([id, channels]) => `${id}:${channels.map(({ channelId }) => channelId)}`)
    .join(' ');

test('each conversation stands once, and returns to its section when it loses its star', () => {
  const starred = applied(
    new Map(),
    addSection(section('y', 'a')),
    addSection(section('x', 'dm')),
    star('a', true, always),
  );
  assert.equal(layout(starred), 'starred:a x:dm y: channels:b,c directs:');
  assert.equal(layout(applied(starred, star('a', false, always))), 'starred: x:dm y:a channels:b,c directs:');
  assert.equal(
    layout(applied(starred, move('a', 'x', always), move('dm', '', always))),
    'starred: x:a y: channels:b,c directs:dm',
  );
});

test('a deleted section comes back without what was moved meanwhile', () => {
  const deleted = applied(new Map(), addSection(section('x', 'a', 'b')), addSection(section('y')), deleteSection('x'));
  assert.equal(layout(deleted), 'starred: y: channels:a,b,c directs:dm');
  assert.throws(() => applied(deleted, renameSection('x', 'New', always)), /deleted on another device/);
  assert.equal(
    layout(applied(deleted, move('a', 'y', always), addSection(section('x', 'a', 'b')))),
    'starred: x:b y:a channels:c directs:dm',
  );
});

test('values that are not ours count as none', () => {
  const values = ['{', 'null', '7', '[1, null]', '{"name": 5}', '{"name": " "}'];
  for (const value of values) {
    const preferences = new Map(['starred', 'folded', 'section/x'].map((key) => [`web.sidebar/${key}`, value]));
    preferences.set('web.sidebar/section/channels', '{"name": "Mine"}');
    assert.equal(layout(preferences), 'starred: channels:a,b,c directs:dm', value);
  }
});

test('the limits of preferences are kept, and told', () => {
  const ids = Array.from({ length: 16 }, (_, i) => String(i).padEnd(256, 'x'));
  const full = applied(new Map(), ...ids.slice(0, 15).map((id) => star(id, true, always)));
  assert.throws(() => applied(full, star(ids[15], true, always)), /full/);
  assert.deepEqual(
    [
      ...arrangementOf(
        applied(
          full,
          star(ids[15], true, (id) => id !== ids[0]),
        ),
      ).starred,
    ],
    ids.slice(1),
  );
  const twenty = applied(new Map(), ...Array.from({ length: 20 }, (_, i) => addSection(section(`s${i}`))));
  assert.throws(() => applied(twenty, addSection(section('more'))), /20 sections/);
});

// A device whose own copy of the preferences is never refreshed.
function device(stored) {
  const attention = {
    isOn: true,
    preferences: new Slice(),
    async prefer(key, value) {
      if (stored.isDown) throw new Error('down');
      for (const map of [stored, this.preferences]) map.set(key, value);
    },
  };
  attention.preferences.replace(stored);
  const client = { call: async () => ({ preferences: [...stored].map(([key, value]) => ({ key, value })) }) };
  const actions = new Actions();
  const arranger = new Arranger({ client, attention, actions, isListed: always });
  actions.start({ storage: { actions: [], attempts: [] }, canSend: always, send: ({ args }) => arranger.store(args) });
  return arranger;
}

test('a device that is behind keeps the changes of another', async () => {
  const stored = new Map();
  const [laptop, phone] = [device(stored), device(stored)];
  await laptop.change(['star', 'a', true], ['fold', 'directs', true]);
  await Promise.all([phone.change(['star', 'b', true]), phone.change(['fold', 'channels', true])]);
  assert.deepEqual(arrangementOf(stored), {
    starred: new Set(['a', 'b']),
    folded: new Set(['directs', 'channels']),
    sections: [],
  });
  assert.deepEqual(phone.arrangement, arrangementOf(stored));
});

test('a change shows at once, and is taken back if it cannot be stored', async () => {
  const arranger = device(Object.assign(new Map(), { isDown: true }));
  const storing = arranger.change(['star', 'a', true]);
  assert.ok(arranger.arrangement.starred.has('a'));
  await assert.rejects(storing, /down/);
  assert.equal(arranger.arrangement.starred.size, 0);
});

const memory = { draftIn: (id) => (id === '300' ? 'a draft' : ''), workIn: () => null };
const idsOf = (directs) => directs.map(({ channelId }) => Number(channelId));

test('old direct messages are left out unless they are unread, or become active again', () => {
  const directsAged = (...days) =>
    days.map((age) => ({ channelId: String(age), lastSequence: 3, lastUnixMs: Date.now() - age * 86_400_000 }));
  const isUnread = ({ channelId }) => channelId === '400';
  const directs = directsAged(400, 365, 300, 31, 29, 5, 4, 3, 2, 1);
  const recent = new RecentDirects(memory);
  recent.choose(directs, isUnread);
  assert.deepEqual(idsOf(recent.choose(directs, () => false)), [400, 300, 29, 5, 4, 3, 2, 1]);
  directs[1].lastUnixMs = Date.now();
  assert.deepEqual(idsOf(recent.choose(directs, () => false)), [400, 365, 300, 29, 5, 4, 3, 2, 1]);
  assert.deepEqual(
    idsOf(new RecentDirects(memory).choose(directsAged(400, 365, 31, 29, 3, 2, 1), isUnread)),
    [400, 31, 29, 3, 2, 1],
  );
});
