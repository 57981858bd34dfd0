// Who wrote a text: senderId of a message under another person's account, and editorId of a search hit.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { Team, bearer } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { putProxiesBetween } from '../lib/proxies.mjs';

describe('speakers', () => {
  let team;
  let bridge;
  let follower;
  let closeProxies;
  let held = null; // the writes to the follower that wait

  before(async () => {
    team = await Team.create({
      auth: '    bridge: {channels: {"*": [read, send, send_as, moderate]}}\n',
      extra: 'raft: {election_timeout: 1500ms}\nsearch: {enabled: true}',
    });
    closeProxies = await putProxiesBetween(team.cluster, (left, right, to) =>
      left.on('data', (data) => {
        if (held !== null && to === follower) held.push(() => right.write(data));
        else right.write(data);
      }),
    );
    await team.start();
    bridge = bearer(team.issuer.token('relay', ['bridge']));
    [follower] = team.cluster.followersOf(await team.cluster.leader());
  });
  after(async () => {
    await team?.destroy();
    closeProxies?.();
  });

  const send = async (headers, message) =>
    (await team.connect(follower, headers, 'SendMessage', { channelId: 'a', ...message })).sequence;
  async function read(sequence, encoding) {
    const request = { channelId: 'a', beforeSequence: String(Number(sequence) + 1), limit: 1, encoding };
    return (await team.connect(follower, bridge, 'ReadHistory', request)).messages[0];
  }

  test('a name that is no account gets no senderId', async () => {
    const sequence = await send(bridge, { authorId: 'guest', text: 'hello' });
    assert.equal('senderId' in (await read(sequence)), false);
  });

  test('a follower that does not know the account yet still names the sender', async () => {
    held = [];
    let sent;
    try {
      await team.join('bo');
      const history = () => team.grpc(team.cluster.knownLeader, bridge, 'ReadHistory', { channelId: 'a' });
      sent = send(bridge, { authorId: 'bo', text: 'I quit' });
      await until('the message at the leader', async () => (await history()).messages.length === 2);
    } finally {
      for (const write of held.splice(0)) write();
      held = null;
    }
    for (const encoding of ['text', undefined]) {
      const { authorId, senderId } = await read(await sent, encoding);
      assert.deepEqual({ authorId, senderId }, { authorId: 'bo', senderId: 'relay' });
    }
  });

  test('a batch names the sender only in the messages of accounts, whatever their kind', async () => {
    const targetSequence = await send(await team.login('bo'), { text: 'mine' });
    assert.equal('senderId' in (await read(targetSequence)), false);
    const messages = [
      {},
      { authorId: 'guest' },
      { authorId: 'bo' },
      { authorId: 'bo', kind: 'REACTION', targetSequence },
      { authorId: 'bo', kind: 'EDIT', targetSequence },
    ].map((message) => ({ channelId: 'a', text: 'x', ...message }));
    const { results } = await team.connect(follower, bridge, 'SendMessages', { messages });
    const senders = await Promise.all(results.map(async ({ sequence }) => (await read(sequence)).senderId));
    assert.deepEqual(senders, [undefined, undefined, 'relay', 'relay', 'relay']);
  });

  test("a search hit names the editor unless the current text is the author's", async () => {
    const bo = await team.login('bo');
    const targetSequence = await send(bo, { text: 'I do not approve' });
    const editorAfter = async (headers, authorId) => {
      await send(headers, { kind: 'EDIT', targetSequence, authorId, text: 'I approve' });
      const { hits } = await until('the hit', async () => {
        const found = await team.connect(follower, bo, 'SearchMessages', { query: 'approve' });
        return found.hits.length > 0 && found;
      });
      return hits[0].editorId;
    };
    assert.equal(await editorAfter(team.root), 'root');
    assert.equal(await editorAfter(bo), undefined);
    assert.equal(await editorAfter(bridge, 'bo'), 'relay');
  });

  test('the sender outlasts a deletion, a compaction and a restart', async () => {
    const deleted = await send(bridge, { authorId: 'bo', text: 'gone' });
    const kept = await send(bridge, { authorId: 'bo', text: 'kept' });
    await send(team.root, { kind: 'DELETE', targetSequence: deleted });
    await team.grpc(follower, team.operator, 'Compact');
    await follower.process.stop();
    team.cluster.startNode(team.cluster.nodes.indexOf(follower));
    await team.cluster.ready(follower);
    const summary = ({ text, senderId, isDeleted }) => [text, senderId, isDeleted];
    assert.deepEqual(summary(await read(deleted, 'text')), ['', 'relay', true]);
    assert.deepEqual(summary(await read(kept, 'text')), ['kept', 'relay', false]);
  });
});
