// Who wrote a text, in a cluster with accounts.
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { until } from '../integration/lib/cluster.mjs';
import { Scene } from './lib/scene.mjs';

describe('speakers', () => {
  const scene = new Scene({ size: 1, extra: '  accounts: {enabled: true}\nsearch: {enabled: true}' });

  scene.test('a message names its sender, and a hit its editor', async (driver) => {
    const client = await scene.connect(driver, { role: 'operator' });
    const [channel, author] = [await scene.channel(), scene.name('bot')];
    await scene.call('CreateBot', { userId: author });
    await client.send({ channel, author, text: 'no' });
    await client.send({ channel, text: 'yes', kind: 'EDIT', target: 1 });
    assert.deepEqual(
      (await client.call('history', { channel })).map(({ sender }) => sender),
      [client.subject, undefined],
    );
    const consumer = client.start('consume', { channel });
    await consumer.received('no');
    await consumer.cancel();
    assert.equal(consumer.messages[0].sender, client.subject);
    const hit = await until('the index', async () => (await client.call('search', { query: 'yes', channel }))[0]);
    assert.equal(hit.editor, client.subject);
  });
});
