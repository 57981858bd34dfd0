// Stands in for your application's own users and sessions.
import { createHash, randomBytes, timingSafeEqual } from 'node:crypto';

const newSecret = () => randomBytes(12).toString('base64url');
/** @param {string} text */
const digest = (text) => createHash('sha256').update(text).digest();

export const passwords = new Map(['ann', 'bob', 'eve'].map((name) => [name, newSecret()]));
const sessions = new Map([...passwords.keys()].map((name) => [name, newSecret()]));

/** Returns the user's session, if the password is right. @param {string} name @param {string} password */
export function logIn(name, password) {
  const expected = passwords.get(name);
  return expected && timingSafeEqual(digest(expected), digest(password)) ? sessions.get(name) : undefined;
}

/** @param {string} session */
export const userOf = (session) => [...sessions].find(([, own]) => timingSafeEqual(digest(own), digest(session)))?.[0];
