// Finds the person of from: and with:, and the channel of in:.
import { promptly } from '../lib/connection.js';
import { candidatesFor } from '../people/candidates.js';
import { QueryError, simplified } from './search_query.js';
import { commaList, t } from '../languages/translate.js';

/** @typedef {import('./search_controls.js').Parts} Parts */

// The filter, and up to ten words that may be a name.
const UNQUOTED_NAME =
  /(?=from|with)(?<=^(?:[^"]*"[^"]*")*(?:[^"]* )?)(from[:：] *|with[:：])([^ ":：]+(?: +[^ ":：]+){1,9})(?= |$)/giu;
const CANDIDATES_MAX = 100;

/** @type {(a: string, b: string) => boolean} */
const isSame = (a, b) => a.localeCompare(b, undefined, { sensitivity: 'base' }) === 0;

/** @type {(client: Parts['client'], authorId: string) => Promise<boolean>} True if in doubt: the search then says why. */
async function mayHaveWritten(client, authorId) {
  const found = await promptly(() => client.call('SearchMessages', { authorId, limit: 1 })).catch(() => undefined);
  return !found || found.hits.length > 0 || found.isPartial || Boolean(found.nextPageToken);
}

/** @param {string} typed Puts the quotes around `from:Ann Archer`, for the most words that are somebody's name. */
export async function withWholeName(typed) {
  let query = simplified(typed);
  for (const found of [...query.matchAll(UNQUOTED_NAME)].slice(0, 2).reverse()) query = await quoteName(query, found);
  return query;
}

/** @type {(query: string, found: RegExpExecArray) => Promise<string>} */
async function quoteName(query, found) {
  const [whole, filter, following] = found;
  const words = following.replace(/^[@＠]/, '').split(/ +/);
  const users = await candidatesFor(words.slice(0, 2).join(' '), CANDIDATES_MAX);
  const count = words.findLastIndex((_, last) =>
    users.some(({ displayName }) => isSame(displayName, words.slice(0, last + 1).join(' '))),
  );
  if (count < 1) return query;
  const quoted = [`${filter}"${words.slice(0, count + 1).join(' ')}"`, ...words.slice(count + 1)].join(' ');
  return query.slice(0, found.index) + quoted + query.slice(found.index + whole.length);
}

/**
 * Takes an id, "me", or the beginning of a word of one account's name.
 * @param {string} typed
 * @param {Parts} parts
 * @returns {Promise<string>}
 */
export async function authorIdOf(typed, { client, person }) {
  const name = typed.replace(/^@/, '');
  if (typed === 'me' && person.name) return person.name;
  const users = await candidatesFor(name, 10);
  const exact = users.filter(({ displayName }) => isSame(displayName, name));
  const candidates = exact.length > 0 ? exact : users;
  if (users.length === 0) {
    // Without accounts, or without the permission to list them, an author has only an id.
    if (name && (await mayHaveWritten(client, name))) return name;
    throw new QueryError(t('Nobody named “{name}” was found.', { name }));
  }
  if (candidates.length === 1) return candidates[0].userId;
  throw new QueryError(
    t('Several people match “{name}”. Use one of {ids}.', {
      name,
      ids: commaList(candidates.map(({ userId }) => `@${userId}`)),
    }),
  );
}

/**
 * Takes the id or the name of a channel, or @person for the direct messages with them.
 * @param {string} typed
 * @param {Parts} parts
 * @returns {Promise<string>}
 */
export async function channelIdOf(typed, parts) {
  const { channels, person } = parts;
  /** @type {{channelId: string, isDirect: boolean, memberIds: string[]}[]} */
  const all = channels.sorted;
  if (typed.startsWith('@')) {
    const pair = new Set([await authorIdOf(typed, parts), person.name]);
    const direct = all.find(
      ({ isDirect, memberIds }) => isDirect && memberIds.length === pair.size && memberIds.every((id) => pair.has(id)),
    );
    if (!direct) throw new QueryError(t('You have no direct messages with “{name}”.', { name: typed }));
    return direct.channelId;
  }
  const name = typed.replace(/^#/, '');
  if (channels.get(name)) return name;
  /** @param {{channelId: string, name?: string}} channel */
  const isMeant = ({ channelId, name: own }) => isSame(own || channelId, name) || isSame(channelId, name);
  let named = all.filter(isMeant);
  if (named.length === 0 && channels.hasOthers) {
    named = (await channels.find(name.split(/[\s._-]/)[0], 1000).catch(() => ({ channels: [] }))).channels.filter(
      isMeant,
    );
  }
  if (named.length > 1)
    throw new QueryError(
      t('Several channels are named “{name}”. Open the one that you mean, and choose it under “Filters”.', { name }),
    );
  if (named.length === 0 && channels.isPartial) await promptly(() => channels.learn([name]));
  if (named.length === 0 && !channels.get(name))
    throw new QueryError(t('You can read no channel named “{name}”.', { name }));
  return named[0]?.channelId ?? name;
}
