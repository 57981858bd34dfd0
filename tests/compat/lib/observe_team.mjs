// Notes the facts (facts.mjs) of a node with accounts, private channels, files and webhooks.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { said, writeFolder, writeSlack } from '../../integration/lib/imports.mjs';
import { until } from '../../integration/lib/cluster.mjs';
import { exchange } from '../../integration/lib/http.mjs';
import { PASSWORD, saveSecret } from '../../integration/lib/logins.mjs';
import { callTool, request } from '../../integration/lib/mcp.mjs';
import { totp } from '../../integration/lib/totp.mjs';
import { Relay } from '../../integration/lib/relay.mjs';
import { THREADS } from './attention.mjs';
import { createCluster, start } from './builds.mjs';
import { ReleaseClient } from './client.mjs';
import { CUSTOMER } from './end_users.mjs';
import { RESTRICTED } from './managers.mjs';
import { observeMetrics, runCtl } from './observe.mjs';
import { observeSlack } from './observe_slack.mjs';
import { PIXEL } from './team.mjs';
import { configureLogins } from './workload.mjs';

/** @typedef {import('./team.mjs').TeamWorkload} TeamWorkload */

// Members that are random, or depend on the time or on a port: only their types are facts.
const VOLATILE =
  /^(token|tokenId|code|url|path|secret|uri|recoveryCodes|slackApiUrl|hookId|callId|fileId|scheduledId|hash|version|tsOffset|grpcAddrs|ticket|publicKey|time|lastReplyTime|timestamp|unixMs|\w+UnixMs)$/;
