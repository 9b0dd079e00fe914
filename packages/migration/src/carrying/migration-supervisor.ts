/**
 * During a migration, one node of the cluster keeps each shovel pointing towards its queue's consumers.
 *
 * Listing Warren's consumers is cheap, whereas listing those of a large or busy RabbitMQ is expensive and slow. The
 * supervisor therefore polls Warren continuously and acts on changes at once, using RabbitMQ's last known state. It
 * polls RabbitMQ concurrently: often while clients are moving, and less often otherwise.
 */

import { isDeepStrictEqual } from 'node:util'
import { errorMessage, type Log } from '@warren/kernel'
import { SUSPENDED_LINKS } from '@warren/model'
import { Activity, type NodeControl, type Place } from '@warren/operations'
import { RabbitmqApi } from '../rabbitmq/rabbitmq-api.ts'
import { type MigrationRecord, migrationOf } from '../state/migration-record.ts'
import { StreamCopier } from '../streams/stream-copier.ts'
import { BacklogTurns } from './backlog-turns.ts'
import { bothSides, consumersOnRabbitmq, consumersOnWarren, type SideConsumers } from './carried-queue.ts'
import { BindingCopier } from './downstream-bindings.ts'
import { clearShovels, turnShovels } from './migration-shovels.ts'
import { storeLosses } from './missing-messages.ts'

const WARREN_POLL_MS = 250
/** The pause after a poll is this many times its duration. */
const PAUSE_FACTOR = 10
const WARREN_POLL_MS_MAX = 1_000
const POLL_MS = 2_000
const POLL_MS_MAX = 5_000
/** A client that has left one broker is expected on the other within this time. */
const MOVING_MS = 15_000
const MOVING_POLL_MS = 500
const MOVING_PAUSE_FACTOR = 2

/** The state that this node keeps while it supervises one migration. */
interface Supervision {
  readonly record: MigrationRecord
  readonly turns: BacklogTurns
  here: SideConsumers | undefined
  /** Undefined until RabbitMQ has responded, and after a failed poll. */
  there: SideConsumers | undefined
  hasChanged: boolean
  isPolling: boolean
  changedMs: number
  nextPollMs: number
}

export class MigrationSupervisor {
  readonly #node: NodeControl
  readonly #log: Log
  readonly #streams: StreamCopier
  readonly #downstream: BindingCopier
  readonly #activity: Activity
  #timer: NodeJS.Timeout | undefined
  #problem: string | undefined
  #isOver = false
  #nextLossesMs = 0
  #supervision: Supervision | undefined

  /** The supervisor is idle while the application is stopped or paused. */
  constructor(node: NodeControl, log: Log) {
    this.#node = node
    this.#log = log.scope('migration')
    this.#streams = new StreamCopier(this.#log)
    this.#downstream = new BindingCopier(this.#log)
    this.#activity = new Activity(node.scheduler, 'migration')
    this.#schedule(POLL_MS)
  }

