// The panel with everything about the open conversation. A new tab is a row of TABS.
import { make, setText } from '../lib/dom.js';
import { Panel } from '../lib/panel.js';
import { makeTabs } from '../lib/tabbed_dialog.js';
import { labelOf } from '../people/channel_names.js';
import { aboutTab } from './about_tab.js';
import { ChannelSettings } from './channel_settings.js';
import { membersTab } from './members_tab.js';
import { noticesTab } from './notices_tab.js';
import { pinsTab } from './pins_tab.js';
import { follow, scope } from '../store/effects.js';
import { removeWithUndo } from '../trash/trash_steps.js';
import { t, tParts } from '../languages/translate.js';

/** @typedef {import('./details.js').Details} Details */
/** @typedef {import('./details.js').Channel} Channel */
/** @typedef {{content: (Node | null)[], follow?: (channel: Channel) => void}} View `follow` runs again when what it has read changes */

/** @type {(details: Details, channel: Channel) => View} */
function settingsTab(details, { channelId }) {
  const { client, channels, conversations, timeline, trash, goTo } = details.parts;
  const settings = new ChannelSettings({
    client,
    allows: (/** @type {Parameters<typeof conversations.allows>[0]} */ right) => conversations.allows(right, channelId),
    remove: () => removeWithUndo(trash, channelId),
    nameOf: () => channels.nameOf(channelId),
    onDone: () => {
      if (settings.element.isConnected) details.close();
    },
    onChanged: (/** @type {Channel} */ channel) => details.changed(channel),
    onDeleted: () => {
      channels.remove(channelId);
      if (timeline.channelId === channelId) goTo('', { replace: true });
    },
  });
  settings.load(channelId);
  return { content: [settings.element], follow: () => settings.offer(channelId) };
}

/** @type {{name: import('./details.js').TabName, label: string, view: typeof settingsTab, isOffered?: (details: Details, channel: Channel) => boolean}[]} */
const TABS = [
  { name: 'About', label: t('About|a conversation'), view: aboutTab }, // not translated: an id
  { name: 'Members', label: t('Members'), view: membersTab }, // not translated: an id
  { name: 'Pins', label: t('Pins'), view: pinsTab, isOffered: ({ parts }) => parts.attention.isOn }, // not translated: an id
  { name: 'Notifications', label: t('Notifications'), view: noticesTab }, // not translated: an id
  {
    name: 'Settings', // not translated: an id
    label: t('Settings'),
    view: settingsTab,
    isOffered: ({ parts }, { channelId }) =>
      /** @type {const} */ (['rename', 'purge', 'delete', 'trash']).some((right) =>
        parts.conversations.allows(right, channelId),
      ),
  },
];

/**
 * @param {Details} details
 * @param {Channel} opened
 * @param {import('./details.js').TabName} first
 */
export function openPanel(details, opened, first) {
  const channel = () => details.channel ?? opened;
  /** @type {Map<string, () => void>} */
  const tabStops = new Map();
  const heading = make('bdi');
  const title = tParts('Details of {channel}', { channel: heading }).map((piece) =>
    piece === heading ? piece : make('span', { class: 'visually-hidden' }, piece),
  );
  const showTitle = () =>
    setText(heading, labelOf({ name: details.parts.channels.nameOf(opened.channelId), isPrivate: opened.isPrivate }));
  const tabs = TABS.map(({ name, label, view, isOffered }) => ({
    label: name === 'Members' && details.memberCount === undefined ? t('People') : label,
    isOffered: () => isOffered?.(details, channel()) ?? true,
    discard: () => tabStops.get(name)?.(),
    render() {
      const { content, stop } = scope(() => {
        const shown = view(details, channel());
        follow(() => shown.follow?.(channel()));
        return shown;
      });
      tabStops.set(name, stop);
      return content;
    },
  }));
  const id = 'details-dialog';
  const { content, offerTabs } = makeTabs({
    id,
    titleId: 'details-title',
    tabs,
    first: TABS.findIndex(({ name }) => name === first),
  });
  const frame = new Panel({ name: 'details', id, kind: 'details', title, content, onDismiss: () => details.close() });
  frame.open();
  const stops = [follow(showTitle), follow(offerTabs), () => tabStops.forEach((stop) => stop())];
  return { frame, stop: () => stops.forEach((stop) => stop()) };
}
