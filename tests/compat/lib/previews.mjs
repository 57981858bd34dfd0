// The part of the workload that has link previews and recordings. The sender provides each card, so no page is fetched.
import { DAY_MS } from '../../integration/lib/clock.mjs';
import { grpcUpload } from '../../integration/lib/files.mjs';

/** @typedef {import('./team.mjs').TeamWorkload} TeamWorkload */

const url = 'https://example.com/menu';
const payload = Buffer.from(`see ${url}`);
const metadata = { source: 'elsewhere' };

/** @param {TeamWorkload} team */
async function writeImported(team, linkPreviews) {
  const unixMs = Date.UTC(2020, 0);
  const channel = { sourceKey: 'previews', kind: 'PRIVATE', memberIds: ['ivy', 'ben'], oldestUnixMs: unixMs };
  const { channelId } = await team.call('root', 'ImportChannel', { ...channel, metadata, sharesReads: true });
  team.channels.importedPreviews = channelId;
  const message = { sourceKey: 'm1', authorId: 'ivy', timestampUnixMs: unixMs, payload, metadata, linkPreviews };
  await team.call('root', 'ImportMessages', { channelId, messages: [message] });
}

/**
 * @param {TeamWorkload} team
 * @param {Buffer} image
 */
export async function writePreviews(team, image) {
  const { cluster } = team.client;
  const channelId = (team.channels.previews = 'team-previews');
  const linkPreviews = [{ url, title: 'Menü', description: 'Soup of the day', siteName: 'Example', image }];
  const message = { channelId, payload, linkPreviews, metadata };
  await team.call('root', 'CreateChannel', { channelId });
  await team.attempt('ben', 'SendMessage', message);
  await team.call('root', 'SetLinkPreviews', { isEnabled: true });
  const { sequence } = await team.call('ben', 'SendMessage', message);
  const keepsCard = { kind: 'EDIT', targetSequence: sequence, linkPreviews: [{ url, hasImage: true }] };
  await team.say('ben', channelId, `still ${url}`, keepsCard);
  await team.call('ben', 'SendMessages', { messages: [message, { channelId, payload }] });
  await team.call('ben', 'ScheduleMessage', { message, sendUnixMs: Date.now() + 60 * DAY_MS });
  await writeImported(team, linkPreviews);

  const recording = { channelId, name: 'voice.webm', contentType: 'audio/webm', durationMs: 4200 };
  const node = cluster.client(cluster.knownLeader);
  const { fileId } = await grpcUpload(node, recording, Buffer.from('a voice'), team.people.ben.metadata);
  await team.say('ben', channelId, '', { fileIds: [fileId] });
  team.files.push(fileId);
}
