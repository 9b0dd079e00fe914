/** Holds the certificates of a TLS listener for clients, and reloads them when their files change. */
import type { TlsConfig } from '@warren/config'
import type { Log } from '@warren/kernel'
import { type ChainExpiry, firstExpiry } from '@warren/rpc'
import { type CertificateSnapshot, HostContexts, type ListenerCertificates } from './certificate-copy.ts'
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

export class CertificateReloader implements ListenerCertificates {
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

  noteClientChain(fingerprints: ReadonlySet<string>): void {
    this.#clientAuthorities.note(fingerprints)
  }

  get current(): ServerCertificate {
    return this.#watch.current
  }

  /** Calls `use` with each renewed certificate. Returns a function that unsubscribes. */
  onRenewed(use: (certificate: ServerCertificate) => void): () => void {
    return this.#watch.onRenewed(use)
  }

  /** Like `onRenewed`, but also for the certificates of server names. */
  onAnyRenewed(use: () => void): () => void {
    const unsubscribes = [this, ...this.hosts.reloaders].map((reloader) => reloader.onRenewed(use))
    return () => {
      for (const unsubscribe of unsubscribes) unsubscribe()
    }
  }

  snapshot(): CertificateSnapshot {
    const { asksCertificate, needsCertificate, depth } = this.config
    const config = { asksCertificate, needsCertificate, depth }
    return { config, options: this.current.options, hosts: this.hosts.options }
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

/** Loads and renews the certificates of the configured server names. */
class HostCertificates {
  readonly reloaders: CertificateReloader[] = []
  readonly #contexts = new HostContexts()
  readonly options = this.#contexts.options
  readonly choose = this.#contexts.choose

  /** Throws an error with one line per problem in the files. */
  constructor({ config, purpose, ...rest }: ReloaderOptions) {
    for (const [host, files] of config.hosts ?? []) {
      const own = { ...config, ...files, hosts: undefined, inlineCertificates: undefined, inlineKey: undefined }
      const reloader = new CertificateReloader({ config: own, purpose: `${purpose}, for ${host}`, ...rest })
      this.reloaders.push(reloader)
      this.#contexts.set(host, reloader.current.options)
      reloader.onRenewed(({ options }) => this.#contexts.set(host, options))
    }
  }

  get size(): number {
    return this.reloaders.length
  }

  get expiries(): readonly ChainExpiry[] {
    return this.reloaders.map(({ expiry }) => expiry)
  }

  close(): void {
    for (const reloader of this.reloaders) reloader.close()
  }
}
