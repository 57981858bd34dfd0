// The worst cases of streamed answers and assistants' threads.
import { callSlack } from '../lib/slack.mjs';
import { quotes, send, times } from './states.mjs';
import { appOf } from './view_cases.mjs';

/** @typedef {import('./workspace.mjs').Person} Person */

const CALLS = 49;
const ENDED = ['FAILED_PRECONDITION'];
const MARKDOWN = '**a** [b](c) <@U> '.repeat(1000);
const TASKS = times(100, (i) => ({
  type: 'task_update',
  id: String(i),
  title: 'x',
  status: 'complete',
  details: quotes(60),
}));
const chunks = JSON.stringify(TASKS);
const prompts = times(4, () => ({ title: 'x', message: quotes(4000) }));
const loadingMessages = times(10, () => quotes(800));
const THREAD = { title: quotes(800), status: { text: quotes(800), loadingMessages }, suggested: { prompts } };

/** A direct channel with 50 threads. @param {Person} member */
async function chatOf(member) {
  const bot = await appOf(member);
  const {
    channel: { channelId },
  } = await bot.call('OpenDirect', { userIds: [member.userId] });
  await send(
    member,
    channelId,
    times(50, () => ({})),
  );
  return { bot, channelId };
}

/** An answer whose log is nearly full. @param {{bot: Person, channelId: string}} chat */
async function fullAnswer({ bot, channelId }) {
  const { sequence } = await bot.call('SendMessage', { channelId, isStreaming: true });
  await bot.callAll(
    'AppendStream',
    times(7, (i) => ({ channelId, sequence, chunks, isMarkdown: true, text: i === 0 ? MARKDOWN : '' })),
  );
  return { channelId, sequence };
}

/** @type {(requestOf: (chat: any) => any, mayFail?: string[]) => (member: Person) => Promise<any>} */
const asBot = (requestOf, mayFail) => async (member) => {
  const chat = await chatOf(member);
  return { request: await requestOf(chat), token: () => chat.bot.token, calls: CALLS, mayFail };
};

/** @type {(requestOf: (channel: string, ts: string) => object) => (member: Person) => Promise<any>} */
const onSlackAnswer = (requestOf) =>
  asBot(async (chat) => {
    await fullAnswer(chat);
    const { messages } = await callSlack(chat.bot.workspace.node, chat.bot.token, 'conversations.history', {
      channel: chat.channelId,
      limit: 1,
    });
    return requestOf(chat.channelId, messages[0].ts);
  });
const onSlackThread = (more) => onSlackAnswer((channel_id, thread_ts) => ({ channel_id, thread_ts, ...more }));

/** @type {import('./worst_cases.mjs').Cases} */
export const STREAM_CASES = {
  AppendStream: asBot(async (chat) => ({ ...(await fullAnswer(chat)), chunks, clientMessageId: 'i' })),
  StopStream: asBot(async (chat) => ({ ...(await fullAnswer(chat)), chunks }), ENDED),
  async ReadStreams(member) {
    const { channelId, sequence } = await fullAnswer(await chatOf(member));
    return {
      request: { channelId, cursors: times(100, () => ({ sequence })) },
      check: ({ updates }) => updates[0].plan !== '',
    };
  },
  StartAssistantThread: async (member) => ({ request: { channelId: (await chatOf(member)).channelId } }),
  SetAssistantThread: asBot(({ channelId }) => ({ channelId, rootSequence: 1, ...THREAD })),
  async GetAssistantThreads(member) {
    const { bot, channelId } = await chatOf(member);
    const rootSequences = times(50, (i) => i + 1);
    await bot.callAll(
      'SetAssistantThread',
      rootSequences.map((rootSequence) => ({ channelId, rootSequence, ...THREAD })),
    );
    return { request: { channelId, rootSequences }, check: ({ threads }) => threads.length === 50 };
  },
};

export const SLACK_STREAM_CASES = {
  'chat.startStream': onSlackAnswer((channel, thread_ts) => ({
    channel,
    thread_ts,
    markdown_text: MARKDOWN,
    chunks: TASKS,
  })),
  'chat.appendStream': onSlackAnswer((channel, ts) => ({ channel, ts, chunks: TASKS })),
  'chat.stopStream': onSlackAnswer((channel, ts) => ({ channel, ts, chunks: TASKS })),
  'assistant.threads.setStatus': onSlackThread({ status: quotes(800), loading_messages: loadingMessages }),
  'assistant.threads.setTitle': onSlackThread({ title: quotes(800) }),
  'assistant.threads.setSuggestedPrompts': onSlackThread({ prompts }),
  'agents.sessions.setStatus': onSlackThread({ status: 'processing', title: quotes(800) }),
  'agents.sessions.rename': onSlackThread({ title: quotes(800) }),
};
