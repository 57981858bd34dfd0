// Link previews count toward the limits that protect other people.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { blackPng, chunk } from '../lib/images.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';

const { team } = sharedTeam({ size: 1 }, () => team.call(team.root, 'SetLinkPreviews', { isEnabled: true }));

const urls = ['a', 'b', 'c'].map((name) => `https://${name}.example/`);
const payload = Buffer.from(urls.join(' '));
const image = blackPng(8, 8, { after: [chunk('prVt', Buffer.alloc(65_000))] });
const linkPreviews = urls.map((url) => ({ url, title: 'Title', image }));
/** @param {string} method @param {object} request */
const call = (method, request) => team.call(team.root, method, request);

/** Returns an edit that keeps the previews of a new message. @param {string} channelId */
async function keepingEdit(channelId) {
  const { sequence: targetSequence } = await call('SendMessage', { channelId, payload, linkPreviews });
  const kept = urls.map((url) => ({ url, hasImage: true }));
  return { channelId, payload, kind: 'EDIT', targetSequence, linkPreviews: kept };
}

test('a small batch cannot make the nodes copy previews without limit', async () => {
  await call('CreateChannel', { channelId: 'copies' });
  const edit = await keepingEdit('copies');
  await assert.rejects(call('SendMessages', { messages: Array(6).fill(edit) }), /at most 16 link previews/);
  await call('SendMessages', { messages: Array(5).fill(edit) });
});

test('a series is limited together with its previews', async () => {
  await call('CreateChannel', { channelId: 'series' });
  const repeat = { weekdays: [1], timeZone: 'UTC' };
  /** @param {object[]} previews */
  const schedule = (previews) =>
    call('ScheduleMessage', {
      message: { channelId: 'series', payload, linkPreviews: previews },
      sendUnixMs: Date.now() + 3_600_000,
      repeat,
    });
  await assert.rejects(schedule(linkPreviews), /at most 64 KiB/);
  await schedule(urls.map((url) => ({ url, title: 'Title', image: blackPng(8, 8) })));
});

test('a batch of deletions is limited by the previews of the edits that it would erase', async () => {
  const channelId = 'deletions';
  await call('CreateChannel', { channelId });
  const messages = [];
  for (let i = 0; i < 3; i++) {
    const edit = await keepingEdit(channelId);
    for (let j = 0; j < 4; j++) await call('SendMessages', { messages: Array(5).fill(edit) });
    messages.push({ channelId, kind: 'DELETE', targetSequence: edit.targetSequence });
  }
  // The estimate counts the edits once for each deletion of their message.
  await assert.rejects(call('SendMessages', { messages: Array(100).fill(messages).flat() }), /would erase more/);
  await call('SendMessages', { messages });
});

test('an import leaves out a preview whose URL is not in the text, and keeps the message', async () => {
  const { channelId } = await call('ImportChannel', { sourceKey: 'old', channelId: 'old' });
  const message = { sourceKey: 'one', authorId: 'root', timestampUnixMs: 1000, payload: Buffer.from(urls[1]) };
  await call('ImportMessages', { channelId, messages: [{ ...message, linkPreviews }] });
  const { messages } = await call('ReadHistory', { channelId });
  assert.partialDeepStrictEqual(messages, [{ linkPreviews: [{ url: urls[1] }] }]);
  assert.equal(messages[0].linkPreviews.length, 1);
});
