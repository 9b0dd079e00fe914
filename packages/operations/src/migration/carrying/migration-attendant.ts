/**
 * As long as there is a migration, one node of the cluster sees to it that messages go to where their consumers are.
 *
 * Consumers on this side are seen at little cost, those on the other by questions that make a large RabbitMQ sweat. So this side is looked at
 * all the time, and the other when something has changed here, some more times while clients are on the move, and else now and then.
 */

import type { Log } from '@warren/kernel'
import type { NodeControl } from '../../node/node-control.ts'
import type { Place } from '../../peers/gather.ts'
import { migrationOf } from '../migration-record.ts'
import { keyOf } from '../name-key.ts'
import { carriedQueues } from './carried-queue.ts'
import { consumersHere } from './consumer-counts.ts'
import { redirect } from './redirect.ts'

const GLANCE_MS = 250
/** A look or glance rests for so many times as long as it took. */
const REST_SHARE = 10
const LOOK_MS = 2_000
const LOOK_MS_MAX = 5_000
/** A client that has left one side comes to the other within this time. */
const MOVING_MS = 15_000
const MOVING_LOOK_MS = 500
const MOVING_REST_SHARE = 2

export class MigrationAttendant {
  readonly #node: NodeControl
  readonly #log: Log
  #timer: NodeJS.Timeout | undefined
  #problem: string | undefined
  #isOver = false
  /** What the last glance saw; undefined: there was none. */
  #consumers: string | undefined
  #changedMs = Number.NEGATIVE_INFINITY
  #nextLookMs = 0

  /** Does nothing while the application is stopped, or kept from its clients. */
  constructor(node: NodeControl, log: Log) {
    this.#node = node
    this.#log = log.scope('migration')
    this.#rest(LOOK_MS)
  }

  stop(): void {
    this.#isOver = true
    clearTimeout(this.#timer)
  }

  #rest(forMs: number): void {
    if (this.#isOver) return
    this.#timer = setTimeout(() => {
      // Whatever goes wrong, it is looked again.
      this.#attend().then(
        (restMs) => this.#rest(restMs),
        (error: unknown) => {
          this.#tell(error instanceof Error ? error.message : String(error))
          this.#rest(LOOK_MS)
        },
      )
    }, forMs).unref()
  }

  /** Returns how long to rest. */
  async #attend(): Promise<number> {
    const node = this.#node
    const app = node.app()
    if (app === undefined || node.appState !== 'running' || migrationOf(app.metadata) === undefined) return LOOK_MS
    // Every node finds the same one; two at a time for a moment set the same.
    if ([...app.metadata.members()].find(({ running }) => running)?.id !== node.id) return LOOK_MS
    const place = { node, app }
    const startedMs = performance.now()
    if (await this.#hasChanged(place)) {
      this.#changedMs = startedMs
      this.#nextLookMs = startedMs
    }
    const glanceMs = performance.now() - startedMs
    if (startedMs >= this.#nextLookMs) await this.#look(place)
    return Math.max(GLANCE_MS, glanceMs * REST_SHARE)
  }

  async #hasChanged(place: Place): Promise<boolean> {
    const before = this.#consumers
    const names = (await consumersHere(place)).map(({ vhost, queue }) => keyOf(vhost, queue))
    this.#consumers = names.sort().join('\0\0')
    return before !== this.#consumers
  }

  async #look(place: Place): Promise<void> {
    const record = migrationOf(place.app.metadata)
    if (record === undefined) return
    const startedMs = performance.now()
    const turned = await redirect(place, record, carriedQueues(place.app.metadata))
    if (turned.ok && turned.value > 0) this.#log.info('messages go another way now', { queues: turned.value })
    this.#tell(turned.ok ? undefined : turned.error)
    const endedMs = performance.now()
    const tookMs = endedMs - startedMs
    const isMoving = endedMs - this.#changedMs < MOVING_MS
    const restMs = isMoving
      ? Math.max(MOVING_LOOK_MS, tookMs * MOVING_REST_SHARE)
      : Math.max(LOOK_MS, tookMs * REST_SHARE)
    this.#nextLookMs = endedMs + Math.min(restMs, LOOK_MS_MAX)
  }

  /** Once, however often it is looked. */
  #tell(problem: string | undefined): void {
    if (problem !== undefined && problem !== this.#problem)
      this.#log.warn('the migration cannot see where consumers are', { reason: problem })
    this.#problem = problem
  }
}
