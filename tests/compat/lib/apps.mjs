// The part of the workload that has apps, and every command behind Slack's API.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { bearer } from '../../integration/lib/accounts.mjs';
import { until } from '../../integration/lib/cluster.mjs';
import { exchange } from '../../integration/lib/http.mjs';
import { WebSocket } from '../../integration/lib/websocket.mjs';

const CHANNEL = 'team-apps';

/** The URLs that a node gives out name the public host, which the tests do not have. */
export const pathOf = (url) => url.replace(/^\w+:\/\/[^/]+/, '');

/**
 * @param {import('./team.mjs').TeamWorkload} team
 * @param {string} token
 */
async function useSlack(team, token) {
  const node = await team.client.cluster.leader();
  const post = (path, body, headers) =>
    exchange(node, path, { method: 'POST', body, headers: { 'content-type': 'application/json', ...headers } });
  const call = async (method, request) => {
    const { json } = await post(`/slack/api/${method}`, JSON.stringify(request), bearer(`xoxb-${token}`));
    assert.ok(json.ok, `${method}: ${json.error}`);
    return json;
  };
  const socket = new WebSocket(`ws://${node.http}${pathOf((await call('apps.connections.open', {})).url)}`);
  const frames = [];
  socket.on('message', (data) => {
    const frame = JSON.parse(data);
    frames.push(frame);
    if (frame.envelope_id) socket.send(JSON.stringify({ envelope_id: frame.envelope_id }));
  });
  try {
    await until('the hello of Socket Mode', () => frames.length > 0);
    await team.call('amy', 'RunCommand', { channelId: CHANNEL, name: 'deploy', text: 'over a socket' });
    const { payload } = await until('the command', () => frames.find(({ type }) => type === 'slash_commands'));
    assert.equal((await post(pathOf(payload.response_url), JSON.stringify({ text: 'done' }))).status, 200);

    const { sequence } = await team.say('amy', CHANNEL, '👍', { kind: 'REACTION', targetSequence: 1 });
    await team.say('amy', CHANNEL, '', { kind: 'DELETE', targetSequence: sequence });
    await until('the removed reaction', () =>
      frames.some((frame) => frame.payload?.event?.type === 'reaction_removed'),
    );

    const upload = await call('files.getUploadURLExternal', { filename: 'log.txt', length: 3 });
    assert.equal((await post(pathOf(upload.upload_url), 'log', { 'content-type': 'text/plain' })).status, 200);
    await call('files.completeUploadExternal', { files: [{ id: upload.file_id }], channel_id: CHANNEL });
  } finally {
    socket.close();
    if (socket.readyState !== WebSocket.CLOSED) await once(socket, 'close');
  }
}

/** @param {import('./team.mjs').TeamWorkload} team */
export async function writeApps(team) {
  await team.call('root', 'CreateChannel', { channelId: CHANNEL });
  await team.call('root', 'CreateBot', { userId: 'app', roles: ['member'] });
  const { token } = await team.acquire('app', 'root', 'CreateToken', { userId: 'app', name: 'app' });
  await team.call('app', 'JoinChannel', { channelId: CHANNEL });
  await team.call('root', 'SetCommands', { botId: 'app', commands: [{ name: 'old' }] });
  await team.call('app', 'SetCommands', { commands: [{ name: 'deploy', hint: 'SERVICE', description: 'Deploys' }] });
  await team.attempt('root', 'SetCommands', { botId: 'bot', commands: [{ name: 'deploy' }] });

  const buttonsWith = (value) => ({ buttons: [{ actionId: 'go', label: 'Go', value, style: 'PRIMARY' }] });
  const { sequence } = await team.say('app', CHANNEL, 'choose', buttonsWith('first'));
  await team.say('app', CHANNEL, 'choose again', { kind: 'EDIT', targetSequence: sequence, ...buttonsWith('second') });
  const press = { channelId: CHANNEL, sequence, actionId: 'go', clientMessageId: 'press' };
  const { channelId, sequence: pressed } = await team.call('ben', 'PressButton', press);
  await team.call('ben', 'GetInteraction', { channelId, sequence: pressed });
  await team.call('ben', 'PressButton', press);
  await team.call('ben', 'RunCommand', { channelId: CHANNEL, name: 'deploy', text: 'api' });
  await team.say('app', channelId, 'only for ben', { aboutChannelId: CHANNEL });
  Object.assign(team.channels, { apps: CHANNEL, withApp: channelId });
  await useSlack(team, token);
}
