// The reactions to a message, as a button for each different one.
import { withVisibleControls } from '../lib/bidi.js';
import { directory } from '../people/directory.js';
import { make, perFrame, setText } from '../lib/dom.js';
import { withCustomEmoji } from '../markup/emoji_element.js';
import { speakerText } from '../people/names.js';
import { afterChange } from '../store/effects.js';
import { commaList, tn } from '../languages/translate.js';

/** @typedef {import('./transcript.js').View['reactions']} Reactions */

const NAMED_MAX = 20; // people in a reaction's tooltip; reactors_dialog.js lists all
const BUTTONS_MAX = 2000; // of one message; further reactions are only counted

/** @type {WeakMap<Element, Reactions[number]>} */
const reactionOf = new WeakMap();

/** @param {Element} button */
function label(button) {
  const { text = '', people = [] } = reactionOf.get(button) ?? {};
  const names = commaList(people.slice(0, NAMED_MAX).map(speakerText));
  const count = people.length - NAMED_MAX;
  const listed =
    count > 0 ? tn('{names} and {count} more', '{names} and {count} more', count, { names, count }) : names;
  button.setAttribute('aria-label', `${withVisibleControls(text)} ${people.length}: ${listed}`);
  button.setAttribute('title', listed);
}

afterChange(
  () => directory.version,
  perFrame(() => document.querySelectorAll('button.reaction').forEach(label)),
);

/** @param {string} text */
const makeButton = (text) =>
  make(
    'button',
    { type: 'button', class: 'reaction', 'data-reaction': text },
    make('bdi', {}, ...withCustomEmoji(withVisibleControls(text))),
    ' ',
    make('span'),
  );

/**
 * Changes only the buttons that differ, so the others keep their place and the focus.
 * @param {HTMLElement} list
 * @param {Reactions} reactions
 * @param {{me: string, mayReact: boolean}} user
 */
export function showReactions(list, reactions, { me, mayReact }) {
  list.querySelector('.reactions-more')?.remove();
  const unused = new Map([...list.children].map((button) => [reactionOf.get(button)?.text, button]));
  for (const reaction of reactions.slice(0, BUTTONS_MAX)) {
    const { text, people } = reaction;
    const button = unused.get(text) ?? list.appendChild(makeButton(text));
    unused.delete(text);
    button.toggleAttribute('disabled', !mayReact);
    button.classList.toggle('is-pending', people.at(-1)?.sequence === 0);
    const before = reactionOf.get(button)?.people;
    if (before?.length === people.length && before.at(-1)?.sequence === people.at(-1)?.sequence) continue;
    reactionOf.set(button, reaction);
    button.setAttribute('aria-pressed', String(me !== '' && people.some(({ authorId }) => authorId === me)));
    setText(button.lastChild, String(people.length));
    label(button);
  }
  for (const button of unused.values()) button.remove();
  const more = reactions.length - BUTTONS_MAX;
  if (more > 0)
    list.append(
      make('span', { class: 'reactions-more' }, tn('and {count} more|reactions', 'and {count} more|reactions', more)),
    );
}
