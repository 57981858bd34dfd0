// The pinned messages in a conversation's details. They load again when the conversation has changed.
import { make, setText } from '../lib/dom.js';
import { button, describe } from '../lib/forms.js';
import { nameText } from '../people/names.js';
import { refusalOf } from '../policy/rules.js';
import { hitElement } from '../search/search_hit.js';
import { signal, watch } from '../store/effects.js';
import { place } from '../store/state.js';
import { whenConnected } from '../lib/connection.js';
import { sentences, t } from '../languages/translate.js';

const PAUSE_MS = 1000; // between two loads, however busy the channel is

/** @type {(details: import('./details.js').Details, channel: import('./details.js').Channel) => import('./details_panel.js').View} */
export function pinsTab(details, { channelId }) {
  const { channels, conversations, attention } = details.parts;
  const list = make('ul', { id: 'pin-list', tabindex: '-1' });
  const status = make('p', { class: 'part-note', role: 'status' }, t('Loading…'));
  const refusal = make('p', { class: 'part-note' });
  let loadedState = '';
  const loaded = signal([]);
  let isBusy = false;

  /** @param {Awaited<ReturnType<typeof attention.listPins>>[number]} pin */
  const rowOf = (pin) => {
    const unpin = () =>
      attention.setPinned(Number(pin.message.sequence), false).then(
        () => {
          loaded.value = loaded.value.filter((/** @type {object} */ other) => other !== pin);
          return load();
        },
        (error) => setText(status, describe(error)),
      );
    const row = hitElement({ editorId: '', ...pin }, [], channels);
    row.append(
      make(
        'div',
        { class: 'details-row' },
        make('small', {}, pin.pinnedBy && t('Pinned by {name}', { name: nameText(pin.pinnedBy) })),
        conversations.allows('curate', channelId) ? button(t('Unpin'), unpin, 'text-button') : null,
      ),
    );
    return row;
  };

  async function load() {
    try {
      const pins = await whenConnected(status, () => attention.listPins());
      const mayPin = conversations.allows('curate', channelId);
      setText(
        status,
        pins.length > 0
          ? ''
          : mayPin
            ? t('Nothing is pinned here. Choose “Pin” on a message to keep it at hand for everybody.')
            : t('Nothing is pinned here.'),
      );
      loaded.value = pins;
    } catch (error) {
      setText(status, sentences(t('The pins could not be loaded.'), describe(error)));
    }
  }

  async function follow() {
    setText(refusal, refusalOf(channels.get(channelId), 'curating'));
    const state = `${channels.stateOf([channelId])} ${[...place.pins]} ${conversations.allows('curate', channelId)}`;
    if (isBusy || state === loadedState) return;
    isBusy = true;
    loadedState = state;
    await load();
    setTimeout(() => {
      isBusy = false;
      if (list.isConnected) follow();
    }, PAUSE_MS);
  }

  watch(
    () => [loaded.value, conversations.allows('curate', channelId)],
    ([pins]) => {
      if (list.contains(document.activeElement)) list.focus();
      list.replaceChildren(...pins.map(rowOf));
    },
  );
  return { content: [list, status, refusal], follow };
}
