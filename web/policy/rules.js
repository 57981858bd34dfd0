// The words for a channel's policy.
import { permits } from './permissions.js';
import { sentences, t } from '../languages/translate.js';

/** @typedef {'posting' | 'replying' | 'mentioningEveryone' | 'curating'} Rule */
/** @typedef {Pick<import('../raftogram.js').Channel, 'policy' | 'permissions' | 'isArchived'>} Ruled */

/** @type {Record<string, string[]>} By rules: without exempt people, and with them. Other combinations take a sentence for each rule. */
const SENTENCES = {
  posting: [t('Only this channel’s managers can post.'), t('Only this channel’s managers and chosen people can post.')],
  replying: [
    t('Only this channel’s managers can reply in threads.'),
    t('Only this channel’s managers and chosen people can reply in threads.'),
  ],
  mentioningEveryone: [
    t('Only this channel’s managers can notify everybody.'),
    t('Only this channel’s managers and chosen people can notify everybody.'),
  ],
  curating: [
    t('Only this channel’s managers can change the topic and pins.'),
    t('Only this channel’s managers and chosen people can change the topic and pins.'),
  ],
  'posting,replying': [
    t('Only this channel’s managers can post and reply in threads.'),
    t('Only this channel’s managers and chosen people can post and reply in threads.'),
  ],
  'posting,mentioningEveryone,curating': [
    t('Only this channel’s managers can post, notify everybody, and change the topic and pins.'),
    t('Only this channel’s managers and chosen people can post, notify everybody, and change the topic and pins.'),
  ],
};

const PERMISSIONS = /** @type {const} */ ({
  posting: 'post',
  replying: 'reply',
  mentioningEveryone: 'mention_everyone',
  curating: 'curate',
});

export const RULES = /** @type {Rule[]} */ (Object.keys(PERMISSIONS));

/** @param {Ruled | undefined} channel */
export const restrictedRules = (channel) => RULES.filter((rule) => channel?.policy?.[rule] === 'RESTRICTED');

/**
 * Says who may do these things; empty if there are none.
 * @param {Ruled} channel
 * @param {Rule[]} [rules]
 */
export function policyText(channel, rules = restrictedRules(channel)) {
  const keys = rules.join() in SENTENCES ? [rules.join()] : rules;
  return sentences(...keys.map((key) => SENTENCES[key][channel.policy?.posterIds.length ? 1 : 0]));
}

/**
 * Why the policy forbids it to the user; empty if it does not.
 * @param {Ruled | undefined} channel
 * @param {Rule} rule
 */
export function refusalOf(channel, rule) {
  if (!channel?.permissions || channel.isArchived) return '';
  const isRefused = channel.policy?.[rule] === 'RESTRICTED' && !permits(channel, PERMISSIONS[rule]);
  return isRefused ? policyText(channel, [rule]) : '';
}
