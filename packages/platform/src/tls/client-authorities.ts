/**
 * The CAs of `cacertfile` that have verified a client since the node started. Their expiry would lock these clients out,
 * whereas a bundle may also hold CAs that no client uses.
 */
import type { X509Certificate } from 'node:crypto'
import { type ChainExpiry, expiryOf, latestFirst } from '@warren/rpc'

export class ClientAuthorities {
  /** The identity of each trusted CA, by the fingerprints of its certificates. */
  #identities = new Map<string, string>()
  /** The latest expiry of each trusted CA, by its identity. */
  #expiries = new Map<string, ChainExpiry>()
  #used = new Set<string>()

  /** Replaces the trusted CAs. One that stays trusted stays in use. */
  trust(authorities: readonly X509Certificate[]): void {
    this.#identities = new Map()
    this.#expiries = new Map()
    for (const certificate of latestFirst(authorities)) {
      const identity = identityOf(certificate)
      this.#identities.set(certificate.fingerprint256, identity)
      if (!this.#expiries.has(identity)) this.#expiries.set(identity, expiryOf(certificate))
    }
    this.#used = this.#used.intersection(this.#expiries)
  }

  /** `chain` has the fingerprints of a client that has been verified. */
  note(chain: ReadonlySet<string>): void {
    for (const fingerprint of chain) {
      const identity = this.#identities.get(fingerprint)
      if (identity !== undefined) this.#used.add(identity)
    }
  }

  get expiries(): readonly ChainExpiry[] {
    return [...this.#used].flatMap((identity) => this.#expiries.get(identity) ?? [])
  }
}

/** A renewed certificate of a CA has the same subject and key, and verifies the same clients. */
function identityOf(certificate: X509Certificate): string {
  try {
    return `${certificate.subject} ${certificate.publicKey.export({ type: 'spki', format: 'pem' })}`
  } catch {
    return certificate.fingerprint256 // OpenSSL does not know the key's algorithm.
  }
}
