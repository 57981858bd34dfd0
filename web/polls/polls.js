// A poll is an ordinary message: 📊 and a question, then a line for each option, which begins with its number's emoji.
// Those emoji, as reactions, are the votes.

export const NUMBERS = [...[...'123456789'].map((digit) => `${digit}\ufe0f\u20e3`), '🔟'];

/** @param {string} text Returns the position of the option that it begins with, or -1. The selector is optional. */
export const optionAt = (text) =>
  NUMBERS.findIndex((number) => text.replace('\ufe0f', '').startsWith(number.replace('\ufe0f', '')));

/** @param {string} reaction Returns the position of the option that it is a vote for, or -1. */
export const optionOf = (reaction) => (/^(\d\ufe0f?\u20e3|🔟)$/u.test(reaction) ? optionAt(reaction) : -1);

/** @typedef {{question: string, options: string[]}} Poll */

/** @param {Poll} poll */
export const pollText = ({ question, options }) =>
  [`📊 ${question}`, ...options.map((option, i) => `${NUMBERS[i]} ${option}`)].join('\n');

/**
 * Its lines are drawn one by one, so a text with a block of code is none.
 * @param {string} text
 * @returns {Poll | null}
 */
export function pollIn(text) {
  if (!text.startsWith('📊 ') || text.includes('```')) return null;
  const [question, ...lines] = text.trimEnd().split(/\r?\n/);
  const isPoll = lines.length >= 2 && lines.every((line, i) => optionAt(line) === i && /^\S{2,3} +\S/.test(line));
  return isPoll ? { question, options: lines.map((line) => line.replace(/^\S+ +/, '')) } : null;
}

/**
 * Counts the votes. `others` are the reactions that are none.
 *
 * `isOutdated`: an edit has followed a vote, and could have turned every Yes into a No. Adding an option changes no vote,
 * but only the earlier text can show that. A vote that is on its way has no sequence.
 * @param {number} optionCount
 * @param {Pick<import('../messages/transcript.js').View, 'reactions' | 'versions' | 'rewrittenAt'>} view
 */
export function tallyOf(optionCount, { reactions, versions, rewrittenAt = 0 }) {
  const votes = Array.from({ length: optionCount }, (_, i) => reactions.filter(({ text }) => optionOf(text) === i));
  const people = votes.map((same) => same.flatMap((reaction) => reaction.people));
  const change = versions.findLast(({ text = '' }, i) => i > 0 && !`${text}\n`.startsWith(`${versions[i - 1].text}\n`));
  const changedAt = Number(change?.sequence ?? rewrittenAt);
  return {
    votes,
    voters: people.map((same) => [...new Set(same.map(({ authorId }) => authorId))]),
    others: reactions.filter((reaction) => !votes.flat().includes(reaction)),
    isOutdated: people.flat().some(({ sequence }) => sequence > 0 && sequence < changedAt),
  };
}
