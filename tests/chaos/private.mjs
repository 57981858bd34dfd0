// Two private channels, whose owner adds and removes guests all the time. The guests send, read and subscribe on every
// node, whether they are members or not.
import { delay, until } from '../integration/lib/cluster.mjs';
import { errorDetails } from '../integration/lib/messenger.mjs';
import { checkPrivate } from './checker/private.mjs';
import { GUESTS, OWNER, loginOf } from './logins.mjs';

const ABSENT = new Set(['CHANNEL_NOT_FOUND', 'REMOVED_FROM_CHANNEL']);
const RECENT = 20; // messages that a reader goes back

const as = (person, deadline = 6000) => ({ deadline, metadata: { ...loginOf(person), 'raftogram-forward': '1' } });
const seen = ({ sequence, kind, authorId, payload }) => ({
  sequence: Number(sequence),
  kind,
  author: authorId,
  text: String(payload),
});
const call = (client, method, request, person) => client.call(client.messenger, method, request, as(person));

// To a guest the channel may well be absent.
function outcomeOf(world, error, what) {
  const outcome = ABSENT.has(errorDetails(error).info?.reason) ? 'refused' : world.verdict(error, what).outcome;
  world.count(what, outcome);
  return outcome;
}

// Where a reader goes on who was told that its cursor is before its JOINED.
function resumeOf(error) {
  const { info } = errorDetails(error);
  return info?.reason === 'CURSOR_TRIMMED' ? Number(info.metadata.first_sequence) - 1 : undefined;
}

async function changeMembers(world, channel, random) {
  const person = random.pick(GUESTS);
  const isAdded = !channel.inside.delete(person);
  const method = isAdded ? 'AddChannelMembers' : 'RemoveChannelMember';
  if (isAdded) {
    channel.inside.add(person);
    channel.adds.push({ person, call: world.tick() });
  }
  try {
    await call(random.pick(world.clients), method, { channelId: channel.id, userIds: [person], userId: person }, OWNER);
    world.count(method, 'ok');
  } catch (error) {
    world.count(method, world.verdict(error, method).outcome);
  }
}

async function send(world, channel, random) {
  const record = { text: `private-${(world.ids += 1)}`, outcome: 'unknown' };
  const request = { channelId: channel.id, payload: Buffer.from(record.text), clientMessageId: record.text };
  channel.sends.push(record);
  try {
    const { sequence } = await call(
      random.pick(world.clients),
      'SendMessage',
      request,
      random.pick([OWNER, ...GUESTS]),
    );
    Object.assign(record, { outcome: 'ok', sequence: Number(sequence) });
    channel.known = Math.max(channel.known, record.sequence);
    world.count('private send', 'ok');
  } catch (error) {
    record.outcome = outcomeOf(world, error, 'private send');
  }
}

async function read(world, channel, random) {
  const node = random.pick(world.cluster.nodes);
  const run = { person: random.pick(GUESTS), where: `a read on ${node.id}`, known: channel.known };
  const request = {
    channelId: channel.id,
    afterSequence: Math.max(0, channel.known - random.below(RECENT)),
    limit: 50,
  };
  try {
    const { messages } = await call(world.clients[node.index], 'ReadHistory', request, run.person);
    channel.runs.push({ ...run, at: world.tick(), messages: messages.map(seen) });
    world.count('private read', 'ok');
  } catch (error) {
    if (resumeOf(error) === undefined) outcomeOf(world, error, 'private read');
  }
}

// Subscribes again whenever the subscription ends.
async function follow(world, channel, node, person) {
  let cursor = 0;
  let stream;
  world.subscriptions.push({ stop: () => stream?.cancel() });
  while (!world.isStopping) {
    const run = { person, where: `a subscription on ${node.id}`, messages: [], isOpen: true };
    channel.runs.push(run);
    stream = world.clients[node.index].openStream({ channelId: channel.id, afterSequence: cursor }, as(person));
    stream.on('data', ({ messages }) => {
      run.at ??= world.tick();
      run.messages.push(...messages.map(seen));
    });
    const error = await new Promise((done) => {
      stream.on('error', done).on('end', done);
    });
    run.isOpen = false;
    cursor = (error && resumeOf(error)) ?? run.messages.at(-1)?.sequence ?? cursor;
    if (error && !world.isStopping) outcomeOf(world, error, 'private subscription');
    await delay(resumeOf(error ?? {}) === undefined ? 250 : 0);
  }
}

export async function startPrivate(world) {
  for (const history of ['ALL', 'SINCE_JOIN']) {
    const created = await until('a private channel', () =>
      call(world.clients[0], 'CreatePrivateChannel', { history }, OWNER),
    );
    const channel = {
      id: created.channel.channelId,
      owner: OWNER,
      isSinceJoin: history === 'SINCE_JOIN',
      inside: new Set(),
      known: 0,
      adds: [],
      sends: [],
      runs: [],
    };
    world.privateChannels.push(channel);
    world.work(`members ${history}`, (random) => changeMembers(world, channel, random), { pause: 100 });
    world.work(`private send ${history}`, (random) => send(world, channel, random));
    world.work(`private read ${history}`, (random) => read(world, channel, random), { pause: 50 });
    for (const node of world.cluster.nodes)
      world.workers.push(follow(world, channel, node, GUESTS[node.index % GUESTS.length]));
  }
}

export async function checkPrivateChannels(world, timeout) {
  const { checked } = world.stats;
  for (const channel of world.privateChannels) {
    // Taken first: a call that was given up may still be stored, and delivered, after the histories are read.
    const runs = channel.runs.map((run) => ({ ...run, messages: [...run.messages] }));
    channel.runs = channel.runs.filter((run) => run.isOpen);
    const finals = [];
    for (const node of world.cluster.nodes) {
      const messages = await until(
        `${channel.id} on ${node.id}`,
        () => world.clients[node.index].all(channel.id, as(OWNER, 20000)),
        { timeout, every: 200 },
      );
      finals.push({ where: node.id, messages: messages.map(seen) });
    }
    checkPrivate({ ...channel, runs }, finals, (kind, text) => world.report(kind, `${channel.id}: ${text}`));
    checked.privateDeliveries = runs.reduce((sum, run) => sum + run.messages.length, checked.privateDeliveries ?? 0);
  }
}
