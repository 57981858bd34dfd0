// The dialog that edits who may do what in a channel. It needs lib/dialogs.css.
import { openDialog } from '../lib/dialog.js';
import { make } from '../lib/dom.js';
import { throwForManager } from '../lib/manager_errors.js';
import { CALL_OPTIONS, form } from '../lib/forms.js';
import { labelOf, titleOf } from '../people/channel_names.js';
import { PeoplePicker } from '../people/people_picker.js';
import { RULES, restrictedRules } from './rules.js';
import { t } from '../languages/translate.js';

/** @typedef {import('../raftogram.js').Channel} Channel */

const POSTERS_MAX = 100;

const LABELS = {
  posting: t('Post|a permission'),
  replying: t('Reply in threads|a permission'),
  mentioningEveryone: t('Notify everybody with @channel or @here|a permission'),
  curating: t('Change the topic and pins|a permission'),
};

/** @type {{title: string, note: string, restricted?: import('./rules.js').Rule[]}[]} */
const PRESETS = [
  { title: t('Open|kind of channel'), note: t('Everybody can post.'), restricted: [] },
  {
    title: t('Announcements'),
    note: t('Managers post. Everybody can reply in threads and react.'),
    restricted: ['posting', 'mentioningEveryone', 'curating'],
  },
  { title: t('Custom|kind of channel'), note: t('Choose what everybody can do.') },
];

/**
 * @param {{client: import('../raftogram.js').Client, channel: Channel, onDone?: (channel: Channel) => void}} options
 */
export function openPolicy({ client, channel, onDone }) {
  const { channelId, isPrivate, policy } = channel;
  const before = restrictedRules(channel);
  const first = PRESETS.findIndex(({ restricted = before }) => restricted.join() === before.join());
  /** @type {HTMLInputElement[]} */
  const radios = PRESETS.map((_, i) =>
    make('input', { type: 'radio', name: 'preset', checked: i === first ? '' : null }),
  );
  /** @type {HTMLInputElement[]} */
  const boxes = RULES.map((rule) => make('input', { type: 'checkbox', checked: before.includes(rule) ? null : '' }));
  const presets = make(
    'fieldset',
    { class: 'choices' },
    make('legend', { class: 'visually-hidden' }, t('Kind of channel')),
    ...PRESETS.map(({ title, note }, i) =>
      make(
        'label',
        {},
        radios[i],
        make('span', { class: 'row-text' }, make('b', {}, title), ' ', make('small', {}, note)),
      ),
    ),
  );
  const custom = make(
    'fieldset',
    { class: 'choices' },
    make('legend', {}, t('What everybody can do')),
    ...RULES.map((rule, i) => make('label', { class: 'check' }, boxes[i], LABELS[rule])),
  );
  const picker = new PeoplePicker({ max: POSTERS_MAX, chosen: policy?.posterIds });
  const managers = isPrivate
    ? t('The channel’s managers (its owner and admins) and its webhooks are never restricted.')
    : t(
        'The channel’s managers (admins, and its creator unless it is a default channel) and its webhooks are never restricted.',
      );
  const posters = make(
    'div',
    {},
    make('p', { class: 'part-note' }, managers),
    make(
      'details',
      { class: 'disclosure', open: policy?.posterIds.length ? '' : null },
      make('summary', {}, t('Exempt other people')),
      picker.element,
    ),
  );

  function show() {
    const { restricted } = PRESETS[radios.findIndex(({ checked }) => checked)];
    if (restricted)
      RULES.forEach((rule, i) => {
        boxes[i].checked = !restricted.includes(rule);
      });
    custom.hidden = restricted !== undefined;
    posters.hidden = boxes.every(({ checked }) => checked);
  }

  async function action() {
    const rules = Object.fromEntries(RULES.map((rule, i) => [rule, boxes[i].checked ? 'ANYONE' : 'RESTRICTED']));
    const posterIds = posters.hidden ? [] : picker.userIds;
    const response = await client
      .call('SetChannelPolicy', { channelId, policy: { ...rules, posterIds } }, CALL_OPTIONS)
      .catch(throwForManager);
    dialog.close();
    onDone?.(response.channel);
  }

  const dialog = openDialog(
    'policy-dialog',
    t('Who can post in {channel}', { channel: labelOf({ name: titleOf(channel, '') || channelId, isPrivate }) }),
    form({ id: 'policy-form', submit: t('Save'), action }, presets, custom, posters),
  );
  dialog.addEventListener('change', show);
  show();
  radios[first].focus();
}