const RANDOM_ID = /^(pv)?[0-9a-z]{32}$|(?<=eu--)[0-9a-f]{24}|\bV[0-9A-F]{40}\b|(?<=^new-chat:).*/;
// The client id of a call's message has a log index, and that of a repetition a time too.
const LOG_ID = /(?<=^call:)[0-9a-f]{16}$|^[0-9a-f]{16}:\d+$/;
// The message of a call in a direct channel links to the channel's random id.
const PRIVATE_LINK = /(?<=#pv)[0-9a-z]{32}$/;

// The release's texts that are meant to differ today.
const REWORDED = new Map([
  [
    'All words of the query must occur, and it has no operators: filters are arguments. Try fewer words, prefix* or matchForms',
    'All words of the query must occur, and filters are arguments. Try fewer words, a OR b, prefix* or matchForms',
  ],
]);

const decode = (payload) => Buffer.from(String(payload), 'base64').toString();

function steady(value) {
  return JSON.parse(
    JSON.stringify(value, (key, member) => {
      if (VOLATILE.test(key)) return typeof member;
      if (key === 'clientMessageId' && LOG_ID.test(member)) return member.replace(LOG_ID, '');
      if (key === 'payload' && PRIVATE_LINK.test(decode(member))) return decode(member).replace(PRIVATE_LINK, '');
      return typeof member === 'string' ? (REWORDED.get(member) ?? member.replace(RANDOM_ID, '$1')) : member;
    }),
  );
}

const TOOL_CALLS = {
  list_channels: { query: 'threads' },
  read_messages: { channelId: THREADS },
  read_thread: { channelId: THREADS, rootSequence: 1 },
  search_messages: { query: 'question', channelId: THREADS },
  list_inbox: { unreadOnly: true },
  find_people: { query: 'ivy' },
  wait_for_messages: { channelId: THREADS, afterSequence: 1, limit: 2 },
  send_message: {
    channelId: THREADS,
    text: 'from an agent, @root',
    targetSequence: 1,
    inThread: true,
    clientMessageId: 'agent',
  },
  react: { channelId: THREADS, targetSequence: 1, text: '🎉' },
  mark_read: { channelId: THREADS, sequence: 1 },
  remove_reaction: { channelId: THREADS, targetSequence: 1, text: '🎉' },
  read_versions: { channelId: THREADS, targetSequence: 5 },
  read_file: (team) => ({ fileId: team.files[1] }),
  list_unread: { joinedOnly: true, afterChannelId: 'team-', limit: 3 },
  list_threads: {},
  list_pins: { channelId: THREADS },
  list_members: { channelId: RESTRICTED },
};

// Zeros that have a meaning, and queries that the web UI reads in another way.
const LITERAL_CALLS = [
  ...[{ limit: 1 }, { limit: 1, beforeSequence: null }].map((args) => [
    'read_messages',
    { channelId: THREADS, afterSequence: 0, ...args },
  ]),
  ['wait_for_messages', { channelId: THREADS, afterSequence: 0, timeoutMs: 1, limit: 1, readerId: '' }],
  ...['-question', 'questions', 'question from:nobody has:link'].map((query) => [
    'search_messages',
    { query, channelId: THREADS },
  ]),
];

/**
 * Lists and calls the tools of MCP, and returns their names.
 * @param {TeamWorkload} team
 */
async function observeMcp(facts, team) {
  const caller = [team.client.cluster.knownLeader, team.people.ben.metadata];
  const { tools } = (await request(...caller, 'tools/list')).json.result;
  for (const {
    name,
    inputSchema: { properties, required = [] },
    annotations,
  } of tools) {
    facts.addValue(`MCP tool ${name}`, { required: required.toSorted(), isReadOnly: annotations.readOnlyHint });
    for (const [argument, { type }] of Object.entries(properties)) {
      // Every optional argument accepts null, whatever its schema says: see integration/mcp/seeing.test.mjs.
      const types = [type].flat().filter((one) => one !== 'null');
      facts.addValue(`MCP tool ${name}: ${argument}`, types.join());
    }
  }
  for (const [name, args] of Object.entries(TOOL_CALLS)) {
    const result = await until(`a complete result of ${name}`, async () => {
      const content = await callTool(...caller, name, typeof args === 'function' ? args(team) : args);
      return !content.isPartial && content;
    });
    facts.addValue(`MCP call ${name}`, steady(result));
  }
  for (const [name, args] of LITERAL_CALLS)
    facts.addValue(`MCP call ${name} ${JSON.stringify(args)}`, steady(await callTool(...caller, name, args)));
  const { status, reason } = await callTool(...caller, 'read_messages', { channelId: 'missing' }).catch(
    (refusal) => refusal,
  );
  facts.addValue('MCP refusal', { status, reason });
  return tools.map(({ name }) => name);
}

// A subcommand that fails prints nothing.
const succeeding = (run) => async (line, options) => {
  const output = await run(line, options);
  assert.ok(output.length > 0, `raftogramctl ${line}`);
  return output;
};

/**
 * The subcommands that came with command formats 9 and 10.
 * @param {(line: string, options?: object) => Promise<any[]>} run
 * @param {TeamWorkload} team
 */
async function runFormat10Steps(run, team) {
  const { cluster } = team.client;
  const succeed = succeeding(run);
  for (const line of [
    'inbox -unread',
    'inbox read',
    `pin add ${THREADS} 1`,
    `pin list ${THREADS}`,
    `pin remove ${THREADS} 1`,
    `send ${THREADS} reply -thread 1`,
    `history ${THREADS} -thread 1`,
    'channels -joined -query threads',
    ...['leave', 'join', 'undefault', 'archive', 'unarchive', 'default'].map(
      (action) => `channel ${action} ${THREADS}`,
    ),
    `search questions -match-forms -channel ${THREADS}`,
    'hook list -creator dan',
    'user list -query søren',
    'user create fay fay@example.com -name Fay -roles member',
    'invite -unclaimed -prefix fay',
    'user link fay subject-4',
    'user disable dan',
    'file usage',
    'file own',
    'file move s3',
    'file purge ben -yes',
  ])
    await succeed(line);
  const { hookId } = await team.call('amy', 'CreateIncomingHook', { channelId: team.channels.late, name: 'paused' });
  await team.call('amy', 'AddChannelMembers', { channelId: team.channels.late, userIds: ['root'] });
  await team.call('amy', 'SetChannelOwner', { channelId: team.channels.late, userId: 'root' });
  await team.call('root', 'SetDisabled', { userId: 'amy', isDisabled: true });
  await succeed(`hook adopt ${hookId}`, { name: 'hook adopt' });
  await succeed('user erase gone -messages -yes');

  const slack = writeSlack(cluster.dir, {
    users: ['sam'],
    channels: { slack: { members: ['sam'], messages: [said('sam', 1, 'hello')] } },
  });
  const mattermost = writeFolder(cluster.dir, {
    'import.jsonl': Buffer.from(
      Object.entries({
        version: 1,
        team: { name: 'firm', display_name: 'Firm', type: 'O' },
        channel: { team: 'firm', name: 'mattermost', display_name: 'Mattermost', type: 'O' },
        user: {
          username: 'max',
          email: 'max@example.com',
          teams: [{ name: 'firm', channels: [{ name: 'mattermost' }] }],
        },
        post: { team: 'firm', channel: 'mattermost', user: 'max', message: 'hello', create_at: 1600000000000 },
      })
        .map(([type, record]) => `${JSON.stringify({ type, [type]: record })}\n`)
        .join(''),
    ),
  });
  for (const [source, folder] of Object.entries({ slack, mattermost })) {
    for (const flag of [' -dry-run', ''])
      await succeed(`import ${source} ${folder}${flag}`, { name: `import ${source}${flag}` });
    await succeed(`history ${source}`);
  }
}

/**
 * The subcommands that came with 0.2.0.
 * @param {(line: string, options?: object) => Promise<any[]>} run
 * @param {TeamWorkload} team
 */
async function runFormat11Steps(run, team) {
  const { cluster } = team.client;
  const succeed = succeeding(run);
  writeFileSync(join(cluster.dir, 'logo.png'), Buffer.from(PIXEL, 'base64'));
  for (const line of [
    'create managed',
    'channel add managed ben,cat',
    'channel remove managed cat',
    'channel members managed',
    'channel policy managed posting=restricted posters=ben',
    'channel policy managed',
    'channel policy managed none',
    'channel trash managed',
    'channel trashed',
    'channel restore managed',
    'channel private managed -members ben -yes',
    'invite -guest -channels team-public',
    'user guest ivy',
    'user list -filter guests',
    'user unguest ivy',
    'group set staff ben,cat -name Staff',
    'group list',
    'group delete staff',
    'events -limit 1',
    'organization name Firm',
    'organization logo logo.png',
    'organization show',
    'organization remove-logo',
    'notifications mail off',
    'notifications hours Europe/Berlin mon-fri=9-17:30',
    'notifications show',
    'notifications always',
    'app add shipper ship-it:WHAT:Ships -name Shipper -roles member',
    'app set shipper undo',
    'app list',
    'app token shipper -ttl 1h',
    'search attached -without draft -has-file',
    'file verify -quick',
  ])
    await succeed(line);
}

/**
 * The subcommands that came with 0.3.0.
 * @param {(line: string, options?: object) => Promise<any[]>} run
 */
async function runFormat12Steps(run) {
  const succeed = succeeding(run);
  const [scheduled] = await succeed('schedule team-public 3d later -id later');
  await succeed(`scheduled cancel ${scheduled.scheduledId}`, { name: 'scheduled cancel' });
  for (const line of [
    'remind 3d call -id call',
    'scheduled list',
    'emoji add logo logo.png',
    'emoji alias sign logo',
    'emoji list',
    'emoji delete sign',
    'app bind shipper public team-public',
    'events -actor root -target managed -limit 1',
  ])
    await succeed(line);
}

/**
 * The subcommands that came with 0.4.0.
 * @param {(line: string, options?: object) => Promise<any[]>} run
 */
async function runFormat13Steps(run) {
  const succeed = succeeding(run);
  for (const line of [
    'retention set direct=25y -dry-run',
    'retention set direct=25y -yes',
    'retention show',
    'retention cancel',
    'hold set inquiry -channels team-public,team-shared -name Inquiry',
    'hold remove inquiry -channels team-shared -yes',
    'hold list',
    'hold release inquiry -yes',
    'group set idle -name Idle',
    'group channels idle team-public',
    'group channels idle',
    'organization link BUG- https://example.com/bug/{id}',
    'organization call-url https://example.com/room/{id}',
    'organization links',
    'organization remove-link BUG-',
    'channels -kinds public -member-id ben',
    'history team-shared -since 2020-01-01 -before 2100-01-01',
    'search files -file-type txt',
  ])
    await succeed(line);
}

/**
 * The subcommands that came with 0.5.0.
 * @param {(line: string, options?: object) => Promise<any[]>} run
 * @param {TeamWorkload} team
 */
async function runFormat14Steps(run, team) {
  const succeed = succeeding(run);
  await succeed('user roles root admin,backend');
  const [{ channelId }] = await succeed('channel create -private Desk -metadata state=new -shares-reads');
  for (const line of ['channel metadata ID state=open', 'send ID hello -metadata order=1 -id three'])
    await succeed(line.replace('ID', channelId), { name: line });
  const url = `${team.receiver.origin}/ctl`;
  const [{ hookId }] = await succeed(`hook add -all-conversations desk ${url}`, {
    name: 'hook add -all-conversations',
  });
  await succeed(`hook remove ${hookId}`, { name: 'hook remove of all conversations' });
  for (const line of [
    'hook list -all-conversations',
    'conversations -metadata state=open',
    `end-user set ${CUSTOMER} -name Zoe -metadata plan=team`,
    `end-user get ${CUSTOMER}`,
    'end-user list',
    'call show team-calls',
    'hold show audit',
    'user title Founder',
    'notifications keywords outage',
    'remind 3d daily -id daily -every day -zone UTC',
    'search reply -in-thread -with-user ben',
  ])
    await succeed(line);
}

/**
 * The subcommands that need further servers or another configuration.
 * @param {(line: string, options?: object) => Promise<any[]>} run
 * @param {TeamWorkload} team
 */
async function runOperatorSteps(run, team) {
  const { cluster } = team.client;
  const succeed = succeeding(run);
  const relay = await Relay.start();
  try {
    Object.assign(team.settings, {
      mail: { url: relay.url, from: 'chat@example.com' },
      backups: { dir: join(cluster.dir, 'backups') },
    });
    await team.restart();
    for (const line of ['mail test root@example.com', 'mail status', 'invite -email new@example.com -mail'])
      await succeed(line);
  } finally {
    await relay.stop();
  }
  for (const line of ['now', 'own', 'series']) await succeed(`backup ${line}`);
  const config = `-config ${cluster.nodes[0].configPath}`;
  for (const line of ['list', 'verify', 'prune', 'fetch latest fetched.backup'])
    await succeed(`backup ${line} ${config}`, { name: `backup ${line} -config` });
  await succeed('import backup fetched.backup -channel team-shared -rename team-shared=returned');
  if (team.client.release.format >= 13) await succeed('export -format html exported -backup fetched.backup');

  const replica = Object.assign(await cluster.enlist(), { program: cluster.nodes[0].program });
  cluster.startNode(replica.index);
  await succeed(`member add -replica ${replica.id}=${replica.raft},${replica.grpc}`, { name: 'member add -replica' });
  await cluster.ready(replica);
  for (const action of ['demote', 'promote']) await run(`member ${action} ${replica.id}`);
}

/**
 * A setup ends root's other sessions, so these come last.
 * @param {(line: string, options?: object) => Promise<any[]>} run
 */
async function runTotpSteps(run, cluster) {
  const succeed = succeeding(run);
  const password = `-password-file ${join(cluster.dir, 'password')}`;
  const [{ secret }] = await succeed(`totp setup ${password}`, { name: 'totp setup' });
  const [{ recoveryCodes }] = await succeed(`totp confirm ${totp(secret)}`, { name: 'totp confirm' });
  for (const line of ['totp show', 'totp list', 'totp remove tess']) await succeed(line);
  await succeed(`totp remove ${password} -code ${recoveryCodes[0]}`, { name: 'totp remove' });
}

/**
 * Runs those steps of the raftogramctl of `tools` whose requests can be replayed. Returns the function for further ones,
 * which is logged in as root.
 * @param {TeamWorkload} team
 */
export async function observeTeamCtl(facts, tools, team) {
  const { cluster } = team.client;
  const env = { HOME: cluster.dir, RAFTOGRAM_ADDR: cluster.nodes[0].grpc };
  const run = (line, options) => runCtl(facts, tools, cluster, line, { env, varies: true, ...options });
  const exact = { varies: false };
  writeFileSync(join(cluster.dir, 'notes.txt'), 'some notes');

  await run(`login root -password-file ${saveSecret(cluster.dir, 'password', PASSWORD)}`, { name: 'login' });
  await run('whoami', exact);
  await run('invite -roles member -uses 2 -ttl 1h');
  for (const line of [
    'bot helper',
    'roles helper member',
    'disable helper',
    'enable helper',
    'name Root',
    'show helper',
    'list -prefix a',
    'show absent',
  ]) {
    await run(`user ${line}`, exact);
  }
  await run('user reset cat');
  await run('token create script helper -ttl 1h');
  await run('token list helper');

  const [{ channelId }] = await run('channel create -private Staff -members amy -topic Plans -history since-join');
  for (const line of [
    'add ID ben',
    'remove ID amy',
    'topic ID News',
    'members ID',
    'owner ID ben',
    'leave ID',
    'info ID',
  ]) {
    await run(`channel ${line.replace('ID', channelId)}`, { name: `channel ${line}` });
  }
  await run('dm amy hello -id one');
  await run('send team-public attached -file notes.txt -id two');
  const [
    {
      files: [{ fileId }],
    },
  ] = await run('history team-public -last 1');
  await run(`file info ${fileId}`, { name: 'file info' });
  await run(`file get ${fileId} -`, { name: 'file get', text: true, ...exact });
  await run('search hello -channel team-public');

  const [{ hookId, path }] = await run('hook add team-public alerts');
  await run(`hook test ${path} hello`, { name: 'hook test' });
  await run(`hook add team-public out ${team.receiver.origin}/ctl -format slack`, { name: 'hook add with a URL' });
  await run('hook list team-public');
  await run(`hook remove ${hookId}`, { name: 'hook remove' });
  if (team.client.release.format >= 11) await runFormat11Steps(run, team);
  if (team.client.release.format >= 12) await runFormat12Steps(run);
  if (team.client.release.format >= 13) await runFormat13Steps(run);
  if (team.client.release.format >= 14) await runFormat14Steps(run, team);
  if (team.client.release.format >= 10) await runFormat10Steps(run, team);
  return run;
}

/** The release's gRPC client and the raftogramctl of `tools`, against the daemon of `build`. */
export async function observeTeam(t, facts, release, tools, build) {
  const client = new ReleaseClient(release, await createCluster(t, build, { size: 1 }));
  const team = await configureLogins(t, client);
  await start(client.cluster);
  const written = await team.run();
  await team.awaitActivity();
  facts.addValue('team', steady({ ...written, ...(await team.readContents()), ...(await team.useCredentials()) }));
  const names = await observeMcp(facts, team);
  if (build === release) {
    const isCalled = (name) => [...facts.keys()].some((fact) => fact.startsWith(`MCP call ${name}.`));
    assert.deepEqual(
      names.filter((name) => !isCalled(name)),
      [],
      'tools without a call',
    );
  }
  await observeSlack(facts, team);
  observeMetrics(
    facts,
    (await exchange(client.cluster.knownLeader, '/metrics', { headers: client.cluster.metadata })).text,
  );
  const run = await observeTeamCtl(facts, tools, team);
  await runOperatorSteps(run, team);
  await runTotpSteps(run, client.cluster);
  await run('logout');
  await run('whoami', { name: 'whoami without a login' });
  await run('init new-cluster a=localhost -in-place', { text: true });
}
