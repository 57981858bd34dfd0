// The words for a channel's policy.
import { permits } from './permissions.js';

/** @typedef {'posting' | 'replying' | 'mentioningEveryone' | 'curating'} Rule */
/** @typedef {Pick<import('../raftogram.js').Channel, 'policy' | 'permissions' | 'isArchived'>} Ruled */

/** @type {Record<Rule, string>} what each rule is about, after "can" */
export const ACTIONS = {
  posting: 'post',
  replying: 'reply in threads',
  mentioningEveryone: 'notify everybody',
  curating: 'change the topic and pins',
};

const PERMISSIONS = /** @type {const} */ ({ posting: 'post', replying: 'reply', mentioningEveryone: 'mention_everyone', curating: 'curate' });

export const RULES = /** @type {Rule[]} */ (Object.keys(ACTIONS));

/** @param {Ruled | undefined} channel */
export const restrictedRules = (channel) => RULES.filter((rule) => channel?.policy?.[rule] === 'RESTRICTED');

/**
 * A sentence on who may do these things; empty if there are none.
 * @param {Ruled} channel
 * @param {Rule[]} [rules]
 */
export function policyText(channel, rules = restrictedRules(channel)) {
  const who = channel.policy?.posterIds.length ? 'this channel’s managers and chosen people' : 'this channel’s managers';
  return rules.length === 0 ? '' : `Only ${who} can ${new Intl.ListFormat('en').format(rules.map((rule) => ACTIONS[rule]))}.`;
}

/**
 * Why the policy forbids it to the user; empty if it does not.
 * @param {Ruled | undefined} channel
 * @param {Rule} rule
 */
export function refusalOf(channel, rule) {
  const isRefused = channel?.policy?.[rule] === 'RESTRICTED' && !channel.isArchived && !permits(channel, PERMISSIONS[rule]);
  return isRefused ? policyText(channel, [rule]) : '';
}
