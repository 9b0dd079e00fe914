// Runs an authentication backend in the test's process, with a clock that the test advances.
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { onTestFinished } from 'vitest'
import type { Attempt, AuthBackend, BackendAnswer, BackendPermissions } from '../../auth/src/index.ts'
import { type Config, loadConfig } from '../../config/src/load-config.ts'
import { fail, type Log, ok, SILENT_LOG } from '../../kernel/src/index.ts'
import { openBackends } from '../src/backend-chain.ts'

/** Throws the problems of an invalid configuration. */
export function configOf(lines: readonly string[]): Config {
  const loaded = loadConfig({
    argv: ['--config', '/warren.conf'],
    environment: {},
    hostName: 'hare',
    homeDirectory: '/home/op',
    workingDirectory: '/',
    readFile: (path) =>
      path === '/warren.conf' ? ok(lines.join('\n')) : { ...fail('ENOENT: no such file'), code: 'ENOENT' },
  })
  if (!loaded.ok) throw new Error(loaded.error.problems.join('\n'))
  if (loaded.value.kind !== 'config') throw new Error(loaded.value.kind)
  return loaded.value.config
}

export class BackendHarness {
  /** Warnings and errors, with their fields. */
  readonly logged: string[] = []
  /** How often cached routes were invalidated. */
  changes = 0
  /** Add to it to advance the clock. */
  elapsedMs = 0
  readonly #backend: AuthBackend

  /** Opens the first backend of the configuration until the end of the test. */
  constructor(lines: readonly string[]) {
    const record: Log['warn'] = (text, fields) => void this.logged.push(`${text} ${JSON.stringify(fields)}`)
    const chain = openBackends(configOf(lines), {
      clock: { nowMs: () => this.elapsedMs, wallMs: () => Date.now() + this.elapsedMs },
      log: { ...SILENT_LOG, warn: record, error: record },
      changed: () => {
        this.changes += 1
      },
    })
    onTestFinished(() => chain?.close())
    const backend = chain?.steps?.[0]?.authn
    if (typeof backend !== 'object') throw new Error('no external backend is configured')
    this.#backend = backend
  }

  logIn(user: string, password: string | undefined, mqtt?: Attempt['mqtt']): Promise<BackendAnswer> {
    return new Promise((done) => this.#backend.logIn({ user, password, peerHost: '127.0.0.1', mqtt }, done))
  }

  /** The username, or `refused: REASON`. */
  async outcome(user: string, password: string | undefined): Promise<string> {
    const answer = await this.logIn(user, password)
    return answer.kind === 'accepted' ? answer.name : `refused: ${answer.reason}`
  }

  async permissions(user: string, password: string | undefined): Promise<BackendPermissions> {
    const answer = await this.logIn(user, password)
    if (answer.kind === 'refused') throw new Error(`${answer.reason} ${this.logged.join('\n')}`)
    return answer.permissions
  }
}

/** Checks a permission as the broker does: once, and again after the backend has answered. */
export async function settled<Value>(permissions: BackendPermissions, check: () => Value): Promise<Value> {
  check()
  await new Promise<void>((done) => permissions.settle(done))
  return check()
}

/** Serves HTTP on the loopback interface until the end of the test, and returns the base URL. */
export async function serve(listener: RequestListener): Promise<string> {
  const server = createServer(listener)
  await new Promise<void>((listening) => server.listen(0, '127.0.0.1', listening))
  onTestFinished(() => server.close().closeAllConnections())
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}
