// Notes the facts (facts.mjs) of a node with accounts, private channels, files and webhooks.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { PASSWORD, saveSecret } from '../../integration/lib/logins.mjs';
import { createCluster, start } from './builds.mjs';
import { ReleaseClient } from './client.mjs';
import { runCtl } from './observe.mjs';
import { TeamWorkload } from './team.mjs';

// Members that are random, or depend on the time or on a port: only their types are facts.
const VOLATILE = /^(token|tokenId|code|url|path|secret|hookId|fileId|grpcAddrs|timestamp|\w+UnixMs)$/;
const RANDOM_ID = /^(pv)?[0-9a-z]{32}$/;

function steady(value) {
  return JSON.parse(JSON.stringify(value, (key, member) => {
    if (VOLATILE.test(key)) return typeof member;
    return typeof member === 'string' ? member.replace(RANDOM_ID, '$1') : member;
  }));
}

/**
 * Runs the raftogramctl of `tools`. It is logged in as root, apart from the steps that say otherwise.
 * @param {TeamWorkload} team
 */
async function observeCtl(facts, tools, team) {
  const { cluster } = team.client;
  const env = { HOME: cluster.dir };
  const run = (line, options) => runCtl(facts, tools, cluster, line, { env, varies: true, ...options });
  const exact = { varies: false };
  writeFileSync(join(cluster.dir, 'notes.txt'), 'some notes');

  await run(`login root -password-file ${saveSecret(cluster.dir, 'password', PASSWORD)}`, { name: 'login' });
  await run('whoami', exact);
  await run('invite -roles member -uses 2 -ttl 1h');
  for (const line of ['bot helper', 'roles helper member', 'disable helper', 'enable helper', 'name Root', 'show helper', 'list -prefix a', 'show absent']) {
    await run(`user ${line}`, exact);
  }
  await run('user reset cat');
  await run('token create script helper -ttl 1h');
  await run('token list helper');

  const [{ channelId }] = await run('channel create -private Staff -members amy -topic Plans -history since-join');
  for (const line of ['add ID ben', 'remove ID amy', 'topic ID News', 'members ID', 'owner ID ben', 'leave ID', 'info ID']) {
    await run(`channel ${line.replace('ID', channelId)}`, { name: `channel ${line}` });
  }
  await run('dm amy hello -id one');
  await run('send team-public attached -file notes.txt -id two');
  const [{ files: [{ fileId }] }] = await run('history team-public -last 1');
  await run(`file info ${fileId}`, { name: 'file info' });
  await run(`file get ${fileId} -`, { name: 'file get', text: true, ...exact });
  await run('search hello -channel team-public');

  const [{ hookId, path }] = await run('hook add team-public alerts');
  await run(`hook test ${path} hello`, { name: 'hook test' });
  await run(`hook add team-public out ${team.receiver.origin}/ctl -format slack`, { name: 'hook add with a URL' });
  await run('hook list team-public');
  await run(`hook remove ${hookId}`, { name: 'hook remove' });
  await run('logout');
  await run('whoami', { name: 'whoami without a login' });
  await run('init new-cluster a=localhost -in-place', { text: true });
}

/** The release's gRPC client and the raftogramctl of `tools`, against the daemon of `build`. */
export async function observeTeam(t, facts, release, tools, build) {
  const client = new ReleaseClient(release, await createCluster(t, build, { size: 1 }));
  const team = await TeamWorkload.configure(t, client);
  await start(client.cluster);
  facts.addValue('team', steady({ ...await team.run(), ...await team.readContents(), ...await team.useCredentials() }));
  await observeCtl(facts, tools, team);
}
