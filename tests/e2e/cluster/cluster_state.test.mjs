// What the page says of the cluster while its client tries one node after the other.
import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import { test } from 'node:test';
import { ClusterState } from '../../../web/cluster/cluster_state.js';
import { until } from '../../integration/lib/cluster.mjs';

test('"no quorum" lasts until each node has failed once, and no longer', async () => {
  const client = Object.assign(new EventEmitter(), { nodes: ['a', 'b', 'c'], leader: { hasQuorum: false } });
  const clusterState = new ClusterState({ client });
  const enter = (...states) => states.map((state) => {
    client.state = state;
    client.emit('state', { state });
    return clusterState.shown;
  }).at(-1);
  enter('open');
  await until('the outage', () => clusterState.shown === 'quorum');
  const twoNodesFail = ['waiting', 'connecting', 'waiting', 'connecting', 'waiting', 'connecting'];
  assert.equal(enter(...twoNodesFail), 'quorum');
  assert.equal(enter('open', ...twoNodesFail), 'quorum');
  assert.equal(enter('waiting'), 'lost');
  assert.equal(enter('connecting', 'open'), 'quorum');
});

test('waiting for a login is no outage, nor is a rejected token', () => {
  const client = Object.assign(new EventEmitter(), { nodes: ['a'], state: 'login', leader: null });
  const clusterState = new ClusterState({ client });
  client.emit('state', { state: 'login', reason: 'TOKEN_INVALID' });
  assert.equal(clusterState.isOutage, false);
  assert.match(clusterState.description.detail, /rejected/);
});

test('a slow first connection is no outage, nor is one that tries a token, but a failed one is', (t) => {
  const timers = [];
  t.mock.method(globalThis, 'setTimeout', (action) => timers.push(action));
  const client = Object.assign(new EventEmitter(), { nodes: ['a'], leader: null });
  const clusterState = new ClusterState({ client });
  const shownAfter = (state) => {
    client.state = state;
    client.emit('state', { state });
    for (const action of timers.splice(0)) action();
    return clusterState.shown;
  };
  assert.deepEqual(['connecting', 'login', 'connecting'].map(shownAfter), ['starting', 'login', 'login']);
  assert.equal(clusterState.description.sign, 'Connecting…');
  assert.equal(shownAfter('waiting'), 'lost');
});
