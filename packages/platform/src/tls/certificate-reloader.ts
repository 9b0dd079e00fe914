/**
 * Holds the certificate of a TLS listener and reloads it when its files change. The files are polled by name, which
 * also notices a rename or a changed symbolic link (Kubernetes). Open connections are not affected. If the new files
 * are unusable, the previous certificate and revocation lists stay in use.
 */
import { statSync } from 'node:fs'
import { createSecureContext, type SecureContext } from 'node:tls'
import type { TlsConfig } from '@warren/config'
import type { Log } from '@warren/kernel'
import { filesOf } from './revocation-lists.ts'
import { readServerCertificate, type ServerCertificate } from './server-certificate.ts'

const POLL_MS = 5_000
const DAY_MS = 86_400_000
const EXPIRES_SOON_MS = 30 * DAY_MS

interface ReloaderOptions {
  readonly config: TlsConfig
  /** Names the listener in log lines. */
  readonly purpose: string
  readonly log: Log
  readonly pollMs?: number
}

type Use = (certificate: ServerCertificate) => void

export class CertificateReloader {
  readonly config: TlsConfig
  readonly hosts: HostCertificates
  readonly #purpose: string
  readonly #log: Log
  readonly #uses = new Set<Use>()
  readonly #timer: NodeJS.Timeout
  #current: ServerCertificate
  /** The version of the files that was last loaded or reported as unusable. */
  #version: string
  /** The version of unusable files. They may be half written, so the error is logged only when it is seen twice. */
  #unusableVersion: string | undefined = undefined
  #warnedAtMs = Number.NEGATIVE_INFINITY

  /** Throws an error with one line per problem in the files. */
  constructor({ config, purpose, log, pollMs = POLL_MS }: ReloaderOptions) {
    this.hosts = new HostCertificates({ config, purpose, log, pollMs })
    this.config = config
    this.#purpose = purpose
    this.#log = log
    this.#version = versionOf(config)
    const read = readServerCertificate(config)
    if (!read.ok) throw new Error(read.error.map((text) => `TLS of the ${purpose}: ${text}`).join('\n'))
    this.#current = read.value
    this.#timer = setInterval(() => this.poll(), pollMs).unref()
    this.#logInUse('certificate in use')
  }

  get current(): ServerCertificate {
    return this.#current
  }

  /** Calls `use` with each renewed certificate. Returns a function that unsubscribes. */
  onRenewed(use: Use): () => void {
    this.#uses.add(use)
    return () => void this.#uses.delete(use)
  }

  /** Reloads the files if they have changed. */
  poll(): void {
    this.#warnOfExpiry()
    const version = versionOf(this.config)
    if (version === this.#version) return
    const read = readServerCertificate(this.config)
    if (!read.ok) {
      if (this.#unusableVersion === version) {
        this.#version = version
        const fields = { port: this.#purpose, reason: read.error.join('; ') }
        this.#log.error('new certificate files are unusable: keeping the previous ones', fields)
      }
      this.#unusableVersion = version
      return
    }
    this.#version = version
    this.#current = read.value
    this.#warnedAtMs = Number.NEGATIVE_INFINITY
    for (const use of this.#uses) use(read.value)
    this.#logInUse('new certificate in use')
  }

  close(): void {
    clearInterval(this.#timer)
    this.hosts.close()
    this.#uses.clear()
  }

  #logInUse(text: 'certificate in use' | 'new certificate in use'): void {
    const { subject, expiresAtMs } = this.#current
    const expires = new Date(expiresAtMs).toISOString()
    this.#log.info(text, { port: this.#purpose, certificate: this.config.certFile, subject, expires })
    this.#warnOfExpiry()
  }

  /** Warns at most once a day. */
  #warnOfExpiry(): void {
    const nowMs = Date.now()
    const { expiresAtMs } = this.#current
    if (expiresAtMs > nowMs + EXPIRES_SOON_MS || nowMs < this.#warnedAtMs + DAY_MS) return
    this.#warnedAtMs = nowMs
    const fields = { port: this.#purpose, expires: new Date(expiresAtMs).toISOString() }
    if (expiresAtMs < nowMs) this.#log.error('certificate has expired', fields)
    else this.#log.warn('certificate expires soon', fields)
  }
}

/** A fingerprint of the files that changes when their contents do. */
function versionOf({ certFile, keyFile, caCertFile, revocationLists = [] }: TlsConfig): string {
  try {
    const parts = [certFile, keyFile, caCertFile, ...revocationLists.flatMap(filesOf)].map((file) => {
      const found = file === undefined ? undefined : statSync(file, { throwIfNoEntry: false })
      return found === undefined ? '' : `${found.dev}:${found.ino}:${found.size}:${found.mtimeMs}:${found.ctimeMs}`
    })
    return parts.join(' ')
  } catch (error) {
    return String(error) // For example EACCES or ELOOP. Reading the files reports it.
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
