// Writes every kind of command, with every option and outcome, that a release has. ../samples/make.mjs checks the kinds
// against the release's source: extend the workload when a new release fails that check.
import { bearer } from '../../integration/lib/accounts.mjs';
import { DAY_MS, setClock } from '../../integration/lib/clock.mjs';
import { until } from '../../integration/lib/cluster.mjs';
import { Issuer, authSection, inSeconds } from '../../integration/lib/tokens.mjs';
import { start, stop } from './builds.mjs';
import { TeamWorkload } from './team.mjs';

const HOUR_MS = 3600000;
const TIME_FORMAT = 4; // has expire_newest and resets_time
const KEYS = ['kept', 'replaced', 'deleted', 'empty', 'ключ', 'absent'];
const READERS = ['ann', 'bob', 'nobody'];
const ROUNDS = ['first', 'second'];

const times = (count, make) => Array.from({ length: count }, (_, i) => make(i));

class Workload {
  // The names of its channels and keys begin with `round`.
  constructor(client, round) {
    this.client = client;
    this.round = round;
    this.outcomes = {};
    this.count = 0;
  }

  id(name) {
    return `${this.round}-${name}`;
  }

  record(method, name, outcome) {
    this.count += 1;
    this.outcomes[`${this.count} ${method} ${name}`] = outcome;
    return outcome;
  }

  async call(method, channel, request) {
    return this.record(method, channel, await this.client.call(method, { channelId: this.id(channel), ...request }));
  }

  // A call that is expected to be refused, at least without the permission to moderate.
  async attempt(method, channel, request) {
    return this.record(method, channel, await this.client.attempt(method, { channelId: this.id(channel), ...request }));
  }

  message(channel, text, more) {
    return { channelId: this.id(channel), authorId: 'ann', payload: Buffer.from(text), ...more };
  }

  async send(channel, text, more) {
    return (await this.call('SendMessage', channel, this.message(channel, text, more))).sequence;
  }

  trySend(channel, text, more) {
    return this.attempt('SendMessage', channel, this.message(channel, text, more));
  }

  async sendNumbered(channel, count) {
    for (let i = 1; i <= count; i += 1) await this.send(channel, `message ${i}`, { clientMessageId: `id-${i}` });
  }

  async keys() {
    const commands = [
      ['SET', 'kept', 'a value'],
      ['SET', 'replaced', 'old'],
      ['SET', 'replaced', 'new'],
      ['SET', 'deleted', 'gone'],
      ['DELETE', 'deleted'],
      ['DELETE', 'absent'],
      ['SET', 'empty', ''],
      ['SET', 'ключ', 'значение '.repeat(1000)],
    ];
    for (const [op, key, value] of commands) {
      const data = Buffer.from(JSON.stringify({ op, key: this.id(key), value }));
      this.record('Propose', key, await this.client.call('Propose', { data }));
    }
  }

  async messages() {
    await this.client.call('CreateChannel', { name: 'its id is its log index' });
    await this.call('CreateChannel', 'empty');
    await this.call('CreateChannel', 'plain', { name: 'Плейн' });
    await this.call('CreateChannel', 'plain', { name: 'a second name is ignored' });
    await this.call('CreateChannel', 'other');
    await this.sendNumbered('plain', 12);
    await this.send('plain', 'a duplicate', { clientMessageId: 'id-3' });
    await this.send('plain', 'the same id by another author', { clientMessageId: 'id-3', authorId: 'bob' });
    await this.send('other', 'the same id in another channel', { clientMessageId: 'id-3' });
    await this.send('plain', 'no id');
    await this.send('plain', 'no id');
    await this.send('plain', '', { authorId: '' });
    await this.send(
      'plain',
      times(256, (i) => i),
    );
    await this.send('plain', 'x'.repeat(64 << 10));
    await this.trySend('missing', 'no such channel');
  }

