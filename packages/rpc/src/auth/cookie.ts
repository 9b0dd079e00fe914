/**
 * The secret that all nodes and ctl users of a cluster share. It proves who belongs; it is never logged, and sent only to be replaced: then
 * sealed with the one before. While that happens, both are taken.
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

const CIPHER = 'aes-256-gcm'
const KEY_BYTES = 32
const NONCE_BYTES = 12
const TAG_BYTES = 16

export class Cookie {
  #secret: Uint8Array
  #other: Uint8Array | undefined = undefined

  /** The bytes of the cookie file, without surrounding white space. */
  constructor(secret: Uint8Array) {
    this.#secret = trim(secret)
  }

  get isEmpty(): boolean {
    return this.#secret.length === 0
  }

  /** For those who dial by themselves. */
  get secret(): Uint8Array {
    return this.#secret
  }

  /** For operators to compare, as `erlang_cookie_hash` prints it. */
  get hash(): string {
    return createHash('md5').update(this.#secret).digest('base64')
  }

  /** Takes proofs by this one besides, from now on; undefined: by its own alone. */
  alsoTake(secret: Uint8Array | undefined): void {
    this.#other = secret
  }

  /** Proves with this one from now on, and still takes the one before. */
  turnTo(secret: Uint8Array): void {
    if (Buffer.from(secret).equals(this.#secret)) return
    this.#other = this.#secret
    this.#secret = secret
  }

  /** Over what both sides said so far; the role keeps one side's proof from being sent back as the other's. */
  prove(role: ProofRole, hello: Uint8Array, challenge: Uint8Array): Uint8Array {
    return proofBy(this.#secret, role, hello, challenge)
  }

  /** In constant time. */
  isProof(proof: Uint8Array, role: ProofRole, hello: Uint8Array, challenge: Uint8Array): boolean {
    return this.#provenBy(proof, role, hello, challenge) !== undefined
  }

  /** The listener's own proof for a dialer that has given a right one, by the secret that the dialer knows. */
  answer(proof: Uint8Array, hello: Uint8Array, challenge: Uint8Array): Uint8Array | undefined {
    const secret = this.#provenBy(proof, 'dialer', hello, challenge)
    return secret && proofBy(secret, 'listener', hello, challenge)
  }

  /** For whoever has the same cookie. */
  seal(text: Uint8Array): string {
    const nonce = randomBytes(NONCE_BYTES)
    const cipher = createCipheriv(CIPHER, sealingKey(this.#secret), nonce)
    const sealed = Buffer.concat([cipher.update(text), cipher.final()])
    return Buffer.concat([nonce, cipher.getAuthTag(), sealed]).toString('base64')
  }

  /** Undefined when it was sealed by somebody with another one. */
  unseal(sealed: string): Uint8Array | undefined {
    const bytes = Buffer.from(sealed, 'base64')
    const [nonce, tag] = [bytes.subarray(0, NONCE_BYTES), bytes.subarray(NONCE_BYTES, NONCE_BYTES + TAG_BYTES)]
    if (tag.length < TAG_BYTES) return undefined
    for (const secret of this.#taken()) {
      const decipher = createDecipheriv(CIPHER, sealingKey(secret), nonce, { authTagLength: TAG_BYTES }).setAuthTag(tag)
      try {
        return Buffer.concat([decipher.update(bytes.subarray(NONCE_BYTES + TAG_BYTES)), decipher.final()])
      } catch {
        // Sealed with another secret than this: the next may fit.
      }
    }
    return undefined
  }

  #taken(): readonly Uint8Array[] {
    return this.#other === undefined ? [this.#secret] : [this.#secret, this.#other]
  }

  #provenBy(proof: Uint8Array, role: ProofRole, hello: Uint8Array, challenge: Uint8Array): Uint8Array | undefined {
    return this.#taken().find((secret) => {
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
