// A session that lacks a demanded factor gets nothing from the routes and streams beside the unary methods.
// Long: it starts a node.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { Team, outcomeOf } from '../lib/accounts.mjs';
import { enableTotp } from '../lib/totp.mjs';

test(
  'a member who becomes an admin is restricted everywhere, until the factor is confirmed',
  { timeout: 60_000 },
  async (t) => {
    const team = await Team.create({ size: 1, extra: 'mcp: {enabled: true}\nfiles: {quota: 1MiB}\n' });
    t.after(() => team.destroy());
    await team.start();
    const [node] = team.cluster.nodes;
    const session = await team.join('ann');
    writeFileSync(
      node.configPath,
      team.cluster.config(node).replace('accounts: {', 'accounts: {second_factor: admins, session_max: 365d, '),
    );
    node.process.signal('SIGHUP');
    await node.process.event('reloaded');

    const http = (path, body) =>
      fetch(`http://${node.http}${path}`, {
        method: body ? 'POST' : 'GET',
        body,
        headers: { ...session, 'content-type': 'application/json', accept: 'application/json, text/event-stream' },
      });
    const upload = () => http('/v1/files?channel=a&name=f.txt', 'contents').then((response) => response.json());
    const { fileId } = await upload();
    const events = await http('/v1/events?channel=a');
    await team.call(session, 'SendMessage', { channelId: 'a' });
    const untilMessage = async (response) => {
      let text = '';
      for await (const chunk of response.body)
        if ((text += Buffer.from(chunk)).includes('"authorId"')) return 'a message';
      return text;
    };
    const ways = {
      upload: async () => JSON.stringify(await upload()),
      download: async () => (await http(`/v1/files/${fileId}`)).text(),
      events: async () => untilMessage(await http('/v1/events?channel=a&after=0')),
      status: async () => (await http('/status')).text(),
      MCP: async () =>
        (
          await http(
            '/mcp',
            JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'tools/call', params: { name: 'list_channels' } }),
          )
        ).text(),
      CreateToken: () => outcomeOf(team.call(session, 'CreateToken', { name: 'x' })),
      RenewSession: () => outcomeOf(team.call(session, 'RenewSession')),
    };
    const refused = async () => {
      const names = [];
      for (const [name, way] of Object.entries(ways))
        if (/SECOND_FACTOR_REQUIRED|needs a second factor/.test(await way())) names.push(name);
      return names;
    };

    await team.call(team.operator, 'SetRoles', { userId: 'ann', roles: ['member', 'admin'] });
    assert.match(await events.text(), /SECOND_FACTOR_REQUIRED/, 'an open stream ends');
    assert.deepEqual(await refused(), Object.keys(ways));
    await enableTotp((method, request) => team.call(session, method, request));
    assert.deepEqual(await refused(), []);
  },
);
