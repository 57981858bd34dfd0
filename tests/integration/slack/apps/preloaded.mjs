// Uses each client of Slack's SDKs without a URL. It is for a network with only loopback.
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { SocketModeClient } from '@slack/socket-mode';
import { WebClient } from '@slack/web-api';

const { SLACK_BOT_TOKEN: token, SLACK_APP_TOKEN: appToken } = process.env;
await assert.rejects(new WebClient(token).auth.test(), /Set SLACK_API_URL/);
process.env.SLACK_API_URL = process.argv[2]; // as a .env file does

const require = createRequire(import.meta.url);
for (const path of Object.keys(require.cache)) delete require.cache[path];
const SecondCopy = require('@slack/web-api').WebClient;
assert.notEqual(SecondCopy, WebClient);
for (const Client of [WebClient, SecondCopy, class extends WebClient {}]) {
  await new Client(token, { slackApiUrl: undefined }).auth.test();
  await assert.rejects(new Client(token, { slackApiUrl: 'https://www.Slack.com./api/' }).auth.test(), /refused a call/);
  await assert.rejects(new Client(token).apiCall('https://slack.com/api/auth.test'), /refused a call/);
}
await assert.rejects(fetch('https://slack.com/api/auth.test'), ({ cause }) => /refused a call/.test(cause.message));

await new SocketModeClient({ appToken }).on('slash_commands', ({ ack }) => ack({ text: 'done' })).start();
console.log('Connected');
