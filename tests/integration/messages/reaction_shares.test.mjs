// No caller can take all the reactions of a message (docs/reference/limits.md).
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { bearer, outcomeOf } from '../lib/accounts.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';

const OPEN = 2000;
const SHARE = 20;
const FULL = 'FAILED_PRECONDITION TOO_MANY_REACTIONS';

/** @type {<T>(count: number, make: (i: number) => T) => T[]} */
const range = (count, make) => Array.from({ length: count }, (_, i) => make(i));

describe('shares of reactions', () => {
  let ann;
  let mallory;
  let bridge;
  let serial = 0;

  const { team, call } = sharedTeam(
    { auth: '    bridge: {channels: {"*": [read, send, send_as]}}\n', route: { to: 'follower', isSteady: true } },
    async () => {
      [ann, mallory] = await Promise.all([team.join('ann'), team.join('mallory')]);
      bridge = bearer(team.issuer.token('relay', ['bridge']));
    },
  );

  const send = async (by, message) => (await call(by, 'SendMessage', { channelId: 'a', ...message })).sequence;
  const reaction = (targetSequence, more) => ({
    channelId: 'a',
    kind: 'REACTION',
    targetSequence,
    payload: Buffer.from(`r${serial++}`),
    ...more,
  });
  const react = (by, target, count, more = () => ({})) =>
    call(by, 'SendMessages', { messages: range(count, () => reaction(target, more())) });
  async function crowdedMessage() {
    const target = await send(ann, {});
    await Promise.all(range(2, () => react(team.root, target, OPEN / 2)));
    return target;
  }

  test('batches that are in flight together leave room for others', async () => {
    const target = await send(ann, {});
    const outcomes = await Promise.all(range(4, () => outcomeOf(react(mallory, target, OPEN / 2))));
    assert.deepEqual(outcomes.sort(), [FULL, FULL, 'OK', 'OK']);
    await react(ann, target, SHARE);
  });

  test('a reaction that is taken back frees its place, and a repeat takes none', async () => {
    const target = await crowdedMessage();
    const first = reaction(target);
    const sequence = await send(mallory, first);
    await react(mallory, target, SHARE - 1);
    assert.equal(await outcomeOf(send(mallory, reaction(target))), FULL);
    assert.equal(await send(mallory, first), sequence);
    await send(mallory, { kind: 'DELETE', targetSequence: sequence });
    assert.equal(await outcomeOf(react(mallory, target, 2)), FULL);
    await send(mallory, reaction(target));
    assert.equal(await outcomeOf(send(mallory, reaction(target))), FULL);
  });

  test('the share is that of the caller, whatever names it writes under', async () => {
    const target = await crowdedMessage();
    await react(bridge, target, SHARE, () => ({ authorId: `guest${serial}` }));
    assert.equal(await outcomeOf(send(bridge, reaction(target, { authorId: 'ann' }))), FULL);
    const sequence = await send(ann, reaction(target));
    const { messages } = await call(ann, 'ReadHistory', {
      channelId: 'a',
      afterSequence: String(Number(sequence) - 1),
    });
    assert.ok(!messages[0].senderId);
  });

  test('a holder of users has no share', async () => {
    await react(team.root, await crowdedMessage(), SHARE + 1);
  });
});
