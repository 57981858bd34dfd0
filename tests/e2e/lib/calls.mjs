// Chromium with fake devices, and what its statistics say about a call. Use it only in a network with nothing but
// loopback (isInLoopback()), so that no candidate leads anywhere else.
import { until } from '../../integration/lib/cluster.mjs';
import { launch } from './browser.mjs';

export const FAKE_DEVICES = [
  '--use-fake-device-for-media-stream=device-count=2',
  '--use-fake-ui-for-media-stream',
  '--allow-loopback-in-peer-connection',
  '--autoplay-policy=no-user-gesture-required',
];

export const launchForCalls = (...more) => launch(...FAKE_DEVICES, ...more);

/**
 * Runs in a page before its first call. It records the connections and the captured tracks, and keeps video tiny.
 * `window.beforeCapture` can delay or refuse a device.
 * @param {{isTlsOnly?: boolean}} [options] as behind a firewall that lets only TLS through
 */
export function observeCalls({ isTlsOnly = false } = {}) {
  Object.assign(window, { connections: [], captured: [] });
  window.RTCPeerConnection = class extends RTCPeerConnection {
    constructor(config) {
      const iceServers = config.iceServers.map((server) => ({
        ...server,
        urls: server.urls.filter((url) => url.startsWith('turns:')),
      }));
      super(isTlsOnly ? { ...config, iceServers, iceTransportPolicy: 'relay' } : config);
      window.connections.push(this);
    }
  };
  for (const name of navigator.mediaDevices ? ['getUserMedia', 'getDisplayMedia'] : []) {
    const capture = navigator.mediaDevices[name].bind(navigator.mediaDevices);
    navigator.mediaDevices[name] = async ({ audio, video }) => {
      await window.beforeCapture?.();
      const tiny = { ...video, width: { max: 160 }, height: { max: 90 }, frameRate: { max: 5 } };
      const stream = await capture({ audio, video: video && tiny });
      window.captured.push(...stream.getTracks());
      return stream;
    };
  }
}

/** Runs in a page. Returns JSON, with what each open connection has received so far, and over which path. */
export async function readLinks() {
  const open = window.connections.filter(({ signalingState }) => signalingState !== 'closed');
  const links = open.map(async (connection) => {
    const report = await connection.getStats();
    const all = [...report.values()];
    const inbound = (mid) => all.find((row) => row.type === 'inbound-rtp' && row.mid === mid);
    const path =
      report.get(all.find(({ type }) => type === 'transport')?.selectedCandidatePairId) ??
      all.find(({ selected }) => selected);
    const { candidateType, relayProtocol, url } = report.get(path?.localCandidateId) ?? {};
    return {
      packets: inbound('0')?.packetsReceived ?? 0,
      energy: inbound('0')?.totalAudioEnergy ?? 0,
      cameraFrames: inbound('1')?.framesDecoded ?? 0,
      screenFrames: inbound('2')?.framesDecoded ?? 0,
      candidateType,
      relayProtocol,
      url,
    };
  });
  return JSON.stringify(await Promise.all(links));
}

export const linksOf = async (page) => JSON.parse(await page.evaluate(readLinks));

/**
 * Waits until a page has `count` connections, and a counter has grown from now on in `growing` of them.
 * @param {'packets' | 'energy' | 'cameraFrames' | 'screenFrames'} counter
 */
export async function receives(page, counter, count = 1, growing = count) {
  const before = await until(`${count} connections`, async () => {
    const links = await linksOf(page);
    return links.length === count && links;
  });
  const margin = counter === 'energy' ? 1e-4 : 1; // the decoder conceals a loss with faint noise
  let links;
  const hasGrown = async () => {
    links = await linksOf(page);
    return links.filter((link, i) => link[counter] > before[i][counter] + margin).length >= growing;
  };
  await until(`more ${counter}`, hasGrown, { timeout: 60000, every: 100 }).catch((error) => {
    throw new Error(`${error.message}: ${JSON.stringify({ before, links })}`);
  });
  return links;
}

export const hears = (page, count = 1) => receives(page, 'energy', count);

/** Resolves to the kinds of the devices that a page holds. */
export const heldDevices = (page) =>
  page.evaluate(() => window.captured.filter(({ readyState }) => readyState === 'live').map(({ kind }) => kind));

export const pressInCall = (page, name) =>
  page.locator('#call-panel').getByRole('button', { name, exact: true }).click();

/** Starts or joins the call of the open conversation. */
export const enterCall = (page) => page.click('#call-button');
