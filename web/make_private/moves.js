// The new id of a channel that was made private, which the cluster tells only to its members.

/**
 * Empty for any other error. That of an upload comes over HTTP, where the key is `channel_id`.
 * @param {{reason?: string, data?: Record<string, any>} | undefined} error
 * @returns {string}
 */
export const movedTo = (error) =>
  (error?.reason === 'CHANNEL_MOVED' && (error.data?.channelId ?? error.data?.channel_id)) || '';
