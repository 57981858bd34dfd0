// Lists everybody who has reacted to a message, by reaction.
import { withVisibleControls } from '../lib/bidi.js';
import { openDialog } from '../lib/dialog.js';
import { closeOnBackdrop, make } from '../lib/dom.js';
import { moreButton } from '../lib/forms.js';
import { authorOf } from '../lib/story.js';
import { withCustomEmoji } from '../markup/emoji_element.js';
import { avatar, nameElement, senderNote } from '../people/names.js';
import { numberText, t } from '../languages/translate.js';

const STEP = 100; // people

/**
 * Resolves when the dialog has closed.
 * @param {import('./transcript.js').View['reactions']} reactions
 * @param {string} [first] the reaction that was asked about
 * @returns {Promise<unknown>}
 */
export function showReactors(reactions, first) {
  const waiting = [...reactions]
    .sort((a, b) => Number(b.text === first) - Number(a.text === first))
    .flatMap((reaction) => reaction.people.map((person, index) => ({ reaction, person, index })));
  const groups = make('div', { class: 'reactors', tabindex: '0', role: 'group', 'aria-label': t('Who reacted') });
  const extend = () => {
    for (const { reaction, person, index } of waiting.splice(0, STEP)) {
      if (index === 0) {
        const sign = make('bdi', {}, ...withCustomEmoji(withVisibleControls(reaction.text)));
        groups.append(make('h3', {}, sign, ' ', make('small', {}, numberText(reaction.people.length))), make('ul'));
      }
      const userId = authorOf(person);
      groups.lastElementChild.append(make('li', {}, avatar(userId), nameElement(userId), senderNote(person)));
    }
    more.hidden = waiting.length === 0;
    if (more.hidden) groups.focus();
  };
  const more = moreButton(t('Show more'), extend);
  extend();
  const dialog = openDialog('reactors-dialog', t('Who reacted'), groups, more);
  // The finger that has opened it may still be down, and lifting it would click on the backdrop.
  dialog.addEventListener('pointerdown', () => closeOnBackdrop(dialog), { once: true });
  return new Promise((done) => {
    dialog.addEventListener('close', done);
  });
}
