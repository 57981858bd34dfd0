// A barrier for tests which show that no leader is elected.
import { until } from './cluster.mjs';
import { counter } from './prometheus.mjs';

/**
 * Waits until the node has begun `count` more elections, pre-votes included. It times out if any node wins one.
 * @param {{id: string, http: string}} node
 * @param {number} count
 */
export async function electionsFail(node, count) {
  const begun = await until(`the metrics of ${node.id}`, () => counter(node, 'raftogram_elections_total'));
  await until(`${count} elections of ${node.id} to fail`, async () => (await begun()) > count, { every: 100 });
}
