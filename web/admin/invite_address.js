// Writes the link that accounts/invite_link.js reads.

/**
 * @param {import('../accounts/invite_link.js').Invite} invite
 * @param {unknown} publicUrl from hello; without it, the link uses the address of this document
 */
export function inviteLink({ code, userId }, publicUrl) {
  const link = publicUrl ? new URL('.', String(publicUrl)) : new URL('../', import.meta.url);
  link.hash = `invite=${encodeURIComponent(code)}${userId ? `&user=${encodeURIComponent(userId)}` : ''}`;
  return link.href;
}
