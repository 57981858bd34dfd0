// Writes Slack exports as folders, and imports them.
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Team } from './accounts.mjs';
import { Command, ctl, killCommands } from './ctl.mjs';
import { saveSecret } from './logins.mjs';

export const EPOCH = 1600000000;
export const ts = (second) => `${EPOCH + second}.000100`;
export const idOf = (name) => `U${name.toUpperCase()}`;

export const person = (name, more = {}) => ({
  id: idOf(name),
  name,
  real_name: `${name} Doe`,
  profile: { email: `${name}@example.com` },
  ...more,
});
export const said = (name, second, text, more = {}) => ({
  type: 'message',
  user: idOf(name),
  ts: ts(second),
  text,
  ...more,
});

// `files` maps paths to JSON values or to Buffers.
export function writeFolder(parent, files) {
  const root = mkdtempSync(join(parent, 'export-'));
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), Buffer.isBuffer(content) ? content : JSON.stringify(content));
  }
  return root;
}

// Each of channels, groups, dms and mpims maps a name to {members, messages, ...more}. `users` has names or records.
export function writeSlack(parent, { users, files = {}, ...lists }) {
  const all = {
    'users.json': users.map((user) => (typeof user === 'string' ? person(user) : user)),
    'channels.json': [],
    ...files,
  };
  for (const [list, conversations] of Object.entries(lists)) {
    all[`${list}.json`] = Object.entries(conversations).map(([name, { members = [], messages = [], ...more }]) => {
      for (const message of messages) {
        const day = new Date(parseInt(message.ts, 10) * 1000).toISOString().slice(0, 10);
        (all[`${name}/${day}.json`] ??= []).push(message);
      }
      const names = list === 'dms' ? { id: name } : { id: `C${name.toUpperCase()}`, name };
      return { ...names, created: EPOCH, members: members.map(idOf), ...more };
    });
  }
  return writeFolder(parent, all);
}

/**
 * One team of a Mattermost server. `users` maps usernames to addresses or to fields. A conversation without a `name` is
 * direct, and a post is [user, second, text].
 * @param {string} parent @param {string} team @param {Record<string, string | object>} users
 * @param {{name?: string, type?: string, members: string[], posts?: [string, number, string][]}[]} conversations
 */
export function writeMattermost(parent, team, users, conversations = []) {
  const channels = conversations.filter(({ name }) => name);
  const teamsOf = (user) => [
    { name: team, channels: channels.filter(({ members }) => members.includes(user)).map(({ name }) => ({ name })) },
  ];
  const lines = [
    ['version', 1],
    ['team', { name: team }],
    ...channels.map(({ name, type = 'P' }) => ['channel', { team, name, type }]),
    ...Object.entries(users).map(([username, more]) => [
      'user',
      { username, teams: teamsOf(username), ...(typeof more === 'string' ? { email: more } : more) },
    ]),
    ...conversations.flatMap(({ name, members, posts = [] }) =>
      posts.map(([user, second, message]) => [
        name ? 'post' : 'direct_post',
        {
          ...(name ? { team, channel: name } : { channel_members: members }),
          user,
          message,
          create_at: (EPOCH + second) * 1000,
        },
      ]),
    ),
  ];
  return writeFolder(parent, {
    'import.jsonl': Buffer.from(lines.map(([type, record]) => JSON.stringify({ type, [type]: record })).join('\n')),
  });
}

// A cluster with accounts, and raftogramctl as its admin.
export class Target {
  static async start(options) {
    const target = new Target();
    target.team = await (
      await Team.create({ auth: '    talker: {channels: {"*": [read, send]}, conversations: [create]}\n', ...options })
    ).start();
    target.dir = target.team.cluster.dir;
    target.tokenFile = target.saveToken('root.token', target.team.root);
    return target;
  }

  saveToken(name, { authorization }) {
    return saveSecret(this.dir, name, authorization.replace('Bearer ', ''));
  }

  flags(tokenFile = this.tokenFile) {
    return [
      '-addr',
      this.team.cluster.nodes.map(({ grpc }) => grpc).join(','),
      '-timeout',
      '40s',
      '-token-file',
      tokenFile,
    ];
  }

  slack(contents) {
    return writeSlack(this.dir, contents);
  }

  run(args, { tokenFile, ...options } = {}) {
    return ctl([...args, ...this.flags(tokenFile)], options);
  }

  begin(args) {
    return new Command([...args, ...this.flags()]);
  }

  // Resolves to the report.
  async import(path, flags = [], { format = 'slack', ...options } = {}) {
    return JSON.parse((await this.run(['import', format, path, '-o', 'json', ...flags], options)).stdout);
  }

  call(method, request, caller = this.team.root) {
    return this.team.call(caller, method, request);
  }

  async user(userId) {
    return (await this.call('GetUsers', { userIds: [userId] })).users[0];
  }

  // Logs in as an imported person.
  async claim(userId) {
    const { code } = await this.call('CreateInvite', { userId });
    return {
      authorization: `Bearer ${(await this.call('Register', { code, password: 'a long password' }, {})).token}`,
    };
  }

  async privateChannels(caller) {
    return (await this.call('ListChannels', {}, caller)).channels.filter(({ isPrivate }) => isPrivate);
  }

  async history(channelId, caller) {
    const messages = [];
    for (let page = { hasMore: true }; page.hasMore;) {
      page = await this.call(
        'ReadHistory',
        { channelId, afterSequence: messages.at(-1)?.sequence ?? 0, limit: 1000 },
        caller,
      );
      messages.push(...page.messages.map((message) => ({ ...message, text: String(message.payload) })));
    }
    return messages;
  }

  async texts(channelId, caller) {
    return (await this.history(channelId, caller)).filter(({ kind }) => kind === 'MESSAGE').map(({ text }) => text);
  }

  /** The texts of each private and direct channel. @param {object} caller */
  async secrets(caller) {
    const channels = await this.privateChannels(caller);
    return (
      await Promise.all(channels.map(async ({ channelId }) => (await this.texts(channelId, caller)).join()))
    ).sort();
  }

  async stop() {
    killCommands();
    await this.team.destroy();
  }
}

// The counts of what a report has skipped, by the reasons that match.
export const skipped = (report, pattern) =>
  report.skipped.filter(({ reason }) => pattern.test(reason)).reduce((sum, { count }) => sum + count, 0);
