// A bot that streams, on our API and on Slack's.
import { bearer } from '../lib/accounts.mjs';
import { callSlack } from '../lib/slack.mjs';

export const SLACK = 'slack: {enabled: true}\n';

/** @param {import('../lib/accounts.mjs').Team} team @param {string} userId @param {string[]} roles */
export async function addBot(team, userId, roles) {
  await team.call(team.root, 'CreateBot', { userId, roles });
  const { token } = await team.call(team.root, 'CreateToken', { userId, name: 'test' });
  const call = (method, request) => team.call(bearer(token), method, request);
  return {
    token,
    call,
    slack: (method, args, node = team.cluster.running[0]) => callSlack(node, token, method, args),
    /** Resolves to {channelId, sequence}. Further texts are appended. */
    async start(channelId, [first, ...texts], more = {}) {
      const { sequence } = await call('SendMessage', {
        channelId,
        payload: Buffer.from(first),
        isStreaming: true,
        ...more,
      });
      for (const text of texts) await call('AppendStream', { channelId, sequence, text });
      return { channelId, sequence };
    },
  };
}

/** Begins an answer in each way that notifies `person`. Resolves to them. */
export async function startNotifying(bot, person, [joined, unjoined]) {
  const { channel } = await bot.call('OpenDirect', { userIds: [person.id] });
  const { sequence } = await person.call('SendMessage', { channelId: joined, payload: Buffer.from('?') });
  return [
    await bot.start(channel.channelId, ['w-dir', 'ect']),
    await bot.start(joined, ['w-thr', 'ead'], { targetSequence: sequence, inThread: true }),
    await bot.start(unjoined, ['w-mention @', person.id]),
  ];
}
