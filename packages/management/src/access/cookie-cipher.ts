/** Encrypts cookies with a key that all nodes share, so that no node has to store sessions. */
import { createCipheriv, createDecipheriv, randomBytes, scrypt } from 'node:crypto'
import { deflateRawSync, inflateRawSync } from 'node:zlib'

const KEY_BYTES = 32
const CIPHER = 'aes-256-gcm'
const IV_BYTES = 12
const TAG_BYTES = 16
/** Browsers drop a cookie of more than 4,096 bytes. */
export const COOKIE_LENGTH_MAX = 3_900

export class CookieCipher {
  readonly #secret: () => Uint8Array
  #key: Promise<Buffer> | undefined
  /** The secret from which `#key` was derived. */
  #keySecret: Uint8Array | undefined

  /** `secret` is shared by the nodes of the cluster. */
  constructor(secret: () => Uint8Array) {
    this.#secret = secret
  }

  /** The derivation is slow, so that a user cannot find the cluster's secret from a cookie by brute force. */
  key(): Promise<Buffer> {
    const secret = this.#secret()
    if (secret !== this.#keySecret) this.#key = undefined
    this.#keySecret = secret
    this.#key ??= new Promise((resolve, reject) => {
      scrypt(secret, 'warren console session 1', KEY_BYTES, (error, key) =>
        error === null ? resolve(key) : reject(error),
      )
    })
    return this.#key
  }

  /** Returns base64url. Decryption succeeds only with the same `purpose`. */
  async encrypt(text: string, purpose: string): Promise<string> {
    const iv = randomBytes(IV_BYTES)
    const cipher = createCipheriv(CIPHER, await this.key(), iv).setAAD(Buffer.from(purpose))
    // A token is base64 already. Compression offsets the growth from encoding it again.
    const encrypted = Buffer.concat([cipher.update(deflateRawSync(text)), cipher.final()])
    return Buffer.concat([iv, cipher.getAuthTag(), encrypted]).toString('base64url')
  }

  /** Returns undefined unless this cluster encrypted the value for the same purpose. */
  async decrypt(value: string, purpose: string): Promise<string | undefined> {
    const encrypted = Buffer.from(value, 'base64url')
    const contentAt = IV_BYTES + TAG_BYTES
    if (encrypted.length <= contentAt) return undefined
    const decipher = createDecipheriv(CIPHER, await this.key(), encrypted.subarray(0, IV_BYTES))
    decipher.setAAD(Buffer.from(purpose)).setAuthTag(encrypted.subarray(IV_BYTES, contentAt))
    try {
      const compressed = Buffer.concat([decipher.update(encrypted.subarray(contentAt)), decipher.final()])
      return inflateRawSync(compressed).toString()
    } catch {
      return undefined
    }
  }
}