  async batches() {
    const batch = (name, messages) =>
      this.client.attempt('SendMessages', { messages }).then((outcome) => this.record('SendMessages', name, outcome));
    await this.call('CreateChannel', 'long');
    await batch('mixed', [
      this.message('plain', 'new', { clientMessageId: 'batch-1' }),
      this.message('plain', 'a duplicate within the batch', { clientMessageId: 'batch-1' }),
      this.message('other', 'a duplicate of an earlier message', { clientMessageId: 'id-3' }),
      this.message('plain', 'no id'),
    ]);
    await batch('no channel', [this.message('plain', 'not stored'), this.message('missing', 'no such channel')]);
    await batch('no target', [
      this.message('plain', 'not stored'),
      this.message('plain', 'edit', { kind: 'EDIT', targetSequence: 999 }),
    ]);
    for (const part of [0, 1]) {
      await batch(
        'long',
        times(1000, (i) => this.message('long', `line ${i}`, { clientMessageId: `line-${part}-${i}` })),
      );
    }
    // One more than a message can have.
    await this.call('CreateChannel', 'limits');
    const targetSequence = await this.send('limits', 'popular');
    await batch(
      'edits',
      times(1000, (i) => this.message('limits', `edit ${i}`, { kind: 'EDIT', targetSequence })),
    );
    await this.trySend('limits', 'too many edits', { kind: 'EDIT', targetSequence });
    for (const part of [0, 1, 2, 3]) {
      await batch(
        'reactions',
        times(1000, (i) => this.message('limits', `${part}-${i}`, { kind: 'REACTION', targetSequence })),
      );
    }
    await this.trySend('limits', 'too many', { kind: 'REACTION', targetSequence });
    await this.call('PurgeChannel', 'limits', { upToSequence: 4990 });
  }

  async conversation(channel) {
    const about = (kind, targetSequence, authorId = 'ann') => ({ kind, targetSequence, authorId });
    const kept = await this.send(channel, 'hello @bob');
    const erased = await this.send(channel, 'a mistake');
    const moderated = await this.send(channel, 'spam');
    await this.send(channel, 'a reply', about('MESSAGE', kept, 'bob'));
    const edit = await this.send(channel, 'hello again @bob', about('EDIT', kept));
    await this.send(channel, 'still a mistake', about('EDIT', erased));
    await this.send(channel, '👍', about('REACTION', kept, 'bob'));
    await this.send(channel, '👍', about('REACTION', kept, 'bob'));
    await this.send(channel, '👍', about('REACTION', erased, 'bob'));
    await this.send(channel, '', about('DELETE', await this.send(channel, '🎉', about('REACTION', kept))));
    await this.send(channel, '🎉', about('REACTION', kept));
    await this.send(channel, '', about('DELETE', erased));
    await this.send(channel, '', about('DELETE', erased));
    await this.send(channel, 'a reply to a deleted message', about('MESSAGE', erased));
    await this.trySend(channel, 'too late', about('EDIT', erased));
    await this.trySend(channel, '👍', about('REACTION', erased));
    await this.trySend(channel, 'an edit of an edit', about('EDIT', edit));
    await this.trySend(channel, 'no target', about('MESSAGE', 999));
    await this.trySend(channel, 'by another author', about('EDIT', moderated, 'bob'));
    await this.trySend(channel, '', about('DELETE', moderated, 'bob'));
    await this.call('MarkRead', channel, { readerId: 'ann', sequence: 999 });
    await this.call('MarkRead', channel, { readerId: 'bob', sequence: erased });
    await this.call('MarkRead', channel, { readerId: 'bob', sequence: kept });
  }

  async social() {
    await this.call('CreateChannel', 'social');
    await this.conversation('social');
    await this.attempt('MarkRead', 'missing', { readerId: 'ann', sequence: 1 });
  }

