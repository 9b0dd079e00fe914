/**
 * Holds a certificate and reloads it when its files change. The files are polled by name, which also notices a rename
 * or a changed symbolic link (Kubernetes). Open connections are not affected. While the new files are unusable, the
 * previous certificate, CAs and revocation lists all stay in use.
 */
import { statSync } from 'node:fs'
import { type Log, ok, type Result } from '@warren/kernel'
import type { ChainExpiry } from '@warren/rpc'

const POLL_MS = 5_000
const DAY_MS = 86_400_000
const EXPIRES_SOON_MS = 30 * DAY_MS

interface Certificate extends ChainExpiry {
  readonly subject: string
}

interface WatchOptions<Loaded> {
  /** For log lines. */
  readonly certFile: string
  /** Names the port in log lines. */
  readonly purpose: string
  readonly log: Log
  readonly pollMs?: number | undefined
  /** Every file that `read` uses. It may throw. */
  files(): readonly (string | undefined)[]
  /** Fails with one message per problem, and never throws. */
  read(): Result<Loaded, readonly string[]>
}

export class CertificateWatch<Loaded extends Certificate> {
  readonly #options: WatchOptions<Loaded>
  readonly #uses = new Set<(certificate: Loaded) => void>()
  readonly #timer: NodeJS.Timeout
  #current: Loaded
  /** The version of the files that was last loaded. */
  #version: string
  /** Unusable files may be half written or half replaced, so the error is logged only when they are seen twice. */
  #unusable: { readonly version: string; polls: number } | undefined = undefined
  #warnedAtMs = Number.NEGATIVE_INFINITY

  /** Fails with one message per problem in the files. */
  static open<Loaded extends Certificate>(
    options: WatchOptions<Loaded>,
  ): Result<CertificateWatch<Loaded>, readonly string[]> {
    const version = versionOf(options) // Taken first, so that the next poll sees a change during the read.
    const read = options.read()
    return read.ok ? ok(new CertificateWatch(options, read.value, version)) : read
  }

  private constructor(options: WatchOptions<Loaded>, current: Loaded, version: string) {
    this.#options = options
    this.#current = current
    this.#version = version
    this.#timer = setInterval(() => this.poll(), options.pollMs ?? POLL_MS).unref()
    this.#logInUse('certificate in use')
  }

  get current(): Loaded {
    return this.#current
  }

  /** Calls `use` with each renewed certificate. Returns a function that unsubscribes. */
  onRenewed(use: (certificate: Loaded) => void): () => void {
    this.#uses.add(use)
    return () => void this.#uses.delete(use)
  }

  /** Reloads the files if they have changed. Unusable files are read again, because a certificate may become valid. */
  poll(): void {
    this.#warnOfExpiry()
    const version = versionOf(this.#options)
    if (version === this.#version) return
    const read = this.#options.read()
    if (!read.ok) {
      this.#reportUnusable(version, read.error)
      return
    }

    this.#version = version
    this.#unusable = undefined
    this.#current = read.value
    this.#warnedAtMs = Number.NEGATIVE_INFINITY
    for (const use of this.#uses) use(read.value)
    this.#logInUse('new certificate in use')
  }

  close(): void {
    clearInterval(this.#timer)
    this.#uses.clear()
  }

  #reportUnusable(version: string, problems: readonly string[]): void {
    if (this.#unusable?.version !== version) this.#unusable = { version, polls: 0 }
    this.#unusable.polls += 1
    if (this.#unusable.polls !== 2) return
    const { purpose, log } = this.#options
    log.error('new certificate files are unusable: keeping the previous ones', {
      port: purpose,
      reason: problems.join('; '),
    })
  }

  #logInUse(text: 'certificate in use' | 'new certificate in use'): void {
    const { purpose, certFile, log } = this.#options
    const { subject, expiresAtMs } = this.#current
    log.info(text, { port: purpose, certificate: certFile, subject, expires: new Date(expiresAtMs).toISOString() })
    this.#warnOfExpiry()
  }

  /** Warns at most once a day. */
  #warnOfExpiry(): void {
    const nowMs = Date.now()
    const { expiresAtMs, expiringSubject } = this.#current
    if (expiresAtMs > nowMs + EXPIRES_SOON_MS || Math.abs(nowMs - this.#warnedAtMs) < DAY_MS) return
    this.#warnedAtMs = nowMs
    const { purpose, log } = this.#options
    const fields = { port: purpose, subject: expiringSubject, expires: new Date(expiresAtMs).toISOString() }
    if (expiresAtMs < nowMs) log.error('certificate has expired', fields)
    else log.warn('certificate expires soon', fields)
  }
}

/** A fingerprint of the files that changes when their contents do. */
function versionOf({ files }: Pick<WatchOptions<unknown>, 'files'>): string {
  try {
    const parts = files().map((file) => {
      const found = file === undefined ? undefined : statSync(file, { throwIfNoEntry: false })
      return found === undefined ? '' : `${found.dev}:${found.ino}:${found.size}:${found.mtimeMs}:${found.ctimeMs}`
    })
    return parts.join(' ')
  } catch (error) {
    return String(error) // For example EACCES or ELOOP. Reading the files reports it.
  }
}
