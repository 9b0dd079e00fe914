/** Certificates selected by server name (SNI). A client that names no configured host gets the listener's default. */
import { createSecureContext, type SecureContext } from 'node:tls'
import type { ReloaderOptions } from './certificate-reloader.ts'
import { CertificateReloader } from './certificate-reloader.ts'

export class HostCertificates {
  readonly #reloaders = new Map<string, CertificateReloader>()
  readonly #contexts = new Map<string, SecureContext>()

  /** Throws an error with one line per problem in the files. */
  constructor({ config, purpose, ...rest }: ReloaderOptions) {
    for (const [host, files] of config.hosts ?? []) {
      const own = { ...config, ...files, hosts: undefined }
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
