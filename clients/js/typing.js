// Never runs. `./do lint` checks with it that call() is typed by method and field.

/** @param {import('./src/index.js').Client} client */
export async function check(client) {
  /** @type {string | undefined} */
  const sender = (await client.call('ReadHistory', { channelId: 'c', encoding: 'text' })).messages[0].senderId;
  const request = { channelId: 'c', encoding: 'text' }; // Its fields have the type string.
  await client.call('ReadHistory', request);
  await client.call('ReadRelated', { encoding: 'text' }); // Released types offered it for these three.
  await client.call('ReadReplies', { encoding: 'text' });
  await client.call('SearchMessages', { encoding: 'text' });
  // @ts-expect-error: there is no such method
  const result = await client.call('SetTopics', {});
  // @ts-expect-error: there is no such field
  await client.call('SetTopic', { channelId: 'c', topics: '' });
  // @ts-expect-error: the request has no fields
  await client.call('Status', { channelId: 'c' });
  // @ts-expect-error: the field has another type
  await client.call('MarkRead', { sequence: true });
  // @ts-expect-error: the response has no such field
  const { rows } = await client.call('ListChannels');
  // @ts-expect-error: the options are an object
  client.consume('name');
  return [sender, result, rows];
}
