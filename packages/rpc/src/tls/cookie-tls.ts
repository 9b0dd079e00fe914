/**
 * TLS 1.3 with a pre-shared key that is derived from the cookie (RFC 8446 §2.2, decision 0140). OpenSSL always combines the
 * key with an ephemeral key exchange, so a cookie that leaks later does not decrypt recorded traffic.
 */
import { constants, hkdfSync, randomBytes, timingSafeEqual } from 'node:crypto'
import type { ConnectionOptions, SecureContextOptions } from 'node:tls'
import type { Cookie } from '../auth/cookie.ts'
import { CERTIFICATE_REQUIRED_TEXT } from './tls-texts.ts'

/**
 * Whether connections between machines may be unencrypted, unless certificates are in use.
 *
 * - `required`: never.
 * - `off`: unless the other side requires encryption.
 */
export type Encryption = 'required' | 'off'

/** The hash of such a key is SHA-256 (RFC 8446 §4.2.11). The empty `ca` replaces the system's CAs. */
export const COOKIE_CONTEXT: SecureContextOptions = {
  minVersion: 'TLSv1.3',
  ciphers: 'TLS_AES_128_GCM_SHA256',
  ca: [],
  secureOptions: constants.SSL_OP_NO_TICKET,
}

const IDENTITY_PREFIX = 'warren-cookie-1:'
const FINGERPRINT_BYTES = 16
const KEY_BYTES = 32

export function cookieDialOptions({ secret }: Cookie): ConnectionOptions {
  return {
    ...COOKIE_CONTEXT,
    pskCallback: () => ({ identity: identityOf(secret), psk: keyOf(secret) }),
    // A server can ignore the key and present a certificate, which proves nothing about the cookie.
    rejectUnauthorized: true,
    checkServerIdentity: () => new Error(CERTIFICATE_REQUIRED_TEXT),
  }
}

/** False for a session ticket, which a dialer offers in the same place. */
export function isCookieIdentity(identity: string): boolean {
  return identity.startsWith(IDENTITY_PREFIX)
}

/**
 * The listener's key for a dialer's identity. An unknown cookie gets a random key, so that the handshake fails with the
 * alert for a wrong key, and does not continue with the listener's certificate.
 */
export function listenerKey(cookie: Cookie, identity: string): { readonly key: Uint8Array; readonly isKnown: boolean } {
  const offered = Buffer.from(identity)
  const secret = cookie.acceptedSecrets.find((each) => {
    const expected = Buffer.from(identityOf(each))
    return offered.length === expected.length && timingSafeEqual(offered, expected)
  })
  return secret === undefined ? { key: randomBytes(KEY_BYTES), isKnown: false } : { key: keyOf(secret), isKnown: true }
}

/** Tells the listener which of the two cookies of a rotation the dialer has. */
function identityOf(secret: Uint8Array): string {
  const fingerprint = hkdfSync('sha256', secret, '', 'warren cookie 1 tls identity', FINGERPRINT_BYTES)
  return IDENTITY_PREFIX + Buffer.from(fingerprint).toString('hex')
}

function keyOf(secret: Uint8Array): Uint8Array {
  return new Uint8Array(hkdfSync('sha256', secret, '', 'warren cookie 1 tls key', KEY_BYTES))
}
