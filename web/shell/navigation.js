// Opens what the address names, so that the browser's links and its back button work.
import { saveAsMarkdown } from '../export/export.js';
import { isAdminAddress } from '../admin/admin_controls.js';
import { openFile } from '../files/attachments.js';
import { part } from '../lib/dom.js';
import { memory } from '../lib/memory.js';
import { onDemand } from '../lib/on_demand.js';
import { Panel } from '../lib/panel.js';
import { threadInAddress } from '../messages/message_rows.js';
import { isOfOtherUser } from '../people/new_directs.js';
import { flush, watch } from '../store/effects.js';
import { place, tab } from '../store/state.js';
import { dropRepeat, pushAddress, replaceAddress, returnTo } from '../lib/trail.js';

const withThreadPanel = onDemand(() => import('../messages/thread_panel.js'), {
  sheet: new URL('../messages/thread_panel.css', import.meta.url),
});
export const isNarrow = window.matchMedia('(max-width: 760px)');

/** @type {import('../app.js').Parts} */
let parts;
/** @type {import('../messages/thread_panel.js').ThreadPanel | undefined} */
let threadPanel;

// #channel, or #channel/123 for one of its messages, or #/@name for a person, or #file=ID. #/admin has no channel.
export function placeInAddress() {
  if (window.location.hash.startsWith('#file='))
    return { channelId: '', sequence: 0, name: '', fileId: window.location.hash.slice(6) };
  const [channelId, rest = ''] = window.location.hash.slice(1).split('/');
  try {
    const name = rest.startsWith('@') ? decodeURIComponent(rest.slice(1)) : '';
    return { channelId: decodeURIComponent(channelId), sequence: Number(rest) || 0, name };
  } catch {
    return { channelId: '', sequence: 0, name: '' };
  }
}

export function showChannel() {
  if (tab.isLocked) return;
  const { timeline, people, composer, search } = parts;
  if (isOfOtherUser(placeInAddress().channelId, memory.subject)) replaceAddress('#');
  const { channelId, sequence, name, fileId } = placeInAddress();
  if (fileId !== undefined) {
    if (!tab.isIdentified) return; // the address must outlast the login
    replaceAddress(`#${encodeURIComponent(timeline.channelId ?? '')}`);
    showChannel();
    openFile({ fileId });
    return;
  }
  if (name !== '') {
    goTo(timeline.channelId ?? memory.channel, { replace: true });
    people.open(name);
    return;
  }
  part('app').classList.toggle('has-channel', channelId !== '');
  Panel.followAddress();
  place.address = window.location.hash;
  const isOther = channelId !== (place.channelId ?? '');
  if (isOther) open(channelId);
  if (channelId !== '' && sequence > 0) timeline.goTo(sequence);
  flush(); // enables the message box, and may choose a channel
  if (threadPanel) threadPanel.follow();
  else if (threadInAddress())
    withThreadPanel(({ ThreadPanel }) => {
      threadPanel ??= new ThreadPanel(parts, saveAsMarkdown);
    });
  timeline.scheduleSettle();
  if (!isOther) return;
  composer.show(place.channelId);
  search.panel?.offerScopes();
}

/** @param {string} channelId empty: none */
function open(channelId) {
  const { timeline, channels, outbox, outboxView } = parts;
  if (channelId === '') {
    timeline.close();
  } else {
    memory.channel = channelId;
    timeline.open(channelId);
  }
  channels.select(channelId);
  outboxView.show(channelId || null);
  outbox.show(channelId || null);
}

/** @param {string} channelId */
export function goTo(channelId, { replace = false } = {}) {
  const address = `#${encodeURIComponent(channelId)}`;
  if (replace || (address === window.location.hash && !window.history.state?.panel)) replaceAddress(address);
  else pushAddress(address);
  showChannel();
  if (replace && isNarrow.matches) dropRepeat();
}

/** The list takes the visit's first entry in the history, so that Back leaves from there. */
export function showList() {
  if (isNarrow.matches) returnTo(0, '#');
}

// Without a channel in the address, the last open channel is opened, or a default one, or the first
// of the list. A phone shows the list instead.
function chooseChannel() {
  const { channels } = parts;
  const { channelId, fileId } = placeInAddress();
  const isChosen = channelId !== '' || fileId !== undefined || isAdminAddress();
  if (isChosen || tab.isLocked || isNarrow.matches || !channels.isLoaded) return;
  const last = memory.channel;
  const sorted = channels.sorted.filter(({ hasEndUsers }) => !hasEndUsers); // a customer would be told "Seen"
  const fallback = sorted.find(({ isDefault }) => isDefault) ?? sorted.find(({ isDirect }) => !isDirect) ?? sorted[0];
  const first = channels.isListed(last) ? last : fallback?.channelId;
  if (first !== undefined) goTo(first, { replace: true });
}

/** @param {import('../app.js').Parts} all */
export function startNavigation(all) {
  parts = all;
  part('back-button').addEventListener('click', (event) => {
    event.preventDefault();
    showList();
  });
  window.addEventListener('popstate', showChannel);
  window.addEventListener('hashchange', showChannel);
  isNarrow.addEventListener('change', chooseChannel);
  watch(
    () => place.channelId ?? [place.address, tab.isLocked, parts.channels.isLoaded, parts.channels.size],
    chooseChannel,
  );
}
