// Parses a frame of JSON-RPC, and hands each of its messages to the part of the client that it is for.
import { LOGIN_ID } from './login.js';

/** @typedef {import('./connection.js').Connection} Connection */

/** @param {Connection} connection @param {string} method @param {any} params */
function notified(connection, method, params) {
  const { events, login, subscriptions } = connection;
  if (method === 'hello') connection.onHello(params);
  else if (method === 'leader') connection.onLeader(params);
  else if (method === 'messages') subscriptions.onMessages(params);
  else if (method === 'channels') subscriptions.onChannels(params);
  else if (method === 'ended') subscriptions.onEnded(params);
  else if (method === 'presence') subscriptions.onPresence(params);
  else if (method === 'signal') subscriptions.onSignal(params);
  else if (method === 'reads') subscriptions.onReads(params);
  else if (method === 'tokenExpiring') login.planRenewal(Number(params.inMs) || 0);
  else if (method === 'rolesChanged') events.emit('identity', params);
  else if (method !== 'heartbeat') events.emit('notification', { method, params });
}

/** @param {Connection} connection @param {string} text */
export function receiveFrame(connection, text) {
  const { socket } = connection.wire;
  let frame;
  try {
    frame = JSON.parse(text);
  } catch {
    connection.leave();
    return;
  }
  for (const message of [frame].flat()) {
    if (connection.wire.socket !== socket) return; // an earlier message ended the connection
    if (message === null || typeof message !== 'object') continue;
    if (typeof message.method === 'string') notified(connection, message.method, message.params ?? {});
    else if (message.id === LOGIN_ID) connection.login.onResponse(message);
    else connection.calls.onResponse(message);
  }
}
