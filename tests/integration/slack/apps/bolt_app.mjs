// A Bolt app as it is written for Slack. Only its environment says where it runs.
import { App } from '@slack/bolt';

const app = new App({ token: process.env.SLACK_BOT_TOKEN, appToken: process.env.SLACK_APP_TOKEN, socketMode: true });

app.event('app_mention', async ({ event, client, say }) => {
  if (event.text.endsWith('upload')) {
    await client.filesUploadV2({
      channel_id: event.channel,
      filename: 'report.txt',
      initial_comment: 'the report',
      file: Buffer.from('a=1&b=2\r\n'.repeat(150000)),
    });
  } else if (event.text.endsWith('history')) {
    const pages = [];
    for await (const page of client.paginate('conversations.history', { channel: event.channel, limit: 2 })) {
      pages.push(page.messages.map(({ text }) => text).filter((text) => text.startsWith('line')));
    }
    await say(`pages: ${pages.length > 2}, ${pages.flat().join(' ')}`);
  } else {
    await say({ text: `hello <@${event.user}>`, thread_ts: event.ts });
  }
});

app.command('/js', async ({ command, ack, respond }) => {
  await ack(`working on ${command.text}`);
  await respond({
    response_type: 'in_channel',
    text: 'ship it?',
    blocks: [
      { type: 'section', text: { type: 'mrkdwn', text: 'ship it?' } },
      {
        type: 'actions',
        elements: [
          { type: 'button', action_id: 'ship', value: command.text, text: { type: 'plain_text', text: 'Ship' } },
        ],
      },
    ],
  });
});

app.action('ship', async ({ action, body, ack, client, respond }) => {
  await ack();
  await client.chat.update({ channel: body.channel.id, ts: body.message.ts, text: 'shipping', blocks: [] });
  await respond({ replace_original: true, text: `shipped ${action.value}` });
});

await app.start();
console.log('connected');
