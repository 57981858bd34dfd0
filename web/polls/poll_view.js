// Draws a poll: a bar for each option, and who has voted for it.
import { make, setText } from '../lib/dom.js';
import { nameElement } from '../people/names.js';
import { NUMBERS, optionOf } from './polls.js';
import { t, tn } from '../languages/translate.js';

/** @typedef {{text: string, people: {authorId: string, sequence: number}[]}} Reaction */

const NAMED_MAX = 6; // voters of an option, until all are asked for

/**
 * @param {import('./polls.js').Poll} poll
 * @param {(text: string) => HTMLElement} draw a line of a message
 */
export const pollElement = ({ question, options }, draw) =>
  make(
    'div',
    { class: 'poll' },
    draw(question),
    ...options.map((option, i) => {
      const text = draw(`${NUMBERS[i]} ${option}`);
      const vote = make('button', { type: 'button', class: 'poll-vote' }, make('span'));
      vote.dataset.label = text.textContent ?? '';
      return make(
        'div',
        { class: 'poll-option' },
        make('div', { class: 'poll-bar' }, text, vote),
        make('p', { class: 'poll-voters' }),
      );
    }),
  );

/** @type {(list: HTMLElement, voters: string[]) => void} */
function showVoters(list, voters) {
  const named = list.dataset.isWhole ? voters : voters.slice(0, NAMED_MAX);
  const count = voters.length - named.length;
  const more = make(
    'button',
    { type: 'button', class: 'text-button' },
    tn('and {count} more|reactions', 'and {count} more|reactions', count),
  );
  more.addEventListener('click', () => {
    list.dataset.isWhole = 'true';
    showVoters(list, voters);
    list.parentElement?.querySelector('button')?.focus();
  });
  list.replaceChildren(...named.map((voter) => nameElement(voter)), ...(count > 0 ? [more] : []));
}

/**
 * Returns the reactions that are no votes. A bar is the option's share of all voters, who may choose several.
 * @template {Reaction} Given
 * @param {HTMLElement} element
 * @param {{reactions: Given[], versions: {sequence: string, text?: string}[]}} view
 * @param {{me: string, mayReact: boolean}} user
 */
export function showVotes(element, { reactions, versions }, { me, mayReact }) {
  const rows = [...element.querySelectorAll('.poll-option')];
  const votes = rows.map((_, i) => reactions.filter(({ text }) => optionOf(text) === i));
  const voters = votes.map((same) => [
    ...new Set(same.flatMap(({ people }) => people.map(({ authorId }) => authorId))),
  ]);
  const total = new Set(voters.flat()).size;
  rows.forEach((row, i) => {
    const button = /** @type {HTMLButtonElement} */ (row.querySelector('.poll-vote'));
    const list = /** @type {HTMLElement} */ (row.lastChild);
    const own = votes[i].find(({ people }) => people.some(({ authorId }) => authorId === me));
    const { length } = voters[i];
    button.dataset.reaction = own?.text ?? NUMBERS[i];
    button.disabled = !mayReact;
    button.setAttribute('aria-pressed', String(Boolean(own)));
    button.setAttribute('aria-label', `${button.dataset.label}: ${tn('{count} vote', '{count} votes', length)}`);
    button.parentElement?.style.setProperty('--share', `${total && (100 * length) / total}%`);
    setText(button.firstChild, String(length));
    if (list.dataset.voters !== voters[i].join('\n')) showVoters(list, voters[i]);
    list.dataset.voters = voters[i].join('\n');
  });
  // An edit can turn every Yes into a No. Adding an option changes no vote. A vote that is on its way has no sequence.
  const editedAt = versions.findLast(
    ({ text = '' }, i) => i > 0 && !`${text}\n`.startsWith(`${versions[i - 1].text}\n`),
  )?.sequence;
  const isOutdated = votes
    .flat()
    .some(({ people }) => people.some(({ sequence }) => sequence > 0 && sequence < Number(editedAt)));
  const note = element.querySelector('.poll-note');
  if (!isOutdated) note?.remove();
  else if (!note)
    element.append(
      make(
        'button',
        { type: 'button', class: 'text-button poll-note', 'data-action': 'versions' },
        t('Changed after people had voted'),
      ),
    );
  return reactions.filter((reaction) => !votes.some((same) => same.includes(reaction)));
}
