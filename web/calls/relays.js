// Turns the relays that the service Calls names into the ICE servers of an RTCPeerConnection.
import { directory } from '../people/directory.js';

/** @typedef {import('../raftogram.js').Methods['JoinCall'][1]['relays'][number]} Relay */

/**
 * Returns the host and port under which this browser reaches a node directly, if it does. Behind a port mapping, that is
 * not the address which the node advertises.
 * @param {string} nodeId
 */
function reachedAddress(nodeId) {
  const { client } = directory;
  const node = client?.isProxied ? undefined : client?.nodes.find((known) => known.nodeId === nodeId);
  if (!node) return '';
  const { hostname, port, protocol } = new URL(node.url);
  return `${hostname}:${port || (protocol === 'wss:' ? 443 : 80)}`;
}

/** @type {(relays: Relay[]) => (RTCIceServer & {urls: string[]})[]} One for each relay, in the same order. */
export const iceServersOf = (relays) =>
  relays.map(({ urls, username, credential, nodeId, isOnHttpPort }) => {
    const address = isOnHttpPort && reachedAddress(nodeId);
    const others = address ? urls.map((url) => url.replace(/:[^?]*/, `:${address}`)) : [];
    return { urls: [...new Set([...urls, ...others])], username, credential };
  });
