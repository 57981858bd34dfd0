// Generated from the METHOD() rows by ./do generate. DO NOT EDIT.
// The methods that held_calls.js holds. node/dispatch/handler.h explains their flags.
import { t } from '../languages/translate.js';

// prettier-ignore
export const OF_BOTS = ['PressButton', 'RunCommand', 'RunShortcut', 'UseElement', 'UseView']; // not translated: METHOD_ASKS_APP
// prettier-ignore
export const IRREVERSIBLE = ['DeleteChannel', 'DeleteEmoji', 'EraseUser', 'FinalizeUpgrade', 'MakeChannelPrivate', 'PurgeChannel', 'ReleaseHold', 'SetHold']; // not translated: METHOD_IRREVERSIBLE
// prettier-ignore
export const OF_MEMBERS = ['AddChannelMembers', 'RemoveChannelMember']; // not translated: METHOD_CHANGES_MEMBERS
// prettier-ignore
export const ANONYMOUS = ['ConfirmEmail', 'Login', 'Register', 'RequestPasswordReset']; // not translated: METHOD_OPEN

/** What the user sees while a call waits, by method. */
// prettier-ignore
export const LABELS = new Map(Object.entries({
  'ArchiveChannel SetChannelDefault SetChannelOwner SetChannelPolicy UpdateChannel': t('Changing a channel'),
  'DeleteGroup SetGroup SetGroupChannels': t('Changing a group'),
  'BeginTotp ConfirmTotp RemoveTotp': t('Changing a second factor'),
  'AdoptHook CreateIncomingHook CreateOutgoingHook DeleteHook': t('Changing a webhook'),
  'AddChannelMembers ConnectIdentity LinkIdentity RemoveChannelMember SetAvatar SetEndUser SetGuest SetRoles': t('Changing an account'),
  'DeleteEmoji SetEmoji': t('Changing an emoji'),
  'ReleaseHold SetHold SetLinkPreviews SetLinks SetOrganization SetRetentionPolicy': t('Changing the organization'),
  'CancelScheduled ScheduleMessage': t('Changing what is scheduled'),
  'ConfirmEmail SetEmail': t('Changing your email address'),
  'ChangePassword RequestPasswordReset': t('Changing your password'),
  'CreateChannel CreatePrivateChannel': t('Creating a channel'),
  'CreateToken': t('Creating a token'),
  'CreateInvite': t('Creating an invite'),
  'DeleteChannel TrashChannel': t('Deleting a channel'),
  'SetDisabled': t('Disabling or enabling an account'),
  'EraseUser': t('Erasing an account'),
  'FinalizeUpgrade': t('Finalizing the upgrade'),
  'ConfirmLogin Login Register': t('Logging in'),
  'MakeChannelPrivate': t('Making a channel private'),
  'PressButton': t('Pressing a button'),
  'PurgeChannel': t('Removing messages'),
  'RestoreChannel': t('Restoring a channel'),
  'RevokeToken': t('Revoking access'),
  'RunCommand': t('Running a command'),
  'TestMail TestPush': t('Sending a test'),
  'AdoptToken CreateBot SetAppFeatures SetCommands': t('Setting up a bot'),
  'TakeBackup': t('Taking a backup'),
  'RunShortcut StartAssistantThread UseElement UseView': t('Using an app'),
}).flatMap(([methods, label]) => methods.split(' ').map((method) => [method, label])));
