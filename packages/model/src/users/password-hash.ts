/** RabbitMQ's salted password hash: base64 of a 4-byte salt and the SHA-256 of salt and password. */

/** Returns 32 bytes. It is injected because this package cannot import `crypto`. */
type Sha256 = (bytes: Uint8Array) => Uint8Array

export const SALT_BYTES = 4
const DIGEST_BYTES = 32

/** `salt` is `SALT_BYTES` random bytes. */
export function hashPassword(password: string, salt: Uint8Array, sha256: Sha256): string {
  return Buffer.concat([salt, digest(password, salt, sha256)]).toString('base64')
}

/** Compares in constant time. The empty password and the empty hash never verify. */
export function verifyPassword(passwordHash: string, password: string, sha256: Sha256): boolean {
  if (password === '' || !isPasswordHash(passwordHash)) return false
  const stored = Buffer.from(passwordHash, 'base64')
  const salt = stored.subarray(0, SALT_BYTES)
  const computed = digest(password, salt, sha256)
  let difference = 0
  for (let i = 0; i < DIGEST_BYTES; i += 1) difference |= (stored[SALT_BYTES + i] ?? 0) ^ (computed[i] ?? 0)
  return difference === 0
}

/** True if the text has the format of a password hash. */
export function isPasswordHash(text: string): boolean {
  const bytes = Buffer.from(text, 'base64')
  return bytes.length === SALT_BYTES + DIGEST_BYTES && bytes.toString('base64') === text
}

function digest(password: string, salt: Uint8Array, sha256: Sha256): Uint8Array {
  return sha256(Buffer.concat([salt, Buffer.from(password)]))
}
