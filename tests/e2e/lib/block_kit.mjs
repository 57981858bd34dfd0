// Slack's blocks in few words, and an app on our own API that sends them.
import { until } from '../../integration/lib/cluster.mjs';
import { RETRY } from './office.mjs';

export const plain = (text) => ({ type: 'plain_text', text });
export const mrkdwn = (text) => ({ type: 'mrkdwn', text });
export const option = (value) => ({ text: plain(value), value });
export const section = (text, accessory) => ({ type: 'section', text: mrkdwn(text), accessory });
export const button = (label, more) => ({ type: 'button', text: plain(label), action_id: label, ...more });
export const actions = (...elements) => ({ type: 'actions', block_id: 'row', elements });
export const input = (label, type, element, more) => ({
  type: 'input',
  block_id: label,
  label: plain(label),
  element: { type, action_id: 'a', ...element },
  ...more,
});

const leaves = [
  { type: 'text', text: 'Owner: ', style: { bold: true } },
  { type: 'user', user_id: 'UMJXWE' },
  { type: 'text', text: ' *as typed* ' },
  { type: 'link', url: 'https://wiki.example/run', text: 'Runbook' },
  { type: 'emoji', name: 'tada' },
];

export const REPORT = {
  text: 'In place of the unknown block',
  blocks: [
    { type: 'header', text: plain('Checkout is slow :fire:') },
    {
      ...section(
        '*Since* <!date^1700000000^{date_num}|then>, in <#CM5SW4ZLSMFWA>: `a_b` &lt;i&gt; snake_case_name\n&gt; _quoted_',
      ),
      fields: [mrkdwn('*Severity*\nHigh'), plain('*plain*')],
    },
    { type: 'divider' },
    {
      type: 'rich_text',
      elements: [
        { type: 'rich_text_list', style: 'ordered', elements: [{ type: 'rich_text_section', elements: leaves }] },
      ],
    },
    { type: 'hologram' },
    { type: 'markdown', text: '**Next:** ask <@UMJXWE>' },
    {
      type: 'table',
      column_settings: [null, { align: 'right' }],
      rows: [
        ['Service', 'ms'],
        ['api', '840'],
      ].map((row) => row.map((text) => ({ type: 'raw_text', text }))),
    },
    { type: 'image', image_url: 'https://charts.example/p99.png', alt_text: 'Latency' },
    { type: 'context', elements: [mrkdwn('From <https://status.example/?a=1&amp;b=2|the monitor>')] },
  ],
  attachments: [
    {
      color: '#36a64f',
      title: 'Build 7',
      title_link: 'https://ci.example/7',
      fields: [{ title: 'Branch', value: 'main', short: true }],
      footer: 'CI',
      ts: 1700000000,
      blocks: [section('Inside')],
    },
  ],
};

export const FIELDS = [
  input('Title', 'plain_text_input', { max_length: 20 }, { hint: plain('Keep it short') }),
  input('Count', 'number_input', { initial_value: '2', max_value: '5' }),
  input('Mail', 'email_text_input', {}, { optional: true }),
  input('Link', 'url_text_input', {}, { optional: true }),
  input('Size', 'static_select', {
    option_groups: [{ label: plain('Sizes'), options: ['S', 'L'].map(option) }],
    initial_option: option('L'),
  }),
  input('Tags', 'multi_static_select', { options: ['x', 'y', 'z'].map(option), initial_options: [option('x')] }),
  input('Owner', 'users_select', { initial_user: 'UMJXWE' }),
  input('Helpers', 'multi_users_select'),
  input('Place', 'conversations_select', { default_to_current_conversation: true }),
  input('Copies', 'multi_channels_select', { initial_channels: ['CM5SW4ZLSMFWA'] }),
  input('Flags', 'checkboxes', {
    options: [{ ...option('Urgent'), description: plain('Pages somebody') }, option('Public')],
  }),
  input('Kind', 'radio_buttons', { options: ['Bug', 'Idea'].map(option), initial_option: option('Bug') }),
  input('Day', 'datepicker', { initial_date: '2030-01-02' }),
  input('Hour', 'timepicker', { initial_time: '09:30' }),
  input('Moment', 'datetimepicker', { initial_date_time: 1800000000 }),
];

// Resolves to the app's client. next() resolves to ann's next interaction of a type, with its `trigger`.
export async function addApp({ root, team }, features, { displayName = 'Help desk', tokenName = 'app' } = {}) {
  await root.call('CreateBot', { userId: 'desk', displayName, roles: ['bot'] }, RETRY);
  await root.call('SetCommands', { botId: 'desk', commands: [{ name: 'ticket' }] }, RETRY);
  await root.call('SetAppFeatures', { botId: 'desk', features }, RETRY);
  const { token } = await root.call('CreateToken', { userId: 'desk', name: tokenName }, RETRY);
  const app = team.connect({ getToken: () => token });
  const {
    channel: { channelId },
  } = await app.call('OpenDirect', { userIds: ['ann'] }, RETRY);
  let afterSequence = 0;
  app.post = (channel, layout, more) =>
    app.call('SendMessage', { channelId: channel, layout: JSON.stringify(layout), ...more }, RETRY);
  app.next = async (type) => {
    const { sequence, interaction } = await until(`an interaction: ${type}`, async () =>
      (await app.call('ReadHistory', { channelId, afterSequence }, RETRY)).messages.find(
        (message) => message.interaction && message.interaction.type === type,
      ),
    );
    afterSequence = sequence;
    return { ...interaction, trigger: { channelId, sequence } };
  };
  return app;
}
