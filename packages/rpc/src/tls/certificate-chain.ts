/** Finds the certificates that one certificate depends on, in files that may also hold unrelated ones. */
import type { X509Certificate } from 'node:crypto'
import { nameLine } from './tls-texts.ts'

/** The certificate of a chain that expires first. From then on, the whole chain is invalid. */
export interface ChainExpiry {
  readonly expiresAtMs: number
  /** `CN=Example Intermediate CA` */
  readonly expiringSubject: string
}

interface Chain {
  /** From the own certificate up to, but not including, the root CA. */
  readonly sent: readonly X509Certificate[]
  /** Includes the root CA, if a file has it. */
  readonly expiry: ChainExpiry
}

/**
 * `given` are the certificates of `certfile`, and `authorities` those of `cacertfile`, in any order. A bundle may hold a
 * renewed CA beside its former certificate, and the one that expires later applies.
 */
export function chainOf(
  own: X509Certificate,
  given: readonly X509Certificate[],
  authorities: readonly X509Certificate[],
): Chain {
  const known = [...latestFirst(given), ...latestFirst(authorities)]
  const rest = new Set(known.filter((certificate) => !isSelfIssued(certificate)))
  const sent = [own]
  let last = own
  for (;;) {
    rest.delete(last)
    const issuer = issuerOf(last, [...rest])
    if (issuer === undefined) break
    sent.push(issuer)
    last = issuer
  }
  const root = issuerOf(last, latestFirst(known.filter(isSelfIssued)))
  return { sent, expiry: firstExpiry(expiryOf(own), ...[...sent, ...(root ? [root] : [])].map(expiryOf)) }
}

export function expiryOf({ validTo, subject }: X509Certificate): ChainExpiry {
  return { expiresAtMs: Date.parse(validTo), expiringSubject: nameLine(subject) }
}

export function firstExpiry(one: ChainExpiry, ...others: readonly ChainExpiry[]): ChainExpiry {
  const first = others.reduce((left, right) => (right.expiresAtMs < left.expiresAtMs ? right : left), one)
  return { expiresAtMs: first.expiresAtMs, expiringSubject: first.expiringSubject }
}

export function latestFirst(certificates: readonly X509Certificate[]): readonly X509Certificate[] {
  return certificates.toSorted((left, right) => Date.parse(right.validTo) - Date.parse(left.validTo))
}

function issuerOf(certificate: X509Certificate, candidates: readonly X509Certificate[]): X509Certificate | undefined {
  return candidates.find((candidate) => certificate.checkIssued(candidate) && certificate.verify(candidate.publicKey))
}

function isSelfIssued(certificate: X509Certificate): boolean {
  return certificate.checkIssued(certificate)
}
