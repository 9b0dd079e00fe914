/**
 * The secret that all nodes and ctl users of a cluster share. It is never logged or sent, except that during a rotation
 * the new cookie is sent encrypted with the old one. Both are accepted while the rotation lasts.
 */
import {
  createCipheriv,
  createDecipheriv,
  createHash,
  createHmac,
  hkdfSync,
  randomBytes,
  timingSafeEqual,
} from 'node:crypto'

type ProofRole = 'dialer' | 'listener'

export const COOKIE_MISMATCH_TEXT = 'cookie mismatch'

const CIPHER = 'aes-256-gcm'
const KEY_BYTES = 32
const NONCE_BYTES = 12
const TAG_BYTES = 16

export class Cookie {
  #secret: Uint8Array
  #other: Uint8Array | undefined = undefined

  /** `secret` is the content of the cookie file. Surrounding white space is ignored. */
  constructor(secret: Uint8Array) {
    this.#secret = trim(secret)
  }

  get isEmpty(): boolean {
    return this.#secret.length === 0
  }

  get secret(): Uint8Array {
    return this.#secret
  }

  /** The current secret, and during a rotation the other one. */
  get acceptedSecrets(): readonly Uint8Array[] {
    return this.#other === undefined ? [this.#secret] : [this.#secret, this.#other]
  }

  /** The hash that `erlang_cookie_hash` prints. */
  get hash(): string {
    return createHash('md5').update(this.#secret).digest('base64')
  }

  /** Also accepts proofs made with `secret`. Undefined accepts only the current secret again. */
  alsoTake(secret: Uint8Array | undefined): void {
    this.#other = secret
  }

  /** Makes `secret` the current secret, and still accepts the previous one. */
  turnTo(secret: Uint8Array): void {
    if (Buffer.from(secret).equals(this.#secret)) return
    this.#other = this.#secret
    this.#secret = secret
  }

  /** Signs the hello and the challenge. The role prevents one side's proof from being reflected as the other's. */
  prove(role: ProofRole, hello: Uint8Array, challenge: Uint8Array): Uint8Array {
    return proofBy(this.#secret, role, hello, challenge)
  }

  /** Compares in constant time. */
  isProof(proof: Uint8Array, role: ProofRole, hello: Uint8Array, challenge: Uint8Array): boolean {
    return this.#provenBy(proof, role, hello, challenge) !== undefined
  }

  /**
   * Verifies a dialer's proof and returns the listener's proof, made with the same secret. Undefined if it is wrong.
   */
  answer(proof: Uint8Array, hello: Uint8Array, challenge: Uint8Array): Uint8Array | undefined {
    const secret = this.#provenBy(proof, 'dialer', hello, challenge)
    return secret && proofBy(secret, 'listener', hello, challenge)
  }

  /** Encrypts `text` for a holder of the same cookie. */
  seal(text: Uint8Array): string {
    const nonce = randomBytes(NONCE_BYTES)
    const cipher = createCipheriv(CIPHER, sealingKey(this.#secret), nonce)
    const sealed = Buffer.concat([cipher.update(text), cipher.final()])
    return Buffer.concat([nonce, cipher.getAuthTag(), sealed]).toString('base64')
  }

  /** Returns undefined if the text was sealed with a different cookie. */
  unseal(sealed: string): Uint8Array | undefined {
    const bytes = Buffer.from(sealed, 'base64')
    const [nonce, tag] = [bytes.subarray(0, NONCE_BYTES), bytes.subarray(NONCE_BYTES, NONCE_BYTES + TAG_BYTES)]
    if (tag.length < TAG_BYTES) return undefined
    for (const secret of this.acceptedSecrets) {
      const decipher = createDecipheriv(CIPHER, sealingKey(secret), nonce, { authTagLength: TAG_BYTES }).setAuthTag(tag)
      try {
        return Buffer.concat([decipher.update(bytes.subarray(NONCE_BYTES + TAG_BYTES)), decipher.final()])
      } catch {
        // The other accepted secret may match.
      }
    }
    return undefined
  }

  #provenBy(proof: Uint8Array, role: ProofRole, hello: Uint8Array, challenge: Uint8Array): Uint8Array | undefined {
    return this.acceptedSecrets.find((secret) => {
      const expected = proofBy(secret, role, hello, challenge)
      return proof.length === expected.length && timingSafeEqual(proof, expected)
    })
  }
}

function proofBy(secret: Uint8Array, role: ProofRole, hello: Uint8Array, challenge: Uint8Array): Uint8Array {
  const hmac = createHmac('sha256', secret)
  hmac.update(`warren peer 1 ${role}\0`)
  for (const part of [hello, challenge]) {
    const length = Buffer.allocUnsafe(4)
    length.writeUInt32BE(part.length)
    hmac.update(length)
    hmac.update(part)
  }
  return hmac.digest()
}

function sealingKey(secret: Uint8Array): Uint8Array {
  return new Uint8Array(hkdfSync('sha256', secret, '', 'warren cookie 1 seal', KEY_BYTES))
}

function trim(secret: Uint8Array): Uint8Array {
  const isSpace = (byte: number | undefined) => byte === 0x20 || (byte !== undefined && byte >= 0x09 && byte <= 0x0d)
  let start = 0
  let end = secret.length
  while (start < end && isSpace(secret[start])) start += 1
  while (end > start && isSpace(secret[end - 1])) end -= 1
  return Buffer.from(secret.subarray(start, end))
}
