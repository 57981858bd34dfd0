// A plain WebSocket client of Socket Mode.
import assert from 'node:assert/strict';
import WebSocket from 'ws';
import { until } from './cluster.mjs';
import { callSlack } from './slack.mjs';

/** The text of a message's or a mention's event, or of a command. */
export const textOf = ({ payload }) => payload.event?.text ?? payload.text;

/** The event's subtype or type, or else the envelope's type. */
export const kindOf = ({ type, payload }) => payload?.event?.subtype ?? payload?.event?.type ?? type;

export class SlackSocket {
  /** Resolves after `hello`. `acks` says which envelopes are acknowledged at once. */
  static async open(node, token, { acks = () => true, ...options } = {}) {
    const response = await callSlack(node, token, 'apps.connections.open');
    assert.ok(response.ok, response.error);
    return SlackSocket.at(response.url, { acks, ...options });
  }

  static async at(url, { acks = () => true, ...options } = {}) {
    const socket = new SlackSocket();
    const ws = new WebSocket(url, options);
    Object.assign(socket, { ws, acks, envelopes: [], pings: 0, closed: new Promise((done) => ws.on('close', done)) });
    ws.on('ping', () => {
      socket.pings += 1;
    });
    await new Promise((done, fail) => {
      ws.on('error', fail).on('close', (code) => fail(new Error(`closed with ${code} before hello`)));
      ws.on('message', (data) => {
        const message = JSON.parse(data);
        if (message.envelope_id) {
          socket.envelopes.push(message);
          if (socket.acks(message)) socket.ack(message);
        } else {
          socket[message.type] = message;
          done();
        }
      });
    });
    return socket;
  }

  ack({ envelope_id }, payload) {
    this.ws.send(JSON.stringify({ envelope_id, payload }));
  }

  /** Waits for the first envelope of this kind that `matches`. */
  next(kind, matches = () => true) {
    return until(kind, () => this.envelopes.find((envelope) => kindOf(envelope) === kind && matches(envelope)), {
      every: 5,
    });
  }

  withText(kind, text) {
    return this.next(kind, (envelope) => textOf(envelope) === text);
  }

  texts(kind) {
    return this.envelopes.filter((envelope) => kindOf(envelope) === kind).map(textOf);
  }

  async close() {
    this.ws.close();
    await this.closed;
  }
}
