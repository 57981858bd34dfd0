// A team with an application: its JWT key, its back end, and its end users.
import { Team, bearer } from './accounts.mjs';

/** Lines for the option `auth` of Team and sharedTeam(): the roles of the back end and of the staff. */
export const APPLICATION_ROLES = `    backend: {conversations: [create, access]}
    agent: {channels: {"*": [read, send]}, conversations: [create]}
`;

/** @typedef {{authorization: string}} Header */

/**
 * Configures a team with those roles, and does not start it.
 * @param {{auth?: string} & Record<string, unknown>} [options] those of Team.create()
 */
export const createApplicationTeam = ({ auth = '', ...options } = {}) =>
  Team.create({ ...options, auth: `${APPLICATION_ROLES}${auth}` });

/**
 * The JWT of the back end, whose subject is `backend`.
 * @param {Team} team
 * @returns {string}
 */
export const backendToken = (team) => team.issuer.token('backend', ['backend']);

/**
 * A JWT that never acts as anybody but the end user, and creates the account if it is missing.
 * @param {Team} team
 * @param {string} subject
 * @param {Record<string, unknown>} [claims] such as `name`
 * @returns {string}
 */
export const endUserToken = (team, subject, claims = {}) =>
  team.issuer.token(subject, undefined, { end_user: true, ...claims });

/**
 * Calls a method as the back end.
 * @param {Team} team
 * @param {string} method
 * @param {object} [request]
 */
export const callAsBackend = (team, method, request) => team.call(bearer(backendToken(team)), method, request);

/**
 * Creates an end user with SetEndUser.
 * @param {Team} team
 * @param {string} subject
 * @param {{displayName?: string, metadata?: Record<string, string>}} [fields]
 * @returns {Promise<{userId: string, subject: string, token: string, header: Header}>}
 */
export async function addEndUser(team, subject, fields = {}) {
  const { user } = await callAsBackend(team, 'SetEndUser', { subject, ...fields });
  const token = endUserToken(team, subject);
  return { userId: user.userId, subject, token, header: bearer(token) };
}

/**
 * Creates a private channel that the back end owns.
 * @param {Team} team
 * @param {string[]} memberIds
 * @param {object} [fields] more of CreatePrivateChannel
 * @returns {Promise<string>} its id
 */
export async function createRoom(team, memberIds, fields = {}) {
  const { channel } = await callAsBackend(team, 'CreatePrivateChannel', { name: 'room', memberIds, ...fields });
  return channel.channelId;
}
