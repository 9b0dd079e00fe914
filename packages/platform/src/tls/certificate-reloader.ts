/** Holds the certificates of a TLS listener for clients, and reloads them when their files change. */
import { createSecureContext, type DetailedPeerCertificate, type SecureContext } from 'node:tls'
import type { TlsConfig } from '@warren/config'
import type { Log } from '@warren/kernel'
import { type ChainExpiry, firstExpiry } from '@warren/rpc'
import { CertificateWatch } from './certificate-watch.ts'
import { ClientAuthorities } from './client-authorities.ts'
import { filesOf } from './revocation-lists.ts'
import { readServerCertificate, type ServerCertificate } from './server-certificate.ts'

interface ReloaderOptions {
  readonly config: TlsConfig
  /** Names the listener in log lines. */
  readonly purpose: string
  readonly log: Log
  readonly pollMs?: number
}

export class CertificateReloader {
  readonly config: TlsConfig
  readonly hosts: HostCertificates
  readonly #watch: CertificateWatch<ServerCertificate>
  readonly #clientAuthorities = new ClientAuthorities()

  /** Throws an error with one line per problem in the files. */
  constructor(options: ReloaderOptions) {
    const { config, purpose, log, pollMs } = options
    const { certFile, keyFile, caCertFile, revocationLists = [] } = config
    this.hosts = new HostCertificates(options)
    this.config = config
    const opened = CertificateWatch.open({
      certFile,
      purpose,
      log,
      pollMs,
      files: () => [certFile, keyFile, caCertFile, ...revocationLists.flatMap(filesOf)],
      read: () => readServerCertificate(config),
    })
    if (!opened.ok) throw new Error(opened.error.map((text) => `TLS of the ${purpose}: ${text}`).join('\n'))
    this.#watch = opened.value
    if (!config.asksCertificate) return
    this.#clientAuthorities.trust(this.current.authorities)
    this.onRenewed(({ authorities }) => this.#clientAuthorities.trust(authorities))
  }

  /** The first expiry in the listener's own chains, and among the CAs of its clients. */
  get expiry(): ChainExpiry {
    return firstExpiry(this.current, ...this.hosts.expiries, ...this.#clientAuthorities.expiries)
  }

  /** `client` has been verified. */
  noteClientChain(client: DetailedPeerCertificate): void {
    this.#clientAuthorities.note(client)
  }

  get current(): ServerCertificate {
    return this.#watch.current
  }

  /** Calls `use` with each renewed certificate. Returns a function that unsubscribes. */
  onRenewed(use: (certificate: ServerCertificate) => void): () => void {
    return this.#watch.onRenewed(use)
  }

  /** Reloads the files if they have changed. */
  poll(): void {
    this.#watch.poll()
  }

  close(): void {
    this.#watch.close()
    this.hosts.close()
  }
}

/** Certificates selected by server name (SNI). A client that names no configured host gets the listener's default. */
class HostCertificates {
  readonly #reloaders = new Map<string, CertificateReloader>()
  readonly #contexts = new Map<string, SecureContext>()

  /** Throws an error with one line per problem in the files. */
  constructor({ config, purpose, ...rest }: ReloaderOptions) {
    for (const [host, files] of config.hosts ?? []) {
      const own = { ...config, ...files, hosts: undefined, inlineCertificates: undefined, inlineKey: undefined }
      const reloader = new CertificateReloader({ config: own, purpose: `${purpose}, for ${host}`, ...rest })
      this.#reloaders.set(host, reloader)
      reloader.onRenewed(() => void this.#contexts.delete(host))
    }
  }

  get size(): number {
    return this.#reloaders.size
  }

  get expiries(): readonly ChainExpiry[] {
    return Array.from(this.#reloaders.values(), ({ expiry }) => expiry)
  }

  /** As `SNICallback` of a server. */
  readonly choose = (host: string, done: (error: Error | null, context?: SecureContext) => void): void => {
    const name = host.toLowerCase()
    const reloader = this.#reloaders.get(name)
    if (reloader === undefined) {
      done(null)
      return
    }
    const context = this.#contexts.get(name) ?? createSecureContext(reloader.current.options)
    this.#contexts.set(name, context)
    done(null, context)
  }

  close(): void {
    for (const reloader of this.#reloaders.values()) reloader.close()
  }
}
