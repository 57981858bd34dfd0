// Shows a waiting share while the user goes to a conversation in any of the usual ways, and adds it to the draft there.
import { make, part, setText } from '../lib/dom.js';
import { filesExcerpt } from '../files/file_words.js';
import { button } from '../lib/forms.js';
import { CACHE, finishShare, listShares } from './shares.js';
import { t } from '../languages/translate.js';

const EXCERPT_MAX = 200;

/** @param {string} key */
async function readShare(key) {
  const form = await caches
    .match(key, { cacheName: CACHE })
    .then((response) => response?.formData())
    .catch(() => undefined);
  return (
    form && {
      text: String(form.get('text')).replaceAll('\r\n', '\n'),
      files: /** @type {File[]} */ (form.getAll('files')),
    }
  );
}

/** @type {string | undefined} */
let shownKey;

/** @param {import('../compose/composer.js').Composer} composer */
export async function showNextShare(composer) {
  const key = (await listShares()).at(-1);
  if (key === shownKey) return;
  shownKey = key;
  for (const bar of document.querySelectorAll('.share-bar')) bar.remove();
  if (!key) return;
  const share = await readShare(key);
  if (key !== shownKey) return;
  const finish = (/** @type {() => unknown} */ use = () => {}) =>
    finishShare(key, use).then(() => showNextShare(composer));
  if (!share) {
    await finish();
    return;
  }
  const excerpt = [filesExcerpt(share.files), share.text.slice(0, EXCERPT_MAX)].filter(Boolean).join(' · ');
  /** @type {(prompt: HTMLElement, ...buttons: HTMLElement[]) => HTMLElement} */
  const bar = (prompt, ...buttons) =>
    make(
      'div',
      { class: 'banner share-bar', role: 'alert' },
      make('div', { class: 'file-text' }, prompt, make('bdi', {}, excerpt)),
      button(t('Discard'), () => finish(), 'text-button'),
      ...buttons,
    );
  const prompt = make('b', {}, t('Share in this conversation?'));
  const add = async () => {
    const { channelId } = composer.place;
    if (!channelId || !composer.isAllowed) {
      setText(prompt, t('Choose a conversation in which you can write'));
      return;
    }
    await finish(() => composer.receive({ channelId, ...share }));
    composer.focus();
  };
  part('switcher-button').before(bar(make('b', {}, t('Choose a conversation to share in'))));
  part('banner').after(bar(prompt, button(t('Add here'), add, 'button primary')));
}
