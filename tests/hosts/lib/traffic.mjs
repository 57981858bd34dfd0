// Messages and files that keep coming while nodes restart, and the check of what was acknowledged.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { Hopeless, delay, until } from '../../integration/lib/cluster.mjs';
import { download, sha256 } from '../../integration/lib/files.mjs';

const CHANNEL = 'traffic';
const FILE_BYTES = 70_000;
// The pauses limit the rate, because the other test files share the machine.
const SENDERS = [
  ...['a', 'b', 'c', 'd'].map((name) => ({ name, pauseMs: 40, hasFiles: false })),
  { name: 'files', pauseMs: 200, hasFiles: true },
];

const summaryOf = ({ sequence, clientMessageId, payload, files = [] }) => ({
  sequence,
  clientMessageId,
  text: atob(payload),
  files: files.map((file) => ({ fileId: file.fileId, sha256: file.sha256 })),
});

export class Traffic {
  acknowledged = []; // in the order of the responses
  #isStopping = false;
  #failure;
  #running = [];

  static async start(api, headers) {
    const traffic = Object.assign(new Traffic(), { api });
    await api.call(headers, 'Messenger/CreateChannel', { channelId: CHANNEL });
    traffic.#running = SENDERS.map((sender) =>
      traffic.#send(headers, sender).catch((error) => (traffic.#failure ??= error)),
    );
    return traffic;
  }

  async #send(headers, { name, pauseMs, hasFiles }) {
    for (let count = 0; !this.#isStopping; count++) {
      const files = hasFiles ? [await this.#upload(headers)] : [];
      const text = `${name}-${count}`;
      const request = { channelId: CHANNEL, text, clientMessageId: text, fileIds: files.map(({ fileId }) => fileId) };
      const { sequence } = await this.api.call(headers, 'Messenger/SendMessage', request);
      this.acknowledged.push({ sequence, clientMessageId: text, text, files });
      await delay(pauseMs);
    }
  }

  async #upload(headers) {
    const bytes = randomBytes(FILE_BYTES);
    const { fileId } = await this.api.upload(headers, CHANNEL, bytes);
    return { fileId, sha256: sha256(bytes) };
  }

  get fileCount() {
    return this.acknowledged.filter(({ files }) => files.length > 0).length;
  }

  // Waits until a file has been both uploaded and sent from now on.
  async flows() {
    const wanted = this.fileCount + 2;
    await until('more messages and files', () => {
      if (this.#failure) throw new Hopeless(this.#failure.stack);
      return this.fileCount >= wanted;
    });
  }

  // Each sender completes its message, so afterwards all that were sent are acknowledged.
  async stop() {
    this.#isStopping = true;
    await Promise.all(this.#running);
  }

  // After stop(): the node has the first `count` acknowledged messages, and may have later ones. It has each once, with
  // the sequence of its response and the bytes of its file.
  async assertHas(node, headers, count = this.acknowledged.length) {
    assert.ifError(this.#failure);
    const stored = (await this.api.history(headers, CHANNEL, node)).map(summaryOf);
    const inOrder = this.acknowledged.toSorted((one, other) => one.sequence - other.sequence);
    assert.deepEqual(stored, inOrder.slice(0, stored.length), node.id);
    const lost = this.acknowledged.slice(0, count).filter(({ sequence }) => sequence > stored.length);
    assert.deepEqual(lost, [], node.id);
    for (const file of stored.flatMap(({ files }) => files)) {
      const { status, bytes } = await download(node, file.fileId, headers);
      assert.deepEqual([status, sha256(bytes)], [200, file.sha256], `${file.fileId} on ${node.id}`);
    }
  }
}
