// A gRPC client made from a release's own proto files: it sees what a program of that time sees.
import { join } from 'node:path';
import { delay } from '../../integration/lib/cluster.mjs';
import { errorDetails, grpc } from '../../integration/lib/messenger.mjs';
import { require } from './builds.mjs';

const loader = require('@grpc/proto-loader');
const PATIENCE_MS = 30000;
const TRANSIENT = ['NO_QUORUM', 'NOT_LEADER', 'COMMIT_UNKNOWN', 'OVERLOADED'];

export class ReleaseClient {
  constructor(release, cluster) {
    const { raftogram, phalanx } = grpc.loadPackageDefinition(
      loader.loadSync(release.protoFiles, {
        includeDirs: [join(release.source, 'proto'), '/usr/include'],
        longs: String,
        enums: String,
        bytes: String,
        defaults: true,
      }),
    );
    this.release = release;
    this.cluster = cluster;
    this.services = [...Object.values(raftogram.v1).filter(({ service }) => service), phalanx.KV];
  }

  // The same client with another credential than the cluster's.
  as(metadata) {
    return Object.assign(Object.create(this), { metadata });
  }

  callOnce(node, method, request) {
    const { path, requestSerialize, responseDeserialize } = this.services.find(({ service }) => method in service)
      .service[method];
    const metadata = grpc.Metadata.fromHttp2Headers({ ...(this.metadata ?? this.cluster.metadata) });
    const connection = this.cluster.client(node).messenger;
    return new Promise((done, fail) => {
      connection.makeUnaryRequest(
        path,
        requestSerialize,
        responseDeserialize,
        request,
        metadata,
        { deadline: Date.now() + PATIENCE_MS },
        (error, response) => (error ? fail(error) : done(response)),
      );
    });
  }

  // Calls the leader, and again if the leader changes or is overloaded.
  async call(method, request = {}) {
    const deadline = Date.now() + PATIENCE_MS;
    for (;;) {
      try {
        const response = await this.callOnce(this.cluster.knownLeader, method, request);
        if (response.error !== 'not leader' || Date.now() > deadline) return response;
      } catch (error) {
        if (!TRANSIENT.includes(errorDetails(error).info?.reason) || Date.now() > deadline) throw error;
      }
      await delay(50);
      await this.cluster.leader();
    }
  }

  // The response, or the status and reason of a refusal.
  async attempt(method, request) {
    try {
      return await this.call(method, request);
    } catch (error) {
      const { info } = errorDetails(error);
      if (info === undefined) throw error;
      return { status: grpc.status[error.code], reason: info.reason };
    }
  }

  async history(channelId) {
    const messages = [];
    for (let hasMore = true; hasMore;) {
      const page = await this.call('ReadHistory', {
        channelId,
        afterSequence: messages.at(-1)?.sequence ?? 0,
        limit: 1000,
      });
      messages.push(...page.messages);
      hasMore = page.hasMore;
    }
    return messages;
  }
}
