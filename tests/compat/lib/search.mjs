// The part of the workload that shows whether a release's search index still finds the same.
import { until } from '../../integration/lib/cluster.mjs';

const channelId = 'team-search';
const TEXTS = ['green teas', 'Café, 2 CUPS of tea', 'a team for C++', '東京の会議', 'OR NOT "quoted" teapot'];
const QUERIES = ['tea', 'tea*', 'cups', '"green teas"', 'c++', '会議', '東', 'OR', 'cafe tea'];

/** @param {import('./client.mjs').ReleaseClient} admin */
export async function writeSearch(admin) {
  await admin.call('CreateChannel', { channelId });
  for (const text of TEXTS) await admin.call('SendMessage', { channelId, authorId: 'ann', payload: Buffer.from(text) });
}

/**
 * Returns the number of hits of each query.
 * @param {import('./client.mjs').ReleaseClient} admin
 */
export async function readSearch(admin) {
  const counts = [];
  for (const query of QUERIES) {
    for (const options of [{}, { matchForms: true, authorId: 'ann' }]) {
      const { hits } = await until('the search index', async () => {
        const response = await admin.call('SearchMessages', { query, channelId, ...options });
        return !response.isPartial && response;
      });
      counts.push(hits.length);
    }
  }
  return counts;
}
