/**
 * Lets the check of a service read the files that systemd would provide: bind mounts and credentials. The check runs
 * outside the service's mount namespace, so it translates the service's paths into its own.
 */
import { execFileSync } from 'node:child_process'
import {
  chownSync,
  constants,
  existsSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, isAbsolute, join, relative, sep } from 'node:path'
import type { BindMount, Credential, Unit } from '@warren/config/service'
import { errorCode, errorMessage } from '@warren/kernel'

/** systemd searches these for a credential without an absolute path, and `.encrypted` beside each for encrypted ones. */
const CREDENTIAL_STORES = ['/etc/credstore', '/run/credstore', '/usr/lib/credstore']
/** It is in memory, so the copies of secrets reach no disk. */
const MEMORY_DIRECTORY = '/dev/shm'
const DECRYPT_MS = 30_000
const ESCAPES: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t', s: ' ' }

export class ServiceFiles {
  /** The reasons why systemd could not provide a file. */
  readonly problems: string[] = []
  /** By the service's path, with the deepest first. */
  readonly #ownPaths: [servicePath: string, ownPath: string][] = []

  /** Call this as root. The service's user need not be able to reach the sources. */
  constructor({ bindMounts, credentials, environment, user }: Unit) {
    for (const mount of bindMounts) this.#bind(mount)
    const directory = environment['CREDENTIALS_DIRECTORY']
    if (credentials.length > 0 && directory !== undefined) this.#copyCredentials(credentials, directory, user)
    this.#ownPaths.sort(([a], [b]) => b.length - a.length)
  }

  /** The path at which this process finds a file of the service. */
  ownPath(path: string): string {
    const found = this.#ownPaths.find(([servicePath]) => isWithin(path, servicePath))
    return found === undefined ? path : join(found[1], relative(found[0], path))
  }

  /** Translates every path in a configuration. */
  translate<Value>(value: Value): Value {
    if (this.#ownPaths.length === 0) return value
    const translated = (member: unknown): unknown => {
      if (typeof member === 'string') return this.ownPath(member)
      if (Array.isArray(member)) return member.map(translated)
      if (member instanceof Map) return new Map([...member].map(([key, one]) => [key, translated(one)]))
      if (typeof member !== 'object' || member === null || Object.getPrototypeOf(member) !== Object.prototype)
        return member
      return Object.fromEntries(Object.entries(member).map(([key, one]) => [key, translated(one)]))
    }
    return translated(value) as Value // Only the contents of strings have changed.
  }

  /** Puts the service's paths back into a line for the operator. */
  shown(line: string): string {
    let text = line
    const longestFirst = this.#ownPaths.toSorted(([, a], [, b]) => b.length - a.length)
    for (const [servicePath, ownPath] of longestFirst) text = text.replaceAll(ownPath, () => servicePath)
    return text
  }

  #bind({ source, target, isOptional }: BindMount): void {
    try {
      const entry = statSync(source)
      // Like a mount, a descriptor avoids the permissions of the source's parents. It stays open until the check ends.
      if (entry.isFile() || entry.isDirectory())
        this.#ownPaths.push([target, `/proc/self/fd/${openSync(source, constants.O_RDONLY)}`])
    } catch (error) {
      if (isOptional && errorCode(error) === 'ENOENT') return
      this.problems.push(`${source} cannot be mounted at ${target}: ${errorMessage(error)}`)
    }
  }

  #copyCredentials(credentials: readonly Credential[], servicePath: string, user: string): void {
    // A command of the unit itself has the credentials already, and may not read their sources.
    if (process.getuid?.() !== 0 && existsSync(servicePath)) return
    const copies = mkdtempSync(join(existsSync(MEMORY_DIRECTORY) ? MEMORY_DIRECTORY : tmpdir(), 'warren-check-'))
    process.once('exit', () => rmSync(copies, { recursive: true, force: true }))
    for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.once(signal, () => process.exit(1))
    this.#ownPaths.push([servicePath, copies])
    for (const credential of credentials) {
      try {
        for (const [id, content] of contentsOf(credential))
          writeFileSync(join(copies, basename(id)), content, { mode: 0o600 })
      } catch (error) {
        const hasDefault = credentials.some(({ kind, id }) => kind === 'set' && id === credential.id)
        if (credential.kind === 'load' && hasDefault) continue
        this.problems.push(`the credential ${credential.id} cannot be loaded: ${errorMessage(error)}`)
      }
    }
    if (process.getuid?.() === 0) this.#handOver(copies, user)
  }

  #handOver(copies: string, user: string): void {
    try {
      const uid = Number(execFileSync('id', ['-u', '--', user], { encoding: 'utf8', stdio: 'pipe' }))
      // The directory comes last, so that the user cannot replace a file with a link while root still works in it.
      for (const path of [...readdirSync(copies).map((name) => join(copies, name)), copies]) chownSync(path, uid, -1)
    } catch (error) {
      this.problems.push(`the credentials cannot be given to the user ${user}: ${errorMessage(error)}`)
    }
  }
}

/** The files that one setting provides, by their names. */
function contentsOf({ id, kind, value, isEncrypted }: Credential): (readonly [string, Buffer | string])[] {
  const read = (name: string, file: string, mustDecrypt = isEncrypted) =>
    [name, mustDecrypt ? decrypt(name, readFileSync(file)) : readFileSync(file)] as const
  if (kind === 'set') return [[id, isEncrypted ? decrypt(id, value) : unescaped(value)]]
  if (kind === 'import') {
    const matches = (name: string): boolean => (id.endsWith('*') ? name.startsWith(id.slice(0, -1)) : name === id)
    const stores = [...CREDENTIAL_STORES, ...CREDENTIAL_STORES.map((store) => `${store}.encrypted`)]
    return stores
      .filter(existsSync)
      .toReversed()
      .flatMap((store) =>
        readdirSync(store)
          .filter(matches)
          .map((name) => read(name, join(store, name), store.endsWith('.encrypted'))),
      )
  }
  if (!isAbsolute(value)) {
    const files = CREDENTIAL_STORES.map((store) => join(isEncrypted ? `${store}.encrypted` : store, value || id))
    const found = files.find(existsSync)
    return found === undefined ? [] : [read(id, found)] // systemd starts the service without it.
  }
  const source = statSync(value)
  if (source.isSocket()) throw new Error(`${value} is a socket, which only systemd may ask`)
  if (!source.isDirectory()) return [read(id, value)]
  return readdirSync(value, { recursive: true, encoding: 'utf8' })
    .filter((file) => statSync(join(value, file)).isFile())
    .map((file) => read(`${id}_${file.replaceAll(sep, '_')}`, join(value, file)))
}

function decrypt(name: string, input: Buffer | string): Buffer {
  const options = { input, timeout: DECRYPT_MS, stdio: 'pipe' } as const
  return execFileSync('systemd-creds', ['decrypt', `--name=${name}`, '-', '-'], options)
}

/** The value of `SetCredential` may have the escapes of C. */
function unescaped(text: string): string {
  return text.replaceAll(/\\(?:x([\da-f]{2})|(.))/gi, (_, hex: string | undefined, letter: string) =>
    hex === undefined ? (ESCAPES[letter] ?? letter) : String.fromCharCode(Number.parseInt(hex, 16)),
  )
}

export function isWithin(path: string, directory: string): boolean {
  return `${path}${sep}`.startsWith(join(directory, sep))
}
