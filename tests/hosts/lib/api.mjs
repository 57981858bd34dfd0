// The hosts' HTTP API, called from the test's own process.
import { globalAgent } from 'node:https';
import { Refusal, bearer } from '../../integration/lib/accounts.mjs';
import { Hopeless, until } from '../../integration/lib/cluster.mjs';
import { upload } from '../../integration/lib/files.mjs';
import { exchange } from '../../integration/lib/http.mjs';
import { PASSWORD } from './network.mjs';

// The last is the response of a stopping node of 0.4.0.
const TRANSIENT = /^(unavailable (?!MEMBER_TOO_OLD)|aborted |failed_precondition \w+: not leader)/;

export class Api {
  #turn = 0;

  // The hosts' nodes are from `init` without -acme.
  constructor(hosts) {
    const httpsCa = hosts[0].read('/etc/raftogram/ca.pem');
    this.nodes = hosts.map(({ name }) => ({ id: name, http: `${name}:8080`, httpsCa }));
    globalAgent.options.lookup = (name, _options, done) =>
      done(null, [{ address: hosts.find((host) => host.name === name).address, family: 4 }]);
  }

  // Takes the nodes in turn, as a load balancer does, and repeats a request that has got no final response.
  #retry(what, attempt) {
    return until(what, () =>
      attempt(this.nodes[this.#turn++ % this.nodes.length]).catch((error) => {
        const isFinal = error instanceof Refusal && !TRANSIENT.test(error.message);
        throw isFinal ? new Hopeless(`${what}: ${error.message}`) : error;
      }),
    );
  }

  // `method` is like Messenger/SendMessage. With `node`, only that one is asked.
  call(headers, method, request = {}, node = undefined) {
    return this.#retry(method, async (next) => {
      const { status, json } = await exchange(node ?? next, `/raftogram.v1.${method}`, {
        method: 'POST',
        headers: { 'content-type': 'application/json', ...headers },
        body: JSON.stringify(request),
      });
      if (status !== 200) throw Refusal.ofConnect(json);
      return json;
    });
  }

  upload(headers, channelId, bytes) {
    return this.#retry('an upload', (node) => upload(node, channelId, bytes, { headers }));
  }

  // Resolves to the header of the session.
  async logIn(userId) {
    return bearer((await this.call({}, 'Accounts/Login', { userId, password: PASSWORD.trim() })).token);
  }

  async history(headers, channelId, node = undefined) {
    const all = [];
    for (;;) {
      const request = { channelId, afterSequence: all.at(-1)?.sequence, limit: 1000 };
      const { messages = [], hasMore } = await this.call(headers, 'Messenger/ReadHistory', request, node);
      all.push(...messages);
      if (!hasMore) return all;
    }
  }
}
