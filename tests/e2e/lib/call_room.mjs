// A private channel with two members and a guest, and a browser with fake devices, for the tests of a describe().
import { after, afterEach, before } from 'node:test';
import { until } from '../../integration/lib/cluster.mjs';
import { WITHOUT_WORKER, assertNoComplaints } from './browser.mjs';
import { enterCall, heldDevices, launchForCalls, linksOf, observeCalls } from './calls.mjs';
import { RETRY } from './office.mjs';
import { SETUP_CODE, Team, join } from './team.mjs';

// Registers the hooks. The object gets `browser`, `channelId` and the people's clients before the first test.
export function callRoom() {
  let browser, team, root, ann, bob, guest, channelId;
  const pages = [];

  async function open(client, options = {}) {
    const page = await team.open(browser, client, `#${channelId}`, { ...WITHOUT_WORKER, ...options });
    pages.push(page);
    await page.evaluate(observeCalls);
    return page;
  }

  async function callOf(...clients) {
    const opened = await Promise.all(clients.map((client) => open(client)));
    for (const page of opened) await enterCall(page);
    return opened;
  }

  const participants = async () => (await root.call('GetCall', { channelId }, RETRY)).call?.participants ?? [];
  const isReleased = async (page) => (await heldDevices(page)).length === 0 && (await linksOf(page)).length === 0;

  // Less than the 30 s after which the cluster drops a silent participant.
  const hasLeft = (userId) =>
    until(`${userId} to leave`, async () => (await participants()).every((each) => each.userId !== userId), {
      timeout: 25000,
    });

  const scene = { pages, open, callOf, participants, isReleased, hasLeft };
  before(async () => {
    [browser, team] = await Promise.all([launchForCalls(), Team.start(1)]);
    root = await team.register(SETUP_CODE, 'root');
    const { code } = await root.call('CreateInvite', { roles: ['member'], maxUses: 3 }, RETRY);
    [ann, bob, guest] = await Promise.all(['ann', 'bob', 'gus'].map((userId) => team.register(code, userId)));
    await root.call('CreateChannel', { channelId: 'other' }, RETRY);
    await join([ann, bob], 'other');
    await root.call('SetGuest', { userId: 'gus', isGuest: true }, RETRY);
    const room = { name: 'room', memberIds: ['ann', 'bob', 'gus'] };
    ({ channelId } = (await root.call('CreatePrivateChannel', room, RETRY)).channel);
    Object.assign(scene, { browser, ann, bob, guest, channelId });
  });
  afterEach(async () => {
    await Promise.all(pages.map((page) => page.context().close()));
    for (const { userId, participantId } of await participants())
      await { ann, bob, gus: guest }[userId].call('LeaveCall', { channelId, participantId }, RETRY);
    pages.splice(0).forEach(assertNoComplaints);
  });
  after(async () => {
    await browser?.close();
    await team?.stop();
  });
  return scene;
}
