/** Certificates selected by server name (SNI). A client that names no configured host gets the listener's default. */
import { createSecureContext, type SecureContext } from 'node:tls'
import type { KeeperOptions } from './certificate-reloader.ts'
import { CertificateKeeper } from './certificate-reloader.ts'

export class HostCertificates {
  readonly #keepers = new Map<string, CertificateKeeper>()
  readonly #contexts = new Map<string, SecureContext>()

  /** Throws an error with one line per problem in the files. */
  constructor({ config, purpose, ...rest }: KeeperOptions) {
    for (const [host, files] of config.hosts ?? []) {
      const own = { ...config, ...files, hosts: undefined }
      const keeper = new CertificateKeeper({ config: own, purpose: `${purpose}, for ${host}`, ...rest })
      this.#keepers.set(host, keeper)
      keeper.onRenewed(() => void this.#contexts.delete(host))
    }
  }

  get size(): number {
    return this.#keepers.size
  }

  /** As `SNICallback` of a server. */
  readonly choose = (host: string, done: (error: Error | null, context?: SecureContext) => void): void => {
    const name = host.toLowerCase()
    const keeper = this.#keepers.get(name)
    if (keeper === undefined) {
      done(null)
      return
    }
    const context = this.#contexts.get(name) ?? createSecureContext(keeper.current.options)
    this.#contexts.set(name, context)
    done(null, context)
  }

  close(): void {
    for (const keeper of this.#keepers.values()) keeper.close()
  }
}
