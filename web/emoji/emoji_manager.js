// The dialog that adds, lists and deletes custom emoji.
import { confirmed } from '../lib/confirm.js';
import { openDialog } from '../lib/dialog.js';
import { icon, make, setText } from '../lib/dom.js';
import { CALL_OPTIONS, button, describe, field, form, input } from '../lib/forms.js';
import { PagedList, ROWS_PER_STEP } from '../lib/paged_list.js';
import { withCustomEmoji } from '../markup/emoji_element.js';
import { nameElement } from '../people/names.js';
import { session, slices } from '../store/state.js';
import { imageOf, nameOf } from './emoji_file.js';
import { client, isName, learn, list, queryOf } from './known_emoji.js';
import { t, tn } from '../languages/translate.js';

/** @typedef {import('./known_emoji.js').Emoji} Emoji */

/** @type {Record<string, string>} */
const PROBLEMS = {
  EMOJI_EXISTS: t('Another emoji has this name. Choose another one.'),
  EMOJI_NAME_RETIRED: t('A deleted emoji had this name. Choose another one, or ask an admin.'),
  EMOJI_SHARE_FULL: t('You have reached your limit of emoji. Delete one of yours, or ask an admin.'),
  TOO_MANY_EMOJI: t('This server has reached its limit of emoji. Ask an admin.'),
};

/** @param {Emoji} emoji */
const mayDelete = ({ creatorId }) =>
  creatorId === session.identity?.subject ||
  session.identity?.grants.some((/** @type {{cluster?: string[]}} */ { cluster }) => cluster?.includes('users'));

/** @param {() => void} onAdded */
function addForm(onAdded) {
  const name = input('emoji-name', { required: '', autocomplete: 'off', autocapitalize: 'none', dir: 'ltr' });
  const chooser = make('input', { id: 'emoji-file', type: 'file', accept: 'image/*', hidden: '' });
  const sample = make('span', { class: 'emoji-sample' }, icon('emoji'));
  /** @type {ReturnType<typeof imageOf> | undefined} */
  let chosen;
  let proposed = '';
  chooser.addEventListener('change', async () => {
    const [file] = chooser.files;
    chooser.value = ''; // the same file can be chosen again
    if (!file) return;
    if (name.value === '' || name.value === proposed) name.value = nameOf(file.name);
    proposed = nameOf(file.name);
    const loading = imageOf(file);
    chosen = loading;
    const { still, error } = await loading.then(
      (image) => ({ ...image, error: '' }),
      (cause) => ({ still: '', error: describe(cause) }),
    );
    if (chosen !== loading) return;
    sample.replaceChildren(
      still ? make('img', { src: `data:image/png;base64,${still}`, alt: t('The chosen picture') }) : icon('emoji'),
    );
    Object.assign(element.querySelector('.form-error') ?? {}, { textContent: error, hidden: !error });
    element.querySelector('.form-result')?.replaceChildren();
  });
  const action = async () => {
    const wanted = queryOf(name.value);
    if (!chosen) throw new Error(t('Choose a picture first.'));
    if (!isName(wanted))
      throw new Error(t('A name has only letters, digits and the signs _ + -, and at most 62 bytes.'));
    const { emoji } = await client()
      .call('SetEmoji', { name: wanted, image: (await chosen).image }, CALL_OPTIONS)
      .catch((error) => {
        throw PROBLEMS[error.reason] ? new Error(PROBLEMS[error.reason]) : error;
      });
    learn(wanted, emoji ?? null);
    [chosen, name.value] = [undefined, ''];
    sample.replaceChildren(icon('emoji'));
    onAdded();
    return t('{emoji} was added.', { emoji: `:${wanted}:` });
  };
  const element = form(
    { id: 'emoji-form', submit: t('Add emoji'), action },
    make(
      'div',
      { class: 'picture-row' },
      sample,
      chooser,
      button(t('Choose a picture'), () => chooser.click()),
    ),
    field(t('Name'), name, t('Letters a to z, digits, and _ + -')),
  );
  return element;
}

/** @param {Emoji} emoji Resolves to whether it is gone. */
async function deleteEmoji({ name }) {
  const text = t(
    'Messages and reactions will show its name instead. Its aliases are deleted too, and only an admin can use these names again.',
  );
  if (!(await confirmed({ title: t('Delete {emoji}?', { emoji: `:${name}:` }), text, action: t('Delete') })))
    return false;
  await client()
    .call('DeleteEmoji', { name }, CALL_OPTIONS)
    .catch((error) => {
      if (error.reason !== 'EMOJI_NOT_FOUND') throw error;
    });
  for (const [other, emoji] of [...slices.emoji]) if (other === name || emoji?.aliasOf === name) learn(other, null);
  return true;
}

export function manageEmoji() {
  if (document.getElementById('emoji-manager')) return;
  const problem = make('p', { class: 'form-error', role: 'alert', hidden: '' });
  /** @param {Emoji} emoji */
  const deleteButton = (emoji) => {
    const element = button(
      '',
      async () => {
        problem.hidden = true;
        try {
          if (!(await deleteEmoji(emoji))) return;
          rows.element.focus({ preventScroll: true });
          for (const [name, value] of slices.emoji) if (value === null) rows.remove(name);
        } catch (error) {
          setText(problem, describe(error));
          problem.hidden = false;
          problem.scrollIntoView({ block: 'nearest' });
        }
      },
      'icon-button',
    );
    for (const key of ['aria-label', 'title'])
      element.setAttribute(key, t('Delete {emoji}', { emoji: `:${emoji.name}:` }));
    element.append(icon('delete'));
    return element;
  };
  /** @type {PagedList<Emoji>} */
  const rows = new PagedList({
    id: 'emoji-rows',
    countText: (count, isPartial) =>
      isPartial
        ? tn('The first {count} name', 'The first {count} names', count)
        : tn('{count} name', '{count} names', count),
    search: { label: t('Search custom emoji'), placeholder: t('Search custom emoji') },
    emptyText: (text) => (text ? t('No emoji matches.') : t('There are no custom emoji yet.')),
    async load(afterName, text) {
      const query = queryOf(text);
      if (query !== '' && !isName(query)) return { items: [], next: '' };
      const { emoji, hasMore } = await list({ afterName, query, limit: ROWS_PER_STEP });
      return { items: emoji, next: hasMore ? emoji[emoji.length - 1].name : '' };
    },
    rowOf: (emoji) =>
      make(
        'li',
        { 'data-key': emoji.name },
        make('span', { class: 'emoji-sample', 'aria-hidden': 'true' }, ...withCustomEmoji(`:${emoji.name}:`)),
        make(
          'span',
          { class: 'row-text' },
          make('bdi', { dir: 'ltr' }, `:${emoji.name}:`),
          make(
            'small',
            {},
            emoji.aliasOf ? t('An alias of {emoji}', { emoji: `:${emoji.aliasOf}:` }) : nameElement(emoji.creatorId),
          ),
        ),
        mayDelete(emoji) ? deleteButton(emoji) : null,
      ),
  });
  openDialog(
    'emoji-manager',
    t('Custom emoji'),
    addForm(() => rows.reload()),
    problem,
    rows.element,
  );
}
