// An authenticator app, and accounts that use one.
import { createHmac } from 'node:crypto';
import { PASSWORD } from './logins.mjs';

/** Returns the code of a base32 secret, so many steps from now. */
export function totp(secret, steps = 0) {
  const bits = [...secret]
    .map((letter) => 'ABCDEFGHIJKLMNOPQRSTUVWXYZ234567'.indexOf(letter).toString(2).padStart(5, '0'))
    .join('');
  const key = Buffer.from(bits.match(/.{8}/g).map((byte) => parseInt(byte, 2)));
  const counter = Buffer.alloc(8);
  counter.writeBigUInt64BE(BigInt(Math.floor(Date.now() / 30000) + steps));
  const mac = createHmac('sha1', key).update(counter).digest();
  return String((mac.readUInt32BE(mac[19] & 15) & 0x7fffffff) % 1e6).padStart(6, '0');
}

/** `call` takes a method and a request. Resolves to the secret, the code that was used, and the recovery codes. */
export async function enableTotp(call) {
  const { secret } = await call('BeginTotp', { password: PASSWORD });
  const code = totp(secret);
  return { secret, code, recoveryCodes: (await call('ConfirmTotp', { code })).recoveryCodes };
}
