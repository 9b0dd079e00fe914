/** RabbitMQ's password hash is base64 of a 4-byte salt and the digest, so its length identifies the algorithm. */

const SALT_BYTES = 4
const ALGORITHMS: Readonly<Record<number, 'md5' | 'sha256' | 'sha512'>> = { 16: 'md5', 32: 'sha256', 64: 'sha512' }

/** Undefined for a text that is not such a hash. A user without a password counts as sha256. */
export function hashingAlgorithm(passwordHash: string): 'md5' | 'sha256' | 'sha512' | undefined {
  if (passwordHash === '') return 'sha256'
  const bytes = Buffer.from(passwordHash, 'base64')
  return bytes.toString('base64') === passwordHash ? ALGORITHMS[bytes.length - SALT_BYTES] : undefined
}
