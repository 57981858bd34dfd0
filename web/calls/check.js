// Administration's "Test calls": sends data between two connections of this tab that may use only one relay, by each
// of its addresses.
import { sentences, t } from '../languages/translate.js';
import { make } from '../lib/dom.js';
import { CALL_OPTIONS, form } from '../lib/forms.js';
import { section } from '../lib/tabbed_dialog.js';
import { iceServersOf } from './relays.js';

/** @typedef {import('../raftogram.js').Methods['TestCalls'][1]['relays'][number]} Relay */
/** @typedef {{url: string, works: boolean}} Path */

const PATH_MS = 6000; // a relay's paths are tried in turn, and its credentials last a minute

/** @param {string} url */
const protocolOf = (url) => (url.startsWith('turns:') ? 'TLS' : url.includes('transport=tcp') ? 'TCP' : 'UDP'); // not translated: names

/** @type {(from: RTCPeerConnection, to: RTCPeerConnection, described: Promise<unknown>) => void} */
function passCandidates(from, to, described) {
  from.onicecandidate = ({ candidate }) =>
    candidate && described.then(() => to.addIceCandidate(candidate)).catch(() => {});
}

/** @type {(first: RTCPeerConnection, second: RTCPeerConnection) => Promise<void>} */
async function connect(first, second) {
  await first.setLocalDescription();
  await second.setRemoteDescription(/** @type {RTCSessionDescription} */ (first.localDescription));
  await second.setLocalDescription();
  await first.setRemoteDescription(/** @type {RTCSessionDescription} */ (second.localDescription));
}

/** @type {(url: string, ends: Relay[]) => Promise<boolean>} Whether a message gets there and back. */
async function carriesData(url, ends) {
  /** @type {RTCPeerConnection[]} */
  const connections = [];
  try {
    for (const { username, credential } of ends) {
      const iceServers = [{ urls: [url], username, credential }];
      connections.push(new RTCPeerConnection({ iceServers, iceTransportPolicy: 'relay' }));
    }
    const [first, second] = connections;
    return await new Promise((done, fail) => {
      setTimeout(() => done(false), PATH_MS);
      const channel = first.createDataChannel('test');
      channel.onopen = () => channel.send('test');
      channel.onmessage = () => done(true);
      second.ondatachannel = ({ channel: echo }) => {
        echo.onmessage = ({ data }) => echo.send(data);
      };
      const described = connect(first, second).catch(fail);
      passCandidates(first, second, described);
      passCandidates(second, first, described);
    });
  } catch {
    return false; // such as a port that the browser refuses
  } finally {
    for (const connection of connections) connection.close();
  }
}

/** @type {(relay: Relay, paths: Path[]) => string} */
function adviceOf({ nodeId }, paths) {
  const working = paths.filter(({ works }) => works).map(({ url }) => protocolOf(url));
  if (working.includes('UDP')) return '';
  if (working.length > 0)
    return t('Calls work. They sound better on a weak network if the firewall also lets UDP through.');
  if (!nodeId)
    return t('No path works. Check the addresses and the secret in calls.turn, and the firewall of that server.');
  return sentences(
    t('No path works. Let browsers reach this port, by TCP and UDP.'),
    t(
      'Behind an HTTP proxy, set calls.relay_bind_addr and calls.relay_advertise_addr, or name an outside server in calls.turn.',
    ),
  );
}

/** @param {Path} path */
const rowOf = ({ url, works }) =>
  make(
    'li',
    {},
    make(
      'div',
      { class: 'row-text' },
      protocolOf(url),
      make('small', {}, make('bdi', {}, url.replace(/^\w+:|\?.*/g, ''))),
    ),
    make(
      'span',
      { class: `tag ${works ? 'is-good' : 'is-bad'}` },
      works ? t('Works|network path') : t('Does not work|network path'),
    ),
  );

/** @type {(relay: Relay, peer: Relay) => Promise<HTMLElement>} */
async function testRelay(relay, peer) {
  /** @type {Path[]} */
  const paths = [];
  for (const url of iceServersOf([relay]).flatMap(({ urls }) => urls))
    paths.push({ url, works: await carriesData(url, [relay, peer]) });
  const advice = adviceOf(relay, paths);
  return section(
    relay.nodeId || t('Outside server'),
    '',
    advice ? make('p', { class: paths.some(({ works }) => works) ? 'part-note' : 'part-news' }, advice) : null,
    make('div', { class: 'token-list' }, make('ul', { class: 'rows' }, ...paths.map(rowOf))),
  );
}

/** @param {{client: import('../raftogram.js').Client}} admin */
export function testCallsTab({ client }) {
  const progress = make('p', { class: 'part-note', role: 'status' });
  async function action() {
    if (!window.RTCPeerConnection) throw new Error(t('This browser cannot make calls.'));
    progress.textContent = t('Testing…');
    try {
      const { relays, peerRelays, warnings } = await client.call('TestCalls', {}, CALL_OPTIONS);
      const none = t('There is no relay, so calls work only between browsers that reach each other directly.');
      const news = [...warnings, ...(relays.length === 0 ? [none] : [])];
      const results = await Promise.all(relays.map((relay, i) => testRelay(relay, peerRelays[i])));
      return make('div', {}, ...news.map((text) => make('p', { class: 'part-news' }, text)), ...results);
    } finally {
      progress.textContent = '';
    }
  }
  return [
    section(
      '',
      t(
        'People who cannot reach each other directly talk through your servers. This tests each path from this browser, so also try it from other networks.',
      ),
      form({ id: 'test-calls-form', submit: t('Test calls'), action }),
      progress,
    ),
  ];
}
