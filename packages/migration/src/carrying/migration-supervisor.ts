/**
 * During a migration, one node of the cluster keeps each shovel pointing towards its queue's consumers.
 *
 * Listing Warren's consumers is cheap, whereas listing those of a large or busy RabbitMQ is expensive and slow. The
 * supervisor therefore polls Warren continuously and acts on changes at once, using RabbitMQ's last known state. It
 * polls RabbitMQ concurrently: often while clients are moving, and less often otherwise.
 */
import { isDeepStrictEqual } from 'node:util'
import { errorMessage, type Log } from '@warren/kernel'
import type { NodeControl, Place } from '@warren/operations'
import { OldBroker } from '../rabbitmq/rabbitmq-api.ts'
import { type MigrationRecord, migrationOf } from '../state/migration-record.ts'
import { BacklogTurns } from './backlog-turns.ts'
import { bothSides, consumersHere, consumersThere, type SideConsumers } from './consumer-counts.ts'
import { clearShovels, turnShovels } from './migration-shovels.ts'

const GLANCE_MS = 250
/** The pause after a poll is this many times its duration. */
const REST_SHARE = 10
const GLANCE_MS_MAX = 1_000
const LOOK_MS = 2_000
const LOOK_MS_MAX = 5_000
/** A client that has left one broker is expected on the other within this time. */
const MOVING_MS = 15_000
const MOVING_LOOK_MS = 500
const MOVING_REST_SHARE = 2

/** The state that this node keeps while it supervises one migration. */
interface Sight {
  readonly record: MigrationRecord
  readonly turns: BacklogTurns
  here: SideConsumers | undefined
  /** Undefined until RabbitMQ has responded, and after a failed poll. */
  there: SideConsumers | undefined
  isNews: boolean
  isLooking: boolean
  changedMs: number
  nextLookMs: number
}

export class MigrationSupervisor {
  readonly #node: NodeControl
  readonly #log: Log
  #timer: NodeJS.Timeout | undefined
  #problem: string | undefined
  #isOver = false
  #sight: Sight | undefined

  /** The supervisor is idle while the application is stopped or paused. */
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
      // Polling continues after any error.
      this.#attend().then(
        (restMs) => this.#rest(restMs),
        (error: unknown) => {
          this.#tell(errorMessage(error))
          this.#rest(LOOK_MS)
        },
      )
    }, forMs).unref()
  }

  /** Returns the delay until the next call. */
  async #attend(): Promise<number> {
    const node = this.#node
    const app = node.appState === 'running' ? node.app() : undefined
    const before = this.#sight
    this.#sight = undefined
    // The first running member supervises. If two overlap briefly, they make the same changes.
    if (app === undefined || [...app.metadata.members()].find(({ running }) => running)?.id !== node.id) return LOOK_MS
    const record = migrationOf(app.metadata)
    if (record === undefined) {
      // Reversing a shovel may have recreated it while the migration was being finished.
      if (before !== undefined) await clearShovels(app)
      return LOOK_MS
    }
    const blank = { here: undefined, there: undefined, isNews: false, isLooking: false, changedMs: 0, nextLookMs: 0 }
    this.#sight =
      before !== undefined && isDeepStrictEqual(before.record, record)
        ? before
        : { record, turns: new BacklogTurns(), ...blank }
    return this.#glance({ node, app }, this.#sight)
  }

  async #glance(place: Place, sight: Sight): Promise<number> {
    const startedMs = performance.now()
    const here = await consumersHere(place)
    if (!isDeepStrictEqual(here, sight.here)) {
      sight.here = here
      sight.isNews = true
      sight.changedMs = startedMs
      sight.nextLookMs = startedMs
    }
    if (!sight.isLooking && startedMs >= sight.nextLookMs) void this.#look(sight)
    // When moving back, a backlog may have finished, which lets the next one start.
    if ((sight.isNews || sight.record.goal === 'there') && sight.there !== undefined) {
      sight.isNews = false
      const turned = await turnShovels(place, { ...sight, consumers: bothSides({ here, there: sight.there }) })
      if (turned.ok && turned.value > 0) this.#log.info('migration shovels changed direction', { queues: turned.value })
      this.#tell(turned.ok ? undefined : turned.error)
    }
    const glanceMs = performance.now() - startedMs
    return Math.max(GLANCE_MS, Math.min(GLANCE_MS_MAX, glanceMs * REST_SHARE), glanceMs)
  }

  /** Never rejects, whatever RabbitMQ responds. */
  async #look(sight: Sight): Promise<void> {
    sight.isLooking = true
    const startedMs = performance.now()
    const old = OldBroker.at(sight.record.api)
    const there = old.ok ? await consumersThere(old.value).catch(unexpectedResponse) : old
    if (!there.ok) this.#tell(there.error)
    const endedMs = performance.now()
    const tookMs = endedMs - startedMs
    const isMoving = endedMs - sight.changedMs < MOVING_MS
    const restMs = isMoving
      ? Math.max(MOVING_LOOK_MS, tookMs * MOVING_REST_SHARE)
      : Math.max(LOOK_MS, tookMs * REST_SHARE)
    sight.there = there.ok ? there.value : undefined
    sight.isNews = true
    sight.isLooking = false
    sight.nextLookMs = endedMs + Math.min(restMs, LOOK_MS_MAX)
  }

  /** Logs a problem once, until it changes. */
  #tell(problem: string | undefined): void {
    if (problem !== undefined && problem !== this.#problem)
      this.#log.warn('migration cannot list consumers: shovels keep their direction', { reason: problem })
    this.#problem = problem
  }
}

function unexpectedResponse(error: unknown): { readonly ok: false; readonly error: string } {
  return { ok: false, error: `unexpected response: ${errorMessage(error)}` }
}
