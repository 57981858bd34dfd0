// raftogramctl mail test tries the settings of the node that it is given.
// Long: the quick tests have no time left for it.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Team } from '../lib/accounts.mjs';
import { ctl } from '../lib/ctl.mjs';
import { Relay, needsRelay } from '../lib/relay.mjs';
import { HTTP_SECTION, operatorFlags } from './mailing.mjs';

test('a follower in -addr sends the test mail, not the leader', needsRelay(), async (t) => {
  const relay = await Relay.start();
  t.after(() => relay.stop());
  const mail = `mail: {url: "${relay.url}", from: chat@example.com}\n`;
  const team = await Team.create({ size: 3, extra: HTTP_SECTION + mail });
  t.after(() => team.destroy());
  await team.start();
  const [follower] = team.cluster.followersOf(await team.cluster.leader());
  const { stdout } = await ctl([...operatorFlags(team, follower), 'mail', 'test', 'ann@example.com']);
  assert.ok(stdout.includes(`from the node ${follower.grpc} `), stdout);
  await relay.next('ann@example.com');
});
