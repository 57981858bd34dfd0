// Draws a poll: a bar for each option, and who has voted for it.
import { make, setText } from '../lib/dom.js';
import { nameElement } from '../people/names.js';
import { NUMBERS, tallyOf } from './polls.js';
import { t, tn } from '../languages/translate.js';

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
    make('p', { class: 'poll-hint' }, t('Several choices are allowed.')),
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
 * @param {HTMLElement} element
 * @param {import('../messages/transcript.js').View} view
 * @param {{me: string, mayReact: boolean}} user
 */
export function showVotes(element, view, { me, mayReact }) {
  const rows = [...element.querySelectorAll('.poll-option')];
  const { votes, voters, others, isOutdated } = tallyOf(rows.length, view);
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
  const note = element.querySelector('.poll-note');
  const tag = view.versions.length > 0 ? 'button' : 'div';
  if (isOutdated && note?.localName === tag) return others;
  note?.remove();
  const asButton = { type: 'button', class: 'text-button poll-note', 'data-action': 'versions' };
  if (isOutdated)
    element.append(
      make(tag, tag === 'button' ? asButton : { class: 'poll-note' }, t('Changed after people had voted')),
    );
  return others;
}
