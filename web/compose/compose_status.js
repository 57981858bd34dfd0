// The lines above the message box: what its text edits or replies to, the unfinished edits, and a notice.
import { byId, make, setText } from '../lib/dom.js';
import { excerptNodes, setExcerpt } from '../markup/excerpt.js';
import { outgoing } from '../writing/marks.js';
import { excerptOf, quoteExcerpt } from '../messages/excerpts.js';
import { nameText } from '../people/names.js';
import { authorOf, threads } from '../lib/story.js';
import { QUEUED, queuedNote } from '../lib/connection.js';
import { t, tParts } from '../languages/translate.js';

/** @typedef {import('./drafts.js').Edit} Edit */
/** @typedef {[label: string, action: () => void]} Action */

/** @param {string} id */
const part = (id) => /** @type {HTMLElement} */ (byId(id));

/** @param {Action} action */
function buttonOf([label, action]) {
  const button = make('button', { type: 'button', class: 'text-button' }, label);
  button.addEventListener('click', action);
  return button;
}

/**
 * How a message reads now. A copy of its text would outlive an edit or a deletion.
 * @param {ReturnType<import('../messages/timeline.js').Timeline['quoteOf']>} quote
 */
function stateOf(quote) {
  return {
    excerpt: quoteExcerpt(quote),
    authorId: authorOf(quote.view?.message ?? {}),
    isGone: quote.isGone || quote.view?.isDeleted,
  };
}

export class ComposeStatus {
  #paused = make('div', { id: 'paused-edits' });
  #notice = make('div', { class: 'compose-notice', id: 'composer-notice', role: 'status' });
  /** @type {HTMLElement[]} */
  elements = [this.#notice, this.#paused, part('about')];
  #afterName = make('span'); // for languages whose sentence goes on
  #pausedKey = '';
  #isQuestion = false; // the notice lasts only while the draft stays as it is
  #timeline;
  #person;
  #actionsOf;

  /**
   * @param {object} options
   * @param {import('../messages/timeline.js').Timeline} options.timeline
   * @param {import('../people/person.js').Person} options.person
   * @param {(edit: Edit) => Action[]} options.actionsOf an unfinished edit
   */
  constructor({ timeline, person, actionsOf }) {
    this.#timeline = timeline;
    this.#person = person;
    this.#actionsOf = actionsOf;
  }

  /** @param {import('./drafts.js').Drafts | null} drafts */
  render(drafts) {
    const { edit, replyTo, pausedEdits = [] } = drafts ?? {};
    const name = part('about-who');
    let [what, who] = [/** @type {(string | Node)[]} */ ([]), ''];
    /** @type {import('../markup/excerpt.js').Run[]} */
    let text = [];
    if (edit) {
      const quote = this.#timeline.quoteOf(edit.sequence);
      const { authorId, isGone, excerpt } = stateOf(quote);
      const isChanged = quote.view && (quote.view.message.text ?? '') !== (edit.stored ?? edit.original);
      who = authorId && authorId !== this.#person.name ? nameText(authorId) : '';
      what = who ? tParts('Editing the message of {name}', { name }) : [t('Editing your message'), name];
      text = isGone ? [{ text: t('It has been deleted.') }] : isChanged ? excerpt : [];
    } else if (replyTo) {
      const { authorId, excerpt } = stateOf(this.#timeline.quoteOf(replyTo.sequence));
      what = threads.areApart() ? tParts('Quoting {name}', { name }) : tParts('Replying to {name}', { name });
      [who, text] = [nameText(replyTo.authorId || authorId), excerpt];
    }
    part('about').hidden = what.length === 0;
    const at = what.indexOf(name);
    setText(part('about-what'), what.slice(0, at).join(''));
    setText(name, who);
    setText(this.#afterName, what.slice(at + 1).join(''));
    if (what[at + 1]) name.after(this.#afterName);
    else this.#afterName.remove();
    setExcerpt(part('about-text'), text);
    const key = pausedEdits.map((paused) => `${paused.sequence} ${paused.text}`).join('\n');
    if (key === this.#pausedKey) return; // a button keeps the focus
    this.#pausedKey = key;
    this.#paused.replaceChildren(
      ...pausedEdits.map((paused) =>
        make(
          'div',
          { class: 'about is-paused' },
          make('span', {}, t('Unfinished edit')),
          make('bdi', { class: 'about-text' }, ...excerptNodes(excerptOf(outgoing(paused.text)))),
          ...this.#actionsOf(paused).map(buttonOf),
        ),
      ),
    );
  }

  /**
   * @param {string} text empty to remove the notice
   * @param {...Action} actions
   */
  notify(text, ...actions) {
    this.#isQuestion = false;
    this.#notice.replaceChildren(
      ...(text ? [text === QUEUED ? queuedNote() : make('span', {}, text), ...actions.map(buttonOf)] : []),
    );
  }

  /**
   * A notice whose actions are for the present draft.
   * @param {string} text
   * @param {...Action} actions
   */
  ask(text, ...actions) {
    this.notify(text, ...actions);
    this.#isQuestion = true;
  }

  withdrawQuestion() {
    if (this.#isQuestion) this.notify('');
  }
}
