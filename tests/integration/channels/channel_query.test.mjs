// ListChannels with a query.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { outcomeOf } from '../lib/accounts.mjs';
import { Conversations } from '../lib/conversations.mjs';

describe('a query for channels', () => {
  let team;
  let secret;
  let reader;

  const list = (request, by = reader) => team.call(by, 'ListChannels', request);
  const find = async (query, by = reader) => (await list({ query }, by)).channels.map(({ channelId }) => channelId);

  before(async () => {
    team = await (await Conversations.create({ size: 1 })).start();
    reader = team.as('ann', 'reader');
    for (const [channelId, name, topic] of [
      ['eng-backend', 'Serveurs à Zürich', 'Deploys, Postgres'],
      ['eng-web', '', '东京办公室'],
      ['lunch', 'CAFÉ', ''],
    ]) {
      await team.call(team.operator, 'CreateChannel', { channelId, name });
      await team.call(team.operator, 'SetTopic', { channelId, topic });
    }
    secret = await team.open('bob', [], { name: 'Café merger' });
  });
  after(() => team?.destroy());

  test('each word begins a word of the id, the name or the topic, in any case and without accents', async () => {
    const cases = {
      eng: ['eng-backend', 'eng-web'],
      back: ['eng-backend'],
      '#eng-w': ['eng-web'],
      ZUR: ['eng-backend'],
      cafe: ['lunch'],
      lünch: ['lunch'],
      'post  serv eng': ['eng-backend'],
      'eng cafe': [],
      end: [],
      办公: ['eng-web'],
      '?!': [],
      ' ': ['eng-backend', 'eng-web', 'lunch'],
    };
    for (const [query, ids] of Object.entries(cases)) assert.deepEqual(await find(query), ids, query);
    assert.equal(await outcomeOf(list({ query: 'x'.repeat(257) })), 'INVALID_ARGUMENT INVALID_FIELD');
  });

  test('a private channel is found by its members alone, and does not show in hasMore', async () => {
    const bob = team.as('bob');
    assert.deepEqual(await find('caf', bob), [secret]);
    assert.deepEqual(await find(secret, bob), [secret]);
    assert.deepEqual(await find('p', bob), []);
    assert.deepEqual(await find('merger'), []);
    assert.equal((await list({ query: 'caf', limit: 1 })).hasMore, false);
  });

  test('pages have every match once, however many channels lie between them', async () => {
    const ids = Array.from({ length: 200 }, (_, i) => `n${String(i).padStart(3, '0')}`);
    const wanted = [0, 7, 8, 63, 64, 199].map((i) => ids[i]);
    // The long names end a slice before it has looked at all that it has listed.
    const nameOf = (id, i) => `${i < 100 ? 'hay '.repeat(250) : ''}${wanted.includes(id) ? 'needle' : ''}`;
    await Promise.all(
      ids.map((channelId, i) => team.call(team.operator, 'CreateChannel', { channelId, name: nameOf(channelId, i) })),
    );
    for (const limit of [1, 4, 6, 1000]) {
      const pages = [];
      for (let hasMore = true; hasMore;) {
        const page = await list({ query: 'need', limit, afterChannelId: pages.at(-1)?.at(-1) });
        pages.push(page.channels.map(({ channelId }) => channelId));
        hasMore = page.hasMore;
      }
      assert.deepEqual(pages.flat(), wanted);
      assert.equal(pages.length, Math.ceil(wanted.length / limit));
    }
    assert.equal((await list({ query: 'n', limit: 1000 })).channels.length, 200);
    assert.deepEqual(
      (await list({ query: 'need', prefix: 'n06' })).channels.map(({ channelId }) => channelId),
      ['n063', 'n064'],
    );
  });
});