  async retention() {
    const limits = {
      count: { maxMessages: 3 },
      bytes: { maxBytes: 48 }, // exactly three messages
      tiny: { maxBytes: 1 },
      young: { maxAgeMs: HOUR_MS, expireNewest: false },
      window: { maxMessages: 2, dedupeWindowMs: HOUR_MS },
      ...(this.client.release.format >= TIME_FORMAT && { expiring: { maxAgeMs: HOUR_MS, expireNewest: true } }),
    };
    for (const [channel, retention] of Object.entries(limits)) {
      await this.call('CreateChannel', channel, { retention });
      await this.sendNumbered(channel, 6);
      await this.send(channel, 'a duplicate', { clientMessageId: 'id-1' });
    }
    await this.trySend('count', 'its target is trimmed', { kind: 'EDIT', targetSequence: 1 });
    await this.call('UpdateChannel', 'count', { name: 'Renamed' });
    await this.call('UpdateChannel', 'bytes', { retention: {} });
    await this.send('bytes', 'no limit any more');
    await this.call('UpdateChannel', 'long', { name: 'Shorter', retention: { maxMessages: 700 } });
    await this.attempt('UpdateChannel', 'missing', { name: 'no such channel' });
  }

  async endings() {
    for (const channel of ['purged', 'deleted', 'recreated']) {
      await this.call('CreateChannel', channel, { name: channel, retention: { maxMessages: 100 } });
      await this.sendNumbered(channel, 3);
      await this.conversation(channel);
    }
    for (const upToSequence of [5, 2, 999]) await this.call('PurgeChannel', 'purged', { upToSequence });
    await this.send('purged', 'a duplicate of a purged message', { clientMessageId: 'id-1' });
    await this.call('DeleteChannel', 'deleted');
    await this.trySend('deleted', 'too late');
    await this.attempt('PurgeChannel', 'deleted', { upToSequence: 1 });
    await this.attempt('DeleteChannel', 'deleted');
    await this.call('DeleteChannel', 'recreated');
    await this.call('CreateChannel', 'recreated', { name: 'Again', retention: { maxMessages: 50 } });
    await this.sendNumbered('recreated', 2);
  }

  // The outcomes depend on the clock, so they are not recorded. The channels no longer change afterwards.
  async expiry() {
    const { client } = this;
    await client.call('CreateChannel', {
      channelId: this.id('aged'),
      retention: { maxAgeMs: 400, expireNewest: false },
    });
    await client.call('CreateChannel', {
      channelId: this.id('forgetful'),
      retention: { maxMessages: 1, dedupeWindowMs: 600 },
    });
    let count = 0;
    await until(
      'a client message id to be forgotten',
      async () => {
        count += 1;
        await client.call('SendMessage', this.message('aged', `${count}`));
        const again = await client.call(
          'SendMessage',
          this.message('forgetful', 'again', { clientMessageId: 'repeated' }),
        );
        await client.call('SendMessage', this.message('forgetful', 'next', { clientMessageId: `id-${count}` }));
        return count > 2 && !again.deduplicated;
      },
      { every: 40 },
    );
    // A send trims too. Of two messages with the same time, only the leader can trim the first.
    await client.call('SendMessages', { messages: [this.message('aged', 'first'), this.message('aged', 'second')] });
    await until('the leader to trim by age', async () => (await client.history(this.id('aged'))).length === 1, {
      every: 100,
    });
  }
}

// Returns the outcomes of the calls that do not depend on the clock.
export async function runWorkload(client, round = ROUNDS[0], { withExpiry = true } = {}) {
  const { release } = client;
  const workload = new Workload(client, round);
  if (release.has('UpdateChannel') && withExpiry) await workload.expiry();
  await workload.messages();
  if (release.has('SendMessages')) await workload.batches();
  if (release.has('MarkRead')) await workload.social();
  if (release.has('UpdateChannel')) await workload.retention();
  if (release.has('DeleteChannel')) await workload.endings();
  await workload.keys();
  return workload.outcomes;
}

