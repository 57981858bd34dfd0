// The sign and the banner for the state of the connection, and what follows when the cluster is another.
import { make, part, setText } from '../lib/dom.js';
import { memory } from '../lib/memory.js';
import { showUnsentLink } from './unsent_link.js';
import { OBSTACLES } from '../lib/obstacle.js';
import { follow } from '../store/effects.js';
import { tab } from '../store/state.js';
import { sentences, t, tParts, tn, tnParts } from '../languages/translate.js';

const BUTTONS = ['cluster-button', 'cluster-chip'];
/** @type {Record<string, string>} */
const BANNERS = {
  quorum: t('Too few servers are running. What you write is kept, and sent when enough of them are back.'),
  lost: t('The connection is lost. What you write is kept and sent when it is back.'),
};

let isReloading = false;

/** @param {import('../app.js').Parts} parts */
function showSign({ health, login }) {
  const known = tab.connection.shown === 'good' ? tab.health : null;
  const { level, sign, line, detail } = {
    ...tab.connection,
    ...(known && health.sign && { level: 'warn', sign: health.sign }),
  };
  for (const id of ['cluster-health', 'cluster-meaning']) setText(part(id), known?.text ?? '');
  for (const id of ['cluster-dot', 'cluster-chip-dot']) part(id).dataset.level = level;
  for (const id of ['cluster-sign', 'cluster-chip-line']) setText(part(id), sign);
  setText(part('cluster-line'), line);
  setText(part('cluster-detail'), tab.obstacle && !tab.isConnected ? OBSTACLES[tab.obstacle] : detail);
  for (const id of BUTTONS) part(id).toggleAttribute('disabled', !login.allowsOnCluster('status'));
}

/** @param {import('../app.js').Parts} parts */
export function showBanner({ outbox, timeline }) {
  const { shown, refusal } = tab.connection;
  const text = refusal ? sentences(refusal, t('What you write is kept and sent later.')) : BANNERS[shown];
  const count = outbox.waitingCount;
  const waiting = count > 0 && tn('{count} message waits.', '{count} messages wait.', count);
  // Kept messages are read while the banner comes and goes, so they stay where they are.
  const region = timeline.visit && part('banner').hidden === Boolean(text) ? part('timeline') : null;
  const offset = region ? region.scrollTop - region.getBoundingClientRect().top : 0;
  part('banner').hidden = !text || tab.isLocked;
  setText(part('banner-text'), part('banner').hidden ? '' : sentences(text, waiting));
  part('banner-button').hidden = shown !== 'lost';
  if (region) region.scrollTop = offset + region.getBoundingClientRect().top;
}

// Shows where the messages are that the other cluster never received: the list may lack those channels.
/** @param {import('../app.js').Parts} parts */
export function showClusterNews({ outbox }) {
  if (!memory.hasClusterChanged || isReloading) return;
  memory.hasClusterChanged = false;
  const links = [...outbox.failed].flatMap(([channelId, count], i) => [
    i === 0 ? '' : t(', |between the items of a list'),
    ...tnParts('{count} message in {channel}', '{count} messages in {channel}', count, {
      channel: make('a', { href: `#${encodeURIComponent(channelId)}` }, '#', make('bdi', {}, channelId)),
    }),
  ]);
  if (links.length === 0) return;
  const list = document.createDocumentFragment();
  list.append(...links);
  part('news-text').replaceChildren(
    ...tParts('The chat was restored from a backup, or set up anew. These were not sent: {list}.', { list }),
  );
  part('news').hidden = false;
}

/** @param {import('../app.js').Parts} parts */
export function startClusterBanner(parts) {
  const { client, outbox, panel } = parts;
  follow(() => showSign(parts));
  follow(() => showBanner(parts));
  follow(() => showUnsentLink(parts));
  client.on('hello', (hello) => {
    if (hello.clusterId) memory.clusterId = hello.clusterId;
    memory.nodes = client.isProxied ? [] : client.nodes.map(({ url }) => url);
  });
  client.on('clusterChanged', async ({ current }) => {
    isReloading = true;
    parts.timeline.close(); // it would store positions of the previous cluster
    if (current) memory.clusterId = current; // `hello` comes only after a login
    memory.forgetPlaces();
    memory.hasClusterChanged = true;
    await outbox.failOthers(current);
    window.location.reload();
  });
  part('news-button').addEventListener('click', () => {
    part('news').hidden = true;
  });
  window.addEventListener('online', () => client.wake());
  document.addEventListener('visibilitychange', () => {
    if (!document.hidden) client.wake();
  });
  part('banner-button').addEventListener('click', () => client.wake());
  for (const id of BUTTONS) part(id).addEventListener('click', () => panel.open());
}