  stop(): void {
    this.#isOver = true
    clearTimeout(this.#timer)
  }

  #schedule(forMs: number): void {
    if (this.#isOver) return
    this.#timer = setTimeout(() => {
      // Polling continues after any error.
      const attended = this.#activity.run(() => this.#attend())
      attended.then(
        (pauseMs) => this.#schedule(pauseMs),
        (error: unknown) => {
          this.#logProblem(errorMessage(error))
          this.#schedule(POLL_MS)
        },
      )
    }, forMs).unref()
  }

  /** Returns the delay until the next call. */
  async #attend(): Promise<number> {
    const node = this.#node
    const app = node.appState === 'running' ? node.app() : undefined
    const before = this.#supervision
    this.#supervision = undefined
    // A detached copy runs no links.
    if (app === undefined || app.metadata.parameter(SUSPENDED_LINKS) !== undefined) return POLL_MS
    const record = migrationOf(app.metadata)
    if (record !== undefined && performance.now() >= this.#nextLossesMs) {
      this.#nextLossesMs = performance.now() + POLL_MS / 2
      storeLosses({ node, app }, record).catch((error: unknown) => this.#logProblem(errorMessage(error)))
    }
    // The first running member supervises. If two overlap briefly, they make the same changes.
    if ([...app.metadata.members()].find(({ running }) => running)?.id !== node.id) return POLL_MS
    if (record === undefined) {
      // Reversing a shovel may have recreated it while the migration was being finished.
      if (before !== undefined) await clearShovels(app)
      return POLL_MS
    }
    const blank = {
      here: undefined,
      there: undefined,
      hasChanged: false,
      isPolling: false,
      changedMs: 0,
      nextPollMs: 0,
    }
    this.#supervision =
      before !== undefined && isDeepStrictEqual(before.record, record)
        ? before
        : { record, turns: new BacklogTurns(), ...blank }
    const supervision = this.#supervision
    void this.#downstream.poll({ node, app }, record)
    void this.#streams.poll({ node, app }, record, () => !this.#isOver && this.#supervision === supervision)
    return this.#pollWarren({ node, app }, supervision)
  }

  async #pollWarren(place: Place, supervision: Supervision): Promise<number> {
    const startedMs = performance.now()
    const here = await consumersOnWarren(place)
    if (!isDeepStrictEqual(here, supervision.here)) {
      supervision.here = here
      supervision.hasChanged = true
      supervision.changedMs = startedMs
      supervision.nextPollMs = startedMs
    }
    if (!supervision.isPolling && startedMs >= supervision.nextPollMs) void this.#pollRabbitmq(supervision)
    // When moving back, a backlog may have finished, which lets the next one start.
    if ((supervision.hasChanged || supervision.record.goal === 'there') && supervision.there !== undefined) {
      supervision.hasChanged = false
      const turned = await turnShovels(place, {
        ...supervision,
        consumers: bothSides({ here, there: supervision.there }),
      })
      if (turned.ok && turned.value > 0) this.#log.info('migration shovels changed direction', { queues: turned.value })
      this.#logProblem(turned.ok ? undefined : turned.error)
    }
    const pollMs = performance.now() - startedMs
    return Math.max(WARREN_POLL_MS, Math.min(WARREN_POLL_MS_MAX, pollMs * PAUSE_FACTOR), pollMs)
  }

  /** Never rejects, whatever RabbitMQ responds. */
  async #pollRabbitmq(supervision: Supervision): Promise<void> {
    supervision.isPolling = true
    const startedMs = performance.now()
    const rabbitmq = RabbitmqApi.at(supervision.record.api)
    const there = rabbitmq.ok ? await consumersOnRabbitmq(rabbitmq.value).catch(unexpectedResponse) : rabbitmq
    if (!there.ok) this.#logProblem(there.error)
    const endedMs = performance.now()
    const tookMs = endedMs - startedMs
    const isMoving = endedMs - supervision.changedMs < MOVING_MS
    const pauseMs = isMoving
      ? Math.max(MOVING_POLL_MS, tookMs * MOVING_PAUSE_FACTOR)
      : Math.max(POLL_MS, tookMs * PAUSE_FACTOR)
    supervision.there = there.ok ? there.value : undefined
    supervision.hasChanged = true
    supervision.isPolling = false
    supervision.nextPollMs = endedMs + Math.min(pauseMs, POLL_MS_MAX)
  }

  /** Logs a problem once, until it changes. */
  #logProblem(problem: string | undefined): void {
    if (problem !== undefined && problem !== this.#problem)
      this.#log.warn('migration cannot list consumers: shovels keep their direction', { reason: problem })
    this.#problem = problem
  }
}

function unexpectedResponse(error: unknown): { readonly ok: false; readonly error: string } {
  return { ok: false, error: `unexpected response: ${errorMessage(error)}` }
}