// Starts the cluster, and creates a channel again whose last message is dated in the future. That resets its time.
async function startAfterWrongClock(client) {
  const { cluster } = client;
  const channelId = 'future';
  for (const node of cluster.nodes) setClock(node, DAY_MS);
  await start(cluster);
  // Only as the first command of format 11 does a join have the option is_indexed.
  if (client.release.format >= 11) {
    for (const method of ['CreateChannel', 'JoinChannel'])
      await client.call(method, { channelId: 'joined', readerId: 'ann' });
  }
  for (const method of ['CreateChannel', 'SendMessage', 'DeleteChannel']) await client.call(method, { channelId });
  await stop(cluster);
  for (const node of cluster.nodes) delete node.env;
  await start(cluster);
  for (const method of ['CreateChannel', 'SendMessage']) await client.call(method, { channelId });
}

// Switches logins on in a cluster that does not run, if the release has them. Returns the TeamWorkload, if it has
// accounts. `ports`: see TeamWorkload.configure().
export async function configureLogins(t, client, ports) {
  const { cluster, release } = client;
  if (!release.hasLogins) return undefined;
  cluster.issuer = new Issuer(cluster.dir);
  renewToken(cluster);
  if (release.has('Register')) return TeamWorkload.configure(t, client, ports);
  cluster.extra += `\n${authSection(cluster.issuer)}`;
  cluster.writeConfigs();
  return undefined;
}

// Gives the cluster's clients an admin's token that is valid by the nodes' clocks.
export function renewToken(cluster, clockErrorMs = 0, subject = 'admin') {
  cluster.tokenExpiry = inSeconds(Math.round((HOUR_MS + clockErrorMs) / 1000));
  cluster.token = cluster.issuer.token(subject, ['admin'], { exp: cluster.tokenExpiry });
  cluster.metadata = bearer(cluster.token);
  cluster.closeClients();
}

// Starts the cluster, and runs the workload before and after a restart. The second round has logins if the release
// does, because they add options to commands. Returns as configureLogins().
export async function writeHistory(t, client, ports) {
  const { cluster, release } = client;
  await (release.format >= TIME_FORMAT ? startAfterWrongClock(client) : start(cluster));
  await runWorkload(client, ROUNDS[0]);
  await stop(cluster);
  const team = await configureLogins(t, client, ports);
  await start(cluster);
  await team?.run();
  await runWorkload(client, ROUNDS[1], { withExpiry: false });
  return team;
}

// Everything that the release's API can read of what the workload has written.
export async function readContents(client) {
  const contents = {};
  const { channels } = await client.call('ListChannels', { limit: 1000 });
  for (const channel of channels) {
    const { channelId } = channel;
    const messages = channel.isPrivate ? [] : await client.history(channelId); // see team.mjs
    if (channel.lastSequence === '0') delete channel.firstSequence; // 0.1.0 returned 0
    contents[channelId] = { channel, messages };
    if (client.release.has('ReadRelated') && messages.length > 0) {
      const targetSequences = messages.slice(0, 100).map(({ sequence }) => sequence);
      contents[channelId].related = await client.call('ReadRelated', { channelId, targetSequences });
    }
  }
  for (const key of ROUNDS.flatMap((round) => KEYS.map((name) => `${round}-${name}`))) {
    contents[`key ${key}`] = await client.call('Read', { key });
  }
  for (const readerId of client.release.has('ListUnread') ? READERS : []) {
    contents[`reader ${readerId}`] = await client.call('ListUnread', { readerId });
  }
  return contents;
}

// Repeats a message of each round, and sends a new one: the outcomes show the client ids and the next sequence.
export async function sendAgain(client) {
  const send = (round, clientMessageId) =>
    client.call('SendMessage', { channelId: `${round}-plain`, authorId: 'ann', clientMessageId });
  return {
    repeated: await send(ROUNDS[1], 'id-7'),
    older: await send(ROUNDS[0], 'id-7'),
    added: await send(ROUNDS[1], 'added'),
  };
}
