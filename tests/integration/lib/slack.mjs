// Calls of Slack's API, and its names for our things.
import { exchange } from './http.mjs';

/** Slack's letter, and our id in base32. */
export function slackId(letter, id) {
  const bits = [...Buffer.from(id)].map((byte) => byte.toString(2).padStart(8, '0')).join('');
  return (
    letter +
    bits
      .match(/.{1,5}/g)
      .map((five) => 'ABCDEFGHIJKLMNOPQRSTUVWXYZ234567'[parseInt(five.padEnd(5, '0'), 2)])
      .join('')
  );
}

/** The `ts` of a stored message, beside which is its channel's `tsOffset` from FindChannelName. */
export const tsOf = ({ timestampUnixMs, sequence, tsOffset }) =>
  `${Math.floor(Number(timestampUnixMs) / 1000)}.${String((Number(sequence) + tsOffset) % 1e6).padStart(6, '0')}`;

/** Posts JSON, and resolves to the response's body. `token` is ours. */
export async function callSlack(node, token, method, args = {}) {
  const headers = { authorization: `Bearer xoxb-${token}`, 'content-type': 'application/json' };
  return (await exchange(node, `/slack/api/${method}`, { method: 'POST', headers, body: JSON.stringify(args) })).json;
}
