// The worst cases of modals, Homes and shortcuts. One app serves them all, because there can be only 100.
import { controls, longId, publicChannel, quotes, send, times } from './states.mjs';
import { Person } from './workspace.mjs';

const CALLS = 49;
const botId = 'viewer';
const text = { type: 'plain_text', text: 'x' };
const callbackId = controls(255);
const features = {
  hasHome: true,
  isAssistant: true,
  description: quotes(5000),
  shortcuts: [false, true].map((isForMessage) => ({ callbackId, name: 'x', isForMessage })),
};
// The most elements, and then the most objects that fit.
const blocks = times(100, (i) => ({
  type: 'actions',
  block_id: String(i),
  elements: times(25, (k) => ({ type: 'button', action_id: String(k), text })),
  unknown: times(150, () => ({})),
}));
const MODAL = { type: 'modal', title: text, blocks };
const HOME = { type: 'home', blocks };

/** @type {Person | undefined} */
let app;

/** @param {Person} member */
export async function appOf({ workspace }) {
  if (app) return app;
  await workspace.admin.call('CreateBot', { userId: botId, roles: ['admin'] }); // which has no daily allowance
  await workspace.admin.call('SetAppFeatures', { botId, features });
  app = new Person(
    workspace,
    botId,
    (await workspace.admin.call('CreateToken', { userId: botId, name: 'test' })).token,
  );
  return app;
}

/** Opens the largest modal, and uses it. @param {Person} member */
async function opened(member) {
  const bot = await appOf(member);
  const trigger = await member.call('RunShortcut', { botId, callbackId });
  const {
    view: { viewId },
  } = await bot.call('SetView', { trigger, content: JSON.stringify(MODAL) });
  const use = { viewId, blockId: '99', actionId: '24' };
  return { bot, trigger, viewId, use, used: await member.call('UseView', use) };
}

/** @type {(requestOf: (state: any, member: Person) => object, check?: (response: any) => boolean) => (member: Person) => Promise<any>} */
const asApp = (requestOf, check) => async (member) => {
  const state = await opened(member);
  return { request: requestOf(state, member), token: () => state.bot.token, calls: CALLS, check };
};
const withTrigger = asApp(
  ({ used }) => ({ trigger_id: `0.${used.sequence}.${used.channelId}`, view: MODAL }),
  ({ ok }) => ok,
);

/** @type {import('./worst_cases.mjs').Cases} */
export const VIEW_CASES = {
  async ListApps(member) {
    await appOf(member);
    const { apps } = await member.call('ListApps', {});
    await member.workspace.admin.callAll(
      'SetAppFeatures',
      apps.filter((each) => each.botId.startsWith('listed')).map((each) => ({ botId: each.botId, features })),
    );
    return { request: {}, calls: CALLS };
  },
  async RunShortcut(member) {
    await appOf(member);
    const channelId = await publicChannel(member, longId());
    await send(member, channelId, [{}]);
    return { request: { botId, callbackId, channelId, sequence: 1 } };
  },
  OpenHome: (member) => appOf(member).then(() => ({ request: { botId } })),
  async GetViews(member) {
    const { bot, trigger, use } = await opened(member);
    for (let i = 0; i < 2; i++)
      await bot.call('SetView', {
        operation: 'PUSH',
        trigger: await member.call('UseView', use),
        content: JSON.stringify(MODAL),
      });
    return { request: { trigger }, check: ({ views }) => views.length === 3 };
  },
  UseView: async (member) => ({ request: (await opened(member)).use }),
  SetView: asApp(({ viewId }) => ({ operation: 'UPDATE', viewId, content: JSON.stringify(MODAL) })),
  ReadInteraction: asApp(({ used }) => used),
};

export const SLACK_VIEW_CASES = {
  'views.open': withTrigger,
  'views.push': withTrigger,
  'views.update': asApp(
    ({ viewId }) => ({ view_id: viewId, view: MODAL }),
    ({ ok }) => ok,
  ),
  'views.publish': asApp(
    (_, { userId }) => ({ user_id: userId, view: HOME }),
    ({ ok }) => ok,
  ),
};
