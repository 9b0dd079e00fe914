/**
 * RabbitMQ's password hash (rabbit_password_hashing_sha256): base64 of a 4-byte salt and sha256(salt + UTF-8 password).
 * Imported hashes may use RabbitMQ's other algorithms, which the length of the digest identifies.
 */
import { createHash, randomBytes, timingSafeEqual } from 'node:crypto'
import type { PasswordHash } from '@warren/auth'

const SALT_BYTES = 4
const DIGESTS: Readonly<Record<number, string>> = { 16: 'md5', 32: 'sha256', 64: 'sha512' }

export const NODE_PASSWORD_HASH: PasswordHash = {
  verify(storedHash: string, password: string): boolean {
    const stored = Buffer.from(storedHash, 'base64')
    const algorithm = DIGESTS[stored.length - SALT_BYTES]
    if (algorithm === undefined) return false
    return timingSafeEqual(stored.subarray(SALT_BYTES), digest(stored.subarray(0, SALT_BYTES), password, algorithm))
  },
}

/** A new hash of `password` with a random salt. */
export function hashPassword(password: string, algorithm: 'sha256' | 'sha512' = 'sha256'): string {
  const salt = randomBytes(SALT_BYTES)
  return Buffer.concat([salt, digest(salt, password, algorithm)]).toString('base64')
}

function digest(salt: Uint8Array, password: string, algorithm: string): Buffer {
  return createHash(algorithm).update(salt).update(password, 'utf8').digest()
}
