/** The certificates of a TLS listener as a TLS server uses them, and a copy of them for another thread. */
import { createSecureContext, type SecureContext, type TlsOptions } from 'node:tls'
import type { TlsConfig } from '@warren/config'

export type ClientRules = Pick<TlsConfig, 'asksCertificate' | 'needsCertificate' | 'depth'>

export interface ListenerCertificates {
  readonly config: ClientRules
  readonly current: { readonly options: TlsOptions }
  readonly hosts: Pick<HostContexts, 'size' | 'choose'>
  /** Calls `use` with each renewed default certificate. Returns a function that unsubscribes. */
  onRenewed(use: (certificate: { readonly options: TlsOptions }) => void): () => void
  /** Receives the fingerprints in the chain of a client that has been verified. */
  noteClientChain(fingerprints: ReadonlySet<string>): void
}

/** Plain data, which `postMessage` can copy. */
export interface CertificateSnapshot {
  readonly config: ClientRules
  readonly options: TlsOptions
  /** By server name, in lower case. */
  readonly hosts: ReadonlyMap<string, TlsOptions>
}

/** Certificates selected by server name (SNI). A client that names no configured host gets the listener's default. */
export class HostContexts {
  readonly #options = new Map<string, TlsOptions>()
  readonly #contexts = new Map<string, SecureContext>()

  get size(): number {
    return this.#options.size
  }

  get options(): ReadonlyMap<string, TlsOptions> {
    return this.#options
  }

  set(host: string, options: TlsOptions): void {
    this.#options.set(host, options)
    this.#contexts.delete(host)
  }

  /** As `SNICallback` of a server. */
  readonly choose = (host: string, done: (error: Error | null, context?: SecureContext) => void): void => {
    const name = host.toLowerCase()
    const options = this.#options.get(name)
    if (options === undefined) {
      done(null)
      return
    }
    const context = this.#contexts.get(name) ?? createSecureContext(options)
    this.#contexts.set(name, context)
    done(null, context)
  }
}

export class CertificateCopy implements ListenerCertificates {
  readonly config: ClientRules
  readonly hosts = new HostContexts()
  readonly noteClientChain: ListenerCertificates['noteClientChain']
  current: ListenerCertificates['current'] = { options: {} }
  readonly #users = new Set<Parameters<ListenerCertificates['onRenewed']>[0]>()

  constructor(snapshot: CertificateSnapshot, noteClientChain: ListenerCertificates['noteClientChain']) {
    this.config = snapshot.config
    this.noteClientChain = noteClientChain
    this.renew(snapshot)
  }

  renew({ options, hosts }: CertificateSnapshot): void {
    for (const [host, hostOptions] of hosts) this.hosts.set(host, hostOptions)
    // A copied buffer arrives as a plain array of bytes.
    this.current = {
      options: { ...options, ...(options.ticketKeys && { ticketKeys: Buffer.from(options.ticketKeys) }) },
    }
    for (const use of this.#users) use(this.current)
  }

  onRenewed(use: (certificate: { readonly options: TlsOptions }) => void): () => void {
    this.#users.add(use)
    return () => void this.#users.delete(use)
  }
}
