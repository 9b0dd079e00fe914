/**
 * The local certificate and the trusted CAs. Both sides of a connection present a certificate from a trusted CA, and
 * the dialer also checks the host name. The cookie handshake still runs inside TLS.
 *
 * The lanes, the listener and the probes of a node share one identity, so a renewal applies to all their new connections.
 */
import { constants } from 'node:crypto'
import { isIP } from 'node:net'
import {
  checkServerIdentity,
  createSecureContext,
  type PeerCertificate,
  type SecureContext,
  type SecureContextOptions,
} from 'node:tls'
import { hostMismatchText } from './tls-texts.ts'

const LOOPBACK = /^(?:127\.|::1$)/

/**
 * The steps by which a cluster switches to certificates: none, `allow`, `prefer`, `require`. Neighbouring steps work together,
 * and no failed handshake makes a node connect without its certificate.
 */
export type TlsMode = 'allow' | 'prefer' | 'require'

interface TlsIdentityParts {
  readonly mode: TlsMode
  /** The certificates and the key are PEM text. */
  readonly authorities: readonly string[]
  readonly chain: string
  readonly key: string
  readonly subject: string
  /** Of the certificate in the chain that expires first. */
  readonly expiresAtMs: number
  readonly expiringSubject: string
  readonly checksHost: boolean
  /** A node on the loopback address is on this machine, so its certificate may match this host instead. */
  readonly ownHost: string | undefined
}

interface TlsDialOptions {
  readonly secureContext: SecureContext
  readonly checkServerIdentity: typeof checkServerIdentity
  readonly servername?: string
}

export class TlsIdentity {
  #parts: TlsIdentityParts
  #contextOptions: SecureContextOptions
  #dialContext: SecureContext

  constructor(parts: TlsIdentityParts) {
    this.#parts = parts
    const { authorities, chain, key } = parts
    this.#contextOptions = { ca: [...authorities], cert: chain, key, secureOptions: constants.SSL_OP_NO_TICKET }
    this.#dialContext = createSecureContext(this.#contextOptions)
  }

  get mode(): TlsMode {
    return this.#parts.mode
  }

  get subject(): string {
    return this.#parts.subject
  }

  get expiringSubject(): string {
    return this.#parts.expiringSubject
  }

  get expiresAtMs(): number {
    return this.#parts.expiresAtMs
  }

  /** The same object until the next renewal. */
  get contextOptions(): SecureContextOptions {
    return this.#contextOptions
  }

  /** Takes over the certificate and the CAs of `renewed`. The previous CAs are no longer trusted. */
  renew(renewed: TlsIdentity): void {
    this.#parts = renewed.#parts
    this.#contextOptions = renewed.#contextOptions
    this.#dialContext = renewed.#dialContext
  }

  /** Options for a connection to `host`, which is a name or an address without brackets. */
  dialOptions(host: string): TlsDialOptions {
    return {
      secureContext: this.#dialContext,
      checkServerIdentity: this.#checkerOf(host),
      ...(isIP(host) === 0 && { servername: host }), // RFC 6066 §3 forbids an address in SNI.
    }
  }

  #checkerOf(host: string): (announced: string, certificate: PeerCertificate) => Error | undefined {
    const { checksHost, ownHost } = this.#parts
    const hosts = ownHost !== undefined && LOOPBACK.test(host) ? [host, ownHost] : [host]
    return (_announced, certificate) => {
      const isFitting = hosts.some((name) => checkServerIdentity(name, certificate) === undefined)
      return isFitting || !checksHost ? undefined : new Error(mismatchText(host, certificate))
    }
  }
}

function mismatchText(host: string, { subjectaltname, subject }: PeerCertificate): string {
  return hostMismatchText(host, subjectaltname ?? `CN=${String(subject.CN)}`)
}
