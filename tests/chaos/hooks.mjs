// A channel with an outgoing hook, whose receiver now and then responds 503 or drops the connection.
import { until } from '../integration/lib/cluster.mjs';
import { judgeAttempts } from './checker/hooks.mjs';

const CHANNEL = 'hooked';
const PATH = '/chaos';
const FAILURE_CHANCE = 0.005; // each costs a second

/** @param {import('../integration/lib/hook_receiver.mjs').HookReceiver} receiver */
export const hooksSection = (receiver) => `webhooks: {allowed_hosts: ["${receiver.host}"]}`;

// A creation whose outcome is unknown may leave a second hook, so all but one are deleted.
async function createHook(world, url, timeout) {
  const [client] = world.clients;
  const call = (method, request) =>
    client.call(client.hooks, method, request, { deadline: 12000, metadata: { 'raftogram-forward': '1' } });
  await until(
    'one hook',
    async () => {
      const { hooks } = await call('ListHooks', { channelId: CHANNEL });
      if (hooks.length === 0) await call('CreateOutgoingHook', { channelId: CHANNEL, name: 'chaos', url });
      if (hooks.length > 1) await call('DeleteHook', { hookId: hooks[0].hookId });
      return hooks.length === 1;
    },
    { timeout },
  );
}

async function send(world, random) {
  const what = 'send to a hook';
  try {
    await world.sendToAny(
      { channelId: CHANNEL, authorId: 'notifier', payload: Buffer.from(`hook-${(world.ids += 1)}`) },
      random,
    );
    world.count(what, 'ok');
  } catch (error) {
    world.count(what, world.verdict(error, what).outcome);
  }
}

/** Creates the channel and its hook, and starts its sender. */
export async function startHooks(world, receiver, timeout) {
  const random = world.random.stream('receiver');
  world.hookAttempts = [];
  receiver.handlers.set(PATH, (response, { headers, json: { message } }) => {
    const isAccepted = world.isResting || !random.chance(FAILURE_CHANCE);
    world.hookAttempts.push({
      sequence: Number(message.sequence),
      webhookId: headers['webhook-id'],
      text: message.text,
      isAccepted,
    });
    if (isAccepted) response.end();
    else if (random.chance(0.5)) response.writeHead(503).end();
    else response.destroy();
  });
  await world.addChannel(CHANNEL);
  await createHook(world, receiver.origin + PATH, timeout);
  world.work('hook', (own) => send(world, own));
}

/** At rest, the receiver has had every message of the channel. */
export async function checkHooks(world, timeout) {
  let violation;
  await until(
    'the hook to deliver every message',
    async () => {
      // Taken first: a send that was given up may still be stored.
      const attempts = [...world.hookAttempts];
      const texts = (await world.clients[0].all(CHANNEL)).map(({ payload }) => payload.toString());
      violation = judgeAttempts(attempts, texts);
      if (violation?.[0] === 'lost') throw new Error(violation[1]);
      return true;
    },
    { timeout, every: 100 },
  );
  if (violation) world.report(violation[0], `${CHANNEL}: ${violation[1]}`);
  const { checked } = world.stats;
  checked.hookAttempts = (checked.hookAttempts ?? 0) + world.hookAttempts.length - (world.hookAttemptsChecked ?? 0);
  world.hookAttemptsChecked = world.hookAttempts.length;
}
