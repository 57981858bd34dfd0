// IRC commands that a node gives up, since it has no leader.
// Long: it waits while a command is retried for 15 s.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cluster } from '../lib/cluster.mjs';
import { IrcClient } from '../lib/irc.mjs';

test('without a leader, a send is unconfirmed, and an abandoned JOIN leaves nothing behind', async (t) => {
  const cluster = await Cluster.start({ irc: true });
  t.after(() => cluster.destroy());
  const leader = await cluster.leader();
  await Promise.all(cluster.nodes.map((node) => cluster.ready(node)));
  const node = cluster.nodes.find((other) => other !== leader);
  const others = cluster.nodes.filter((other) => other !== node);
  // With this capability, JOIN subscribes at once.
  const clients = await Promise.all(
    ['writer', 'patient', 'gone'].map((nick) => IrcClient.open(node.irc, nick, { caps: ['draft/chathistory'] })),
  );
  t.after(() => clients.forEach((client) => client.close()));
  const [writer, patient, gone] = clients;
  await writer.join('#room');
  await Promise.all(others.map(({ process }) => process.pause()));

  gone.send('PING before', 'JOIN #missing');
  await gone.next('PONG');
  gone.socket.resetAndDestroy();
  writer.send('PRIVMSG #room :is anybody there?');
  patient.send('JOIN #missing');
  assert.equal((await writer.next('FAIL')).text, 'Not confirmed, but it may still appear: is anybody there?');
  assert.equal((await patient.next('437')).params[1], '#missing');

  // The subscriptions of both JOINs now end with NOT_FOUND. A sanitizer reports it if that reaches their state.
  for (const { process } of others) process.resume();
  await cluster.leader();
  await patient.join('#room');
  assert.deepEqual(
    patient.of(['JOIN', '403']).map(({ params }) => params.at(-1)),
    ['#room'],
  );
});
