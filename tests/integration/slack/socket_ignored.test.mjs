// Socket Mode with more unacknowledged events than a channel's list holds.
// Long: it waits for three repeats.
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { bearer } from '../lib/accounts.mjs';
import { until } from '../lib/cluster.mjs';
import { base64 } from '../lib/conversations.mjs';
import { metric } from '../lib/prometheus.mjs';
import { sharedTeam } from '../lib/shared_team.mjs';
import { SlackSocket, textOf } from '../lib/slack_socket.mjs';

const LIST_MAX = 4000;
const idsOf = (envelopes) => new Set(envelopes.map(({ payload }) => payload.event_id));

describe('a full list', { concurrency: true }, () => {
  const { team } = sharedTeam({ size: 1, extra: 'slack: {enabled: true}' });

  /** Resolves once the bot has got "last", behind a full list of reactions. */
  async function flood(t, id, acks, hasMiddle = false) {
    await team.call(team.root, 'CreateBot', { userId: id, roles: ['member'] });
    const { token } = await team.call(team.root, 'CreateToken', { userId: id, name: 'test' });
    await team.call(team.operator, 'CreateChannel', { channelId: id });
    await team.call(bearer(token), 'JoinChannel', { channelId: id });
    const member = await team.join(`${id}-member`);
    const send = (texts, more) =>
      team.call(member, 'SendMessages', {
        messages: texts.map((text) => ({ channelId: id, payload: base64(text), ...more })),
      });
    const targets = (await send(Array(LIST_MAX / 10).fill('target'))).results;
    const connect = async (options) => {
      const socket = await SlackSocket.open(team.node, token, options);
      t.after(() => socket.ws.terminate());
      return socket;
    };
    await until(
      'a later millisecond than that of the targets',
      (
        (now) => () =>
          Date.now() > now + 1
      )(Date.now()),
    );
    const socket = await connect({ acks });
    for (let i = 0; i < 10; i++) {
      await team.call(member, 'SendMessages', {
        messages: targets.map(({ sequence }) => ({
          channelId: id,
          kind: 'REACTION',
          targetSequence: sequence,
          payload: base64(`r${i}`),
        })),
      });
      if (hasMiddle && i === 0) await send(['middle']);
    }
    await send(['last']);
    await until(
      'the event behind the list',
      () => socket.envelopes.findLast((envelope) => textOf(envelope) === 'last'),
      { timeout: 90_000, every: 250 },
    );
    return { socket, connect };
  }

  test('does not hold up a bot that ignores its events, which are counted and logged', async (t) => {
    const { socket } = await flood(t, 'picky', (envelope) => textOf(envelope) === 'last');
    await team.node.process.event('slack_events_ignored', { bot: 'picky' });
    assert.ok((await metric(team.node, 'raftogram_slack_events_ignored_total', team.root)) > 0);
    assert.ok(socket.envelopes.some((envelope) => envelope.retry_attempt === 3));
  });

  test('drops at once what a bot has passed over', async (t) => {
    await flood(t, 'passing', (envelope) => textOf(envelope) === 'middle', true);
    await team.node.process.event('slack_events_ignored', { bot: 'passing' });
  });

  test('loses nothing for a bot that has stalled', async (t) => {
    const { socket } = await flood(t, 'stalled', () => false);
    const [first] = socket.envelopes.splice(0);
    socket.acks = () => true;
    socket.ack(first);
    await until('all events again', () => idsOf(socket.envelopes).size === LIST_MAX + 1, { every: 250 });
  });

  test('loses nothing for a bot whose handler has failed, and next succeeds with a later event', async (t) => {
    const { socket } = await flood(t, 'recovered', () => false);
    const last = socket.envelopes.splice(0).findLast((envelope) => textOf(envelope) === 'last');
    socket.acks = () => true;
    socket.ack(last);
    await until('the others again', () => idsOf([last, ...socket.envelopes]).size === LIST_MAX + 1, { every: 250 });
  });

  test('loses nothing for a bot that is restarted', async (t) => {
    const { socket, connect } = await flood(t, 'restarted', () => false);
    const next = await connect({ acks: () => false });
    await socket.close();
    await next.next('reaction_added', ({ payload }) => payload.event_id === socket.envelopes[0].payload.event_id);
    next.acks = () => true;
    next.envelopes.forEach((envelope) => next.ack(envelope));
    await until('all events again', () => idsOf(next.envelopes).size === LIST_MAX + 1, { every: 250 });
  });
});
