/** The process of one additional node, as the first node controls it. */
import { type ChildProcess, spawn } from 'node:child_process'
import { constants } from 'node:os'
import type { Config } from '@warren/config'
import { assertNever, fail, type Log, type NodeName } from '@warren/kernel'
import { EXIT_UNAVAILABLE } from '../node/start-error.ts'
import { runTimeNs, watchForFreeze } from './freeze-watch.ts'
import { ADDITIONAL_NODE_FLAG, type GroupRequest, type GroupResponse, type ToFirstNode } from './group-messages.ts'

/** A process that takes longer is killed, so that the first node has time for its own stop. */
const STOP_MS = 30_000

export interface ProcessEvents {
  /** The process was asked to end by a signal. */
  onSignal(): void
  onHalt(name: NodeName): void
  onFrozen(name: NodeName): void
  /** The process has ended without `stop`. The exit code is not 0. */
  onFailure(name: NodeName, exitCode: number): void
}

export class NodeProcess {
  readonly name: NodeName
  readonly #child: ChildProcess
  readonly #log: Log
  readonly #events: ProcessEvents
  readonly #pending = new Map<number, (response: GroupResponse) => void>()
  readonly #exited: Promise<void>
  #nextId = 0
  #isStopping = false

  constructor(config: Config, log: Log, events: ProcessEvents) {
    const name = config.nodeName
    this.name = name
    this.#log = log
    this.#events = events
    // The flags and the environment carry the first node's heap limit, allocator settings and thread pool size.
    const flags = process.execArgv.filter((flag) => !flag.startsWith('--inspect'))
    this.#child = spawn(process.execPath, [...flags, process.argv[1] ?? '', ADDITIONAL_NODE_FLAG], {
      stdio: ['ignore', 'ignore', 'pipe', 'ipc', 2], // The last is FIRST_NODE_STDERR.
      serialization: 'advanced',
    })
    this.#child.on('error', ({ message }) =>
      log.error('additional node: process error', { node: name, reason: message }),
    )
    this.#child.on('message', (message: ToFirstNode) => this.#receive(message))
    // Only the runtime writes here, for example when the heap is exhausted.
    this.#child.stderr?.on('data', (text) =>
      log.error('additional node: runtime error', { node: name, output: `${text}` }),
    )
    // Unlike `exit`, this event follows the last messages of the process.
    this.#child.once('close', (code, signal) => this.#closed(code, signal))
    this.#exited = new Promise((resolve) => this.#child.once('close', () => resolve()))

    const onFrozen = (): void => (this.#isStopping ? this.kill() : events.onFrozen(name))
    const watch = watchForFreeze(() => runTimeNs(this.#child.pid), config, onFrozen)
    this.#child.once('exit', () => clearInterval(watch))
  }

  get isStopping(): boolean {
    return this.#isStopping
  }

  /** Never rejects. Without a timeout, the request ends at the latest with the process. */
  ask(request: GroupRequest, timeoutMs?: number): Promise<GroupResponse> {
    const id = this.#nextId
    this.#nextId += 1
    return new Promise((resolve) => {
      const finish = (response: GroupResponse): void => {
        clearTimeout(timer)
        this.#pending.delete(id)
        resolve(response.ok ? response : fail(`node ${this.name}: ${response.error}`))
      }
      const timer = timeoutMs && setTimeout(() => finish(fail('it does not respond')), timeoutMs)
      this.#pending.set(id, finish)
      if (this.#child.connected) this.#child.send({ id, request }, (error) => error && finish(fail(error.message)))
      else finish(fail('its process is not running'))
    })
  }

  async stop(): Promise<void> {
    if (!this.#isStopping) void this.ask({ kind: 'stop' })
    this.#isStopping = true
    const deadline = setTimeout(() => {
      this.#log.error('additional node did not stop in time: killing its process', { node: this.name })
      this.kill()
    }, STOP_MS)
    await this.#exited
    clearTimeout(deadline)
  }

  kill(): void {
    this.#child.kill('SIGKILL')
  }

  #receive(message: ToFirstNode): void {
    switch (message.kind) {
      case 'response':
        this.#pending.get(message.id)?.(message.response)
        return
      case 'log': {
        const { scope, level, text, fields } = message.event
        this.#log.scope(scope)[level](text, fields)
        return
      }
      case 'signalled':
        this.#events.onSignal()
        return
      case 'halted':
        if (!this.#isStopping) this.#events.onHalt(this.name)
        return
      default:
        assertNever(message)
    }
  }

  #closed(code: number | null, signal: NodeJS.Signals | null): void {
    for (const finish of this.#pending.values()) finish(fail('its process has exited'))
    if (this.#isStopping) return

    // These signals end a process only before it has loaded its handlers.
    if (signal === 'SIGTERM' || signal === 'SIGINT') this.#events.onSignal()
    else if (signal !== null) this.#events.onFailure(this.name, 128 + constants.signals[signal])
    else this.#events.onFailure(this.name, code !== null && code > 0 ? code : EXIT_UNAVAILABLE)
  }
}
