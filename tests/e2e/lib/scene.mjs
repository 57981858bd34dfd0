// A channel as people leave it: for tests of how the page looks, and for its screenshots.
import { fromAccountMenu } from './sidebar.mjs';
import { act } from './message_actions.mjs';

const SAID = [
  ['Ann', 'Release on **Friday**? The notes are in `docs/`, see https://example.org/notes'],
  ['Bo', 'Yes. Before that:\n- run the _long_ tests\n- read ~~all~~ the new pages\n> who does it?'],
  ['Ann', 'I do:\n```sh\n./do test --in bookworm --user # takes about half an hour on two cores, so begin before lunch\n```'],
  ['Dana Okonkwo-Lindström', 'مرحبا، أنا هنا أيضا'],
  ['Bo', 'Thanks!', { targetSequence: 3 }],
  ['Bo', '👍', { kind: 'REACTION', targetSequence: 1 }],
  ['Ann', '👍', { kind: 'REACTION', targetSequence: 1 }],
  ['Ann', '🎉', { kind: 'REACTION', targetSequence: 2 }],
  ['Bo', 'Thank you!', { kind: 'EDIT', targetSequence: 5 }],
  ['Bo', 'oops'],
  ['Bo', '', { kind: 'DELETE', targetSequence: 10 }],
  ['Dana Okonkwo-Lindström', '@Ann, can you look at #general? Somebody asks for the old figures.'],
  ['Ann', '🎉'],
];

export async function fillScene(client, channelId, name = '') {
  await client.call('CreateChannel', { channelId, name }, { retry: true });
  for (const [authorId, text, rest] of SAID) await client.send({ channelId, authorId, text, ...rest });
}

export const openedAs = (page, name) =>
  page.getByRole(name === 'Details of' ? 'region' : 'dialog', { name: new RegExp(`^${name}( #.+)?$`) });

// What can be opened over a channel, by its name: each with the message "Thank you!" in view.
export const DIALOGS = {
  'Create a channel': (page) => page.locator('#new-channel-button').click(),
  'Your name': (page) => fromAccountMenu(page, '#name-button'),
  Cluster: (page) => page.locator('#cluster-button').click(),
  'Details of': (page) => page.locator('#details-button').click(),
  Keys: (page) => page.keyboard.press('Control+/'),
  Bo: (page) => page.evaluate(() => { window.location.hash = '#/@Bo'; }),
  'Earlier versions': (page) => act(page.locator('#messages li', { hasText: 'Thank you!' }), 'Earlier versions'),
};
