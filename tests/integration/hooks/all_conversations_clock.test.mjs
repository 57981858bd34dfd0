// The hook for all conversations on a node whose clock steps back.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HOUR_MS, setClock } from '../lib/clock.mjs';
import { until } from '../lib/cluster.mjs';
import { addEndUser, callAsBackend, createApplicationTeam, createRoom } from '../lib/end_users.mjs';
import { HookReceiver } from '../lib/hook_receiver.mjs';

test('it delivers messages whose time is before its creation, with their metadata', async (t) => {
  const receiver = await HookReceiver.start();
  t.after(() => receiver.close());
  const team = await createApplicationTeam({ size: 1, extra: `webhooks: {allowed_hosts: ["${receiver.host}"]}` });
  t.after(() => team.destroy());
  const [node] = team.cluster.nodes;
  setClock(node, 0);
  await team.start();
  const { userId } = await addEndUser(team, 'customer');
  const rooms = [await createRoom(team, []), await createRoom(team, [userId])];
  /** @param {string} text */
  const sendToAll = async (text) => {
    for (const channelId of rooms)
      await callAsBackend(team, 'SendMessage', { channelId, payload: Buffer.from(text), metadata: { text } });
  };
  /** @param {string} name */
  const addHook = (name) =>
    callAsBackend(team, 'CreateOutgoingHook', { allConversations: true, name, url: `${receiver.origin}/${name}` });
  /** @type {(name: string, texts: string[]) => Promise<void>} */
  const expect = async (name, texts) => {
    for (const channelId of rooms) {
      const got = () => [
        ...new Set(
          receiver
            .at(`/${name}`)
            .filter(({ json }) => json.channelId === channelId)
            .map(({ json }) => json.message.metadata.text),
        ),
      ];
      await until(`the last message at ${name}`, () => got().includes(texts.at(-1)));
      assert.deepEqual(got(), texts);
    }
  };

  await sendToAll('before');
  setClock(node, HOUR_MS / 60);
  await addHook('first');
  setClock(node, 0);
  await sendToAll('one');
  setClock(node, HOUR_MS / 60);
  await addHook('second');
  await team.cluster.kill(node.index);
  setClock(node, 0);
  team.cluster.startNode(node.index);
  await team.cluster.ready(node);
  await sendToAll('two');
  setClock(node, HOUR_MS / 30);
  await sendToAll('three');
  await expect('first', ['one', 'two', 'three']);
  await expect('second', ['two', 'three']);
});
