/** Generates unguessable names: a prefix and 22 characters of base64url, as in RabbitMQ. */
import type { Secrets } from '@warren/kernel'

const SECRET_BYTES = 16

export function randomName(prefix: string, secrets: Secrets): string {
  const bytes = Buffer.alloc(SECRET_BYTES)
  secrets.fill(bytes)
  return `${prefix}${bytes.toString('base64url')}`
}
