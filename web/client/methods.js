// What the client knows about each method: whether it only reads, may be repeated, or needs no token.

// Generated from proto/ by ./do generate. DO NOT EDIT.
// prettier-ignore
export const READS = new Set([
  'Discover', 'FindChannelName', 'FindImported', 'GetActivity', 'GetAssistantThreads', 'GetAvatar', 'GetCall',
  'GetEmoji', 'GetEndUser', 'GetHold', 'GetInteraction', 'GetLoginOptions', 'GetLogo', 'GetMailStatus',
  'GetNotifications', 'GetOnline', 'GetOrganization', 'GetPresence', 'GetProvisioningStatus', 'GetRetentionPolicy',
  'GetThreads', 'GetUsers', 'GetViews', 'ListAdminEvents', 'ListApps', 'ListChannelMembers', 'ListChannels',
  'ListCommands', 'ListConversations', 'ListEmoji', 'ListFileUsage', 'ListGroups', 'ListHandovers', 'ListHolds',
  'ListHooks', 'ListInbox', 'ListKeys', 'ListPins', 'ListPreferences', 'ListProvisionedGroups', 'ListProvisionedUsers',
  'ListScheduled', 'ListThreads', 'ListTokens', 'ListTrash', 'ListUnread', 'ListUsers', 'PreviewLink',
  'PreviewRetentionPolicy', 'Read', 'ReadCalls', 'ReadHistory', 'ReadInteraction', 'ReadRelated', 'ReadReplies',
  'ReadStreams', 'ReadThread', 'SearchMessages', 'Status', 'SuggestUserId', 'TestCalls', 'WaitForCall', 'WhoAmI',
]);
// prettier-ignore
export const IDEMPOTENT = new Set([
  'DeclineCall', 'DiscardUpload', 'FinalizeUpgrade', 'FollowThread', 'GetPushKey', 'ImportChannel', 'ImportMessages',
  'ImportUser', 'JoinChannel', 'LeaveCall', 'LeaveChannel', 'Login', 'MarkRead', 'OpenDirect', 'RegisterPush',
  'SetChannelSettings', 'SetPreference', 'UnregisterPush',
]);
// End of the generated part.

// A late repeat of these can undo a later change, but programs rely on their being repeated.
const ALSO_REPEATED = new Set(['PurgeChannel', 'UpdateChannel']);
const REPEATED_BY_ID = new Set([
  'AppendStream',
  'OpenHome',
  'PressButton',
  'RunCommand',
  'RunShortcut',
  'SendMessage',
  'StartAssistantThread',
  'StopStream',
  'UseElement',
  'UseView',
]);
export const WITHOUT_TOKEN = new Set(['Login', 'Register', 'SuggestUserId']);
// These need no login either, but use the client's connection if it is open.
export const ALSO_WITHOUT_TOKEN = new Set([
  'ConfirmEmail',
  'GetLoginOptions',
  'GetLogo',
  'GetOrganization',
  'RequestPasswordReset',
  'StopMail',
]);

/** @param {string} method */
export const isReading = (method) => READS.has(method) || method === 'Subscribe' || method === 'WatchChannels';

/**
 * Returns whether this call may be repeated without a visible effect.
 * @param {string} method
 * @param {any} params
 */
export function isRepeatable(method, params) {
  if (method === 'Login') return !(params?.secondFactor || params?.second_factor); // a code works only once
  if (READS.has(method) || IDEMPOTENT.has(method) || ALSO_REPEATED.has(method)) return true;
  if (REPEATED_BY_ID.has(method)) return Boolean(params?.clientMessageId);
  if (method === 'ScheduleMessage') return Boolean(params?.message?.clientMessageId);
  if (method === 'SendMessages')
    return Boolean(params?.messages?.every?.((/** @type {any} */ message) => message?.clientMessageId));
  if (['SetView', 'CreatePrivateChannel', 'JoinCall'].includes(method)) return Boolean(params?.requestId);
  if (method === 'PostToHook') return Boolean(params?.idempotencyKey);
  if (method === 'CreateChannel') return Boolean(params?.channelId);
  return false;
}

/**
 * Returns how long a read asks the node to wait for a change.
 * @param {any} params
 */
export const waitOf = (params) => Number(params?.waitMs) || 0;
