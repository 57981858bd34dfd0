// Finds the disabled people who still have something to hand over. That takes two calls for each, so it goes in steps.
import { allAccounts } from '../people/all_accounts.js';
import { findChannel } from '../people/channel_pages.js';
import { directory } from '../people/directory.js';
import { make } from '../lib/dom.js';
import { CALL_OPTIONS, describe, moreButton } from '../lib/forms.js';
import { nameElement } from '../people/names.js';
import { t, tn } from '../languages/translate.js';

/** @typedef {import('../raftogram.js').Client} Client */
/** @typedef {import('../raftogram.js').User} User */

const PEOPLE_PER_STEP = 25;

/** @type {(client: Client, userId: string) => Promise<boolean>} */
async function hasLeftovers(client, userId) {
  const [{ hooks }, { channels, hiddenChannelCount, botTokens, hasMore }] = await Promise.all([
    client.call('ListHooks', { creatorId: userId, limit: 1 }, CALL_OPTIONS),
    client.call('ListHandovers', { userId }, CALL_OPTIONS),
  ]);
  const hasChannels = hiddenChannelCount > 0 || channels.some(({ successorId }) => successorId);
  if (hooks.length > 0 || hasChannels || hasMore || botTokens.some(({ isPaused }) => isPaused)) return true;
  // Guests cannot own a channel, but they still use it.
  for (const { channelId, memberCount } of channels)
    if (memberCount > 1 && (await findChannel(client, channelId))?.hasGuests) return true;
  return false;
}

/** @param {User} user */
const linkTo = ({ userId }) =>
  make('li', {}, make('a', { class: 'text-button', href: `#/admin/people/${userId}/leaving` }, nameElement(userId)));

/**
 * @param {Client} client
 * @param {(finding: import('./overview_checks.js').Finding) => void} report after each step
 * @param {() => boolean} isWanted
 */
export async function checkLeavers(client, report, isWanted) {
  const unchecked = (await allAccounts(client, 'DISABLED'))
    .filter(({ isErased }) => !isErased)
    .sort((a, b) => Number(b.lastActiveUnixMs ?? 0) - Number(a.lastActiveUnixMs ?? 0));
  /** @type {User[]} */
  const found = [];
  const step = async () => {
    more.remove();
    let problem = '';
    try {
      for (let count = 0; count < PEOPLE_PER_STEP && unchecked.length > 0 && isWanted(); count += 1) {
        if (await hasLeftovers(client, unchecked[0].userId)) found.push(unchecked[0]);
        unchecked.shift();
      }
    } catch (error) {
      problem = describe(error);
    }
    directory.learn(found);
    const isComplete = unchecked.length === 0;
    const texts = [
      found.length > 0 && t('These people have left channels, webhooks or tokens to hand over.'),
      found.length === 0 && isComplete && t('Nobody who has left has anything to hand over.'),
      !isComplete &&
        tn(
          '{count} disabled account was not checked.',
          '{count} disabled accounts were not checked.',
          unchecked.length,
        ),
      problem,
    ];
    report({
      state: found.length > 0 ? 'urgent' : isComplete ? 'good' : 'unknown',
      texts: texts.flatMap((text) => text || []),
      extras: [make('ul', { class: 'check-people' }, ...found.map(linkTo)), ...(isComplete ? [] : [more])],
    });
  };
  const more = moreButton(t('Check more'), async () => {
    const row = more.closest('li');
    await step();
    (more.isConnected ? more : row?.querySelector('a'))?.focus();
  });
  await step();
}
