// The words for a channel's policy.
import { permits } from './permissions.js';
import { language, t } from '../languages/translate.js';

/** @typedef {'posting' | 'replying' | 'mentioningEveryone' | 'curating'} Rule */
/** @typedef {Pick<import('../raftogram.js').Channel, 'policy' | 'permissions' | 'isArchived'>} Ruled */

/** @type {Record<Rule, string>} what each rule is about, after "can" */
const ACTIONS = {
  posting: t('post|after “Only managers can”'),
  replying: t('reply in threads|after “Only managers can”'),
  mentioningEveryone: t('notify everybody|after “Only managers can”'),
  curating: t('change the topic and pins|after “Only managers can”'),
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
  if (rules.length === 0) return '';
  const actions = new Intl.ListFormat(language).format(rules.map((rule) => ACTIONS[rule]));
  return channel.policy?.posterIds.length ? t('Only this channel’s managers and chosen people can {actions}.', { actions }) : t('Only this channel’s managers can {actions}.', { actions });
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
