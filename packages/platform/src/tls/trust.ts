/** Trusted CAs and certificate chains, for both incoming and outgoing TLS. */
import tls, { type DetailedPeerCertificate } from 'node:tls'

/**
 * The CAs to trust when no cacertfile is configured. By itself Node trusts only its bundled list and
 * NODE_EXTRA_CA_CERTS, which leaves out a company CA that was installed in the operating system.
 */
export function systemAuthorities(): readonly string[] {
  return [...new Set([...tls.getCACertificates('system'), ...tls.getCACertificates('default')])]
}

/** The number of CAs between a peer's certificate and the trusted root: what the `depth` option limits. */
export function intermediateCount(certificate: DetailedPeerCertificate): number {
  return Math.max(0, peerChain(certificate).size - 2)
}

/** The fingerprints from a peer's certificate up to the trusted root. */
export function peerChain(certificate: DetailedPeerCertificate): ReadonlySet<string> {
  const visited = new Set<string>()
  // A root is its own issuer.
  for (let each = certificate; each !== undefined && !visited.has(each.fingerprint256); each = each.issuerCertificate) {
    visited.add(each.fingerprint256)
  }
  return visited
}
