// What users cost who are present in one channel: the processor time of each node, by the kernel's count.
//
//   node tests/e2e/figures/presence.mjs [USERS [SECONDS [spread]]]
//
// All users are in one channel, each with a WebSocket of its own: nine of ten on node1, or spread evenly. Three
// phases: nobody moves; one leaves and comes back each second, and twenty are typing; the same with a message a
// second, which each of them receives.
import { readFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { Cluster } from '../../integration/lib/cluster.mjs';
import { WebSocket } from 'ws';

const users = Number(process.argv[2] ?? 2000);
const seconds = Number(process.argv[3] ?? 30);
const TICKS_A_SECOND = 100; // of /proc
const TYPING_MS = 3000; // between two signals of one who goes on typing
const TYPISTS = 20;

const cluster = await Cluster.start({
  extra: 'limits: {per_client: {connections: 0, calls: 0, subscriptions: 0}}\nraft: {election_timeout: 3s, heartbeat_interval: 300ms}',
});
const [node] = cluster.nodes;

function ticksOf({ process: { child } }) {
  const fields = readFileSync(`/proc/${child.pid}/stat`, 'utf8').split(') ')[1].split(' ');
  return Number(fields[11]) + Number(fields[12]);
}

let received = 0; // frames of all users

class User {
  constructor(i) {
    this.name = `user ${i}`;
    const crowded = i % 10 === 0 ? cluster.nodes[1 + (i / 10) % 2] : node;
    this.node = process.argv[4] === 'spread' ? cluster.nodes[i % 3] : crowded;
  }

  async join() {
    this.socket = new WebSocket(`ws://${this.node.http}/ws`, ['raftogram.v1.json']);
    this.socket.on('error', () => {});
    await new Promise((done, fail) => {
      this.socket.on('message', (data) => {
        received += 1;
        if (data.includes('"result"')) done();
      });
      this.socket.on('close', () => fail(new Error(`${this.name} was refused`)));
      this.socket.on('open', () => this.call('Subscribe', { channelId: 'hall', presence: true, userId: this.name, liveOnly: true }));
    });
  }

  call(method, params) { this.socket.send(JSON.stringify({ jsonrpc: '2.0', id: 1, method, params })); }

  leave() { this.socket.terminate(); }
}

async function measure(what, act) {
  await delay(3000);
  const before = cluster.nodes.map(ticksOf);
  const begin = performance.now();
  const receivedBefore = received;
  const end = begin + seconds * 1000;
  await act(end);
  if (performance.now() < end) await delay(end - performance.now());
  const elapsed = (performance.now() - begin) / 1000;
  const shares = cluster.nodes.map((other, i) => `${other.id} ${((ticksOf(other) - before[i]) / TICKS_A_SECOND / elapsed * 100).toFixed(1)} %`);
  console.log(`${what}: ${shares.join(', ')} of a core; ${Math.round((received - receivedBefore) / elapsed)} frames a second`);
}

try {
  await cluster.client(await cluster.leader()).createChannel({ channelId: 'hall' });
  await measure('without users', () => {});
  const present = [];
  for (let i = 0; i < users; i += 50) {
    const group = Array.from({ length: Math.min(50, users - i) }, (_, k) => new User(i + k));
    await Promise.all(group.map((user) => user.join()));
    present.push(...group);
  }
  console.log(`${users} users are in the channel`);
  await measure('nobody moves', () => {});
  const busy = (messagesASecond) => async (end) => {
    const moves = Math.max(1, users / 100 / 60);
    for (let i = 0; performance.now() < end; i += 1) {
      for (let k = i % 3; k < TYPISTS; k += 3) present[k].call('SendSignal', { channelId: 'hall', userId: present[k].name, kind: 'typing' });
      for (let k = 0; k < messagesASecond; k += 1) present[0].call('SendMessage', { channelId: 'hall', authorId: 'user 0', text: 'hello' });
      if (i % Math.ceil(1 / moves) === 0) {
        const user = present[(i * 7) % users];
        user.leave();
        await user.join();
      }
      await delay(Math.max(0, TYPING_MS / 3 - 20));
    }
  };
  await measure('some come and go, twenty are typing', busy(0));
  await measure('and a message a second', busy(1));
  present.forEach((user) => user.leave());
} finally {
  await cluster.destroy();
}
process.exit(0);
