// Lists as async iterators.
import { cancelledError } from '../../../web/client/errors.js';
import { ClusterChangedError } from './errors.js';

const PAGE_ITEMS = 1000;

/**
 * Yields the items of each page, and reads the next page when the caller asks for more.
 * @param {import('./index.js').Client} client
 * @param {string} method
 * @param {(page: any) => any[] | Promise<any[]>} itemsOf
 * @param {object} params
 * @param {((item: any) => object) | null} after returns the params that continue after an item; null: pages have tokens
 * @param {import('./index.js').CallOptions} options
 * @returns {AsyncGenerator<any, void>}
 */
export async function* paged(client, method, itemsOf, params, after, options) {
  let clusterId = '';
  for (let cursor = {}; ;) {
    const page = await client.call(method, { ...params, ...cursor, limit: PAGE_ITEMS }, options);
    clusterId ||= client.clusterId;
    const items = await itemsOf(page);
    if (clusterId !== client.clusterId) throw new ClusterChangedError();
    for (const item of items) {
      if (options.signal?.aborted) throw cancelledError();
      yield item;
    }
    const hasMore = after ? page.hasMore && items.length > 0 : page.nextPageToken;
    if (!hasMore) return;
    cursor = after ? after(items.at(-1)) : { pageToken: page.nextPageToken };
  }
}
