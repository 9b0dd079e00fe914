/**
 * Sends the retained messages of new subscriptions to one client, a page at a time. Other messages wait meanwhile. A
 * message is retained before it is routed, and a subscription is active before its retained messages are looked up. So
 * the client misses no value, and the last one that it receives for a topic is the current one.
 *
 * A lookup needs a metadata quorum. Without one the other messages flow, and the lookups continue when it returns.
 */

import type { RetainedStamp } from '@warren/codec'
import { type LogIndex, present, type QueueUid } from '@warren/kernel'
import { whenAll } from '@warren/session'
import type { RetainedBodies, RetainedBody } from '../leader/retained-bodies.ts'
import type { IndexRange, RetainedLeader, RetainedMatches } from '../leader/retained-leader.ts'
import type { MqttSubscription } from '../rules/contract.ts'
import { retry } from '../rules/retry.ts'
import type { Waiting } from './offered-message.ts'
import type { SourceClient } from './queue-source.ts'

/** The filters that are looked up together, and the messages that are requested together. */
const PAGE = 256
/** A client that subscribes faster than it reads its retained messages is disconnected at this many filters. */
const FILTERS_MAX = 20_000
/** A filter counts once more for each part of this length. */
const FILTER_CHARACTERS = 256

const QUORUM_CHECK_MS = 1_000
const NO_MATCHES: RetainedMatches = { indexes: [], rest: undefined }

interface Lookup {
  readonly subscription: MqttSubscription
  /** Undefined until the filter has been looked up. */
  matches: RetainedMatches | undefined
  /** The snapshot of its SUBSCRIBE, if there is one. */
  range: IndexRange | undefined
}

export class RetainedReplay {
  readonly #client: SourceClient
  readonly #leader: RetainedLeader
  readonly #bodies: RetainedBodies
  readonly #uid: QueueUid
  readonly #isSubscribed: (filter: string) => boolean
  #lookups: Lookup[] = []
  /** Increases when the lookups are postponed, which ends the questions in progress. */
  #round = 0
  /** `idle`: no lookup is left. The other messages still wait while `#isAdding`. */
  #state: 'idle' | 'sending' | 'postponed' = 'idle'
  /** A SUBSCRIBE waits for its snapshot. */
  #isAdding = false

  constructor(
    client: SourceClient,
    { retained, bodies }: { retained: RetainedLeader; bodies: RetainedBodies },
    uid: QueueUid,
    isSubscribed: (filter: string) => boolean,
  ) {
    this.#isSubscribed = isSubscribed
    this.#client = client
    this.#leader = retained
    this.#bodies = bodies
    this.#uid = uid
  }

  get isDone(): boolean {
    return this.#state === 'idle' && !this.#isAdding
  }

  /**
   * RETAINED-6. Calls `acknowledge` once the snapshot is fixed, and before any of its messages is sent. The first lookup
   * does not wait for earlier subscriptions, whose messages may need the client's further input.
   */
  add(subscriptions: readonly MqttSubscription[], acknowledge: (stamps: readonly RetainedStamp[]) => void): void {
    const all = [...this.#lookups.map(({ subscription }) => subscription), ...subscriptions]
    if (all.reduce((sum, { filter }) => sum + 1 + Math.floor(filter.length / FILTER_CHARACTERS), 0) > FILTERS_MAX) {
      this.#client.end({ kind: 'retainedBacklogLimit', max: FILTERS_MAX })
      return
    }

    const round = this.#round
    const added = (answer?: RetainedMatches): void => {
      const first = round === this.#round ? answer : undefined
      const range = first?.snapshot && { after: 0, upTo: first.snapshot.upTo }
      const wasIdle = this.#state === 'idle'
      // Only the first lookups keep their matches, which bounds the memory of a client that does not read.
      for (const [at, subscription] of subscriptions.entries())
        this.#lookups.push({
          subscription,
          matches: at === 0 && this.#lookups.length < PAGE ? first : undefined,
          range,
        })
      this.#isAdding = false
      if (wasIdle) this.#state = 'sending'
      acknowledge(first?.snapshot?.stamps ?? [])
      if (wasIdle) this.#continue()
    }
    if (this.#state === 'postponed') {
      added()
      return
    }

    this.#isAdding = true
    if (this.#state === 'idle') this.#client.outbound.sendRetained([], () => {})
    const question = { uid: this.#uid, filter: present(subscriptions[0]).filter }
    this.#ask((answered) => this.#leader.match.askLeader(question, answered), NO_MATCHES, added, added)
  }

  #continue(): void {
    if (!this.#client.isOpen) return
    const isFinished = ({ matches }: Lookup): boolean => matches?.indexes.length === 0 && matches.rest === undefined
    this.#lookups = this.#lookups.filter((lookup) => !isFinished(lookup))
    const [lookup] = this.#lookups
    if (lookup === undefined) {
      this.#state = 'idle'
      if (!this.#isAdding) this.#client.outbound.endRetained()
    } else if (lookup.matches === undefined) {
      const unknown = this.#lookups.slice(0, PAGE).filter(({ matches }) => matches === undefined)
      const round = this.#round
      whenAll(
        unknown,
        (each, done) => round === this.#round && this.#match(each, each.range, done),
        () => this.#continue(),
      )
    } else if (lookup.matches.indexes.length === 0) this.#match(lookup, lookup.matches.rest, () => this.#continue())
    else this.#read(lookup, lookup.matches)
  }

  #postpone(): void {
    const { broker, outbound, isOpen } = this.#client
    this.#round += 1
    this.#state = 'postponed'
    if (!isOpen) return
    outbound.endRetained()
    broker.timers.after(QUORUM_CHECK_MS, () => {
      if (broker.metadata.servesAlone || !this.#client.isOpen) this.#postpone()
      else {
        outbound.sendRetained([], () => {
          // Newer messages may have been delivered since the earlier matches and snapshots.
          this.#lookups = this.#lookups
            .filter(({ subscription }) => this.#isSubscribed(subscription.filter))
            .map(({ subscription }) => ({ subscription, matches: undefined, range: undefined }))
          this.#state = 'sending'
          this.#continue()
        })
      }
    })
  }

  #match(lookup: Lookup, range: IndexRange | undefined, done: () => void): void {
    const question = { uid: this.#uid, filter: lookup.subscription.filter, range }
    this.#ask(
      (answered) => this.#leader.match.askLeader(question, answered),
      NO_MATCHES,
      (matches) => {
        lookup.matches = matches
        done()
      },
    )
  }

  #read(lookup: Lookup, { indexes, rest }: RetainedMatches): void {
    const page: readonly LogIndex[] = indexes.slice(0, PAGE)
    const { outbound, broker } = this.#client
    this.#ask<readonly (RetainedBody | undefined)[]>(
      (answered) => this.#bodies.read(this.#uid, page, answered),
      page.map(() => undefined),
      (bodies) => {
        lookup.matches = { indexes: indexes.slice(bodies.length), rest }
        const messages = bodies.flatMap((body) => (body ? [this.#waiting(body, lookup.subscription)] : []))
        // The next page may be at hand too, and must not deepen the stack.
        outbound.sendRetained(messages, () => broker.timers.soon(() => this.#continue()))
      },
    )
  }

  #waiting({ position, bytes, qos: published, expiresAtMs }: RetainedBody, { qos, id }: MqttSubscription): Waiting {
    return {
      position,
      bytes,
      qos: published < qos ? published : qos,
      retain: true,
      subscriptionIds: id === 0 ? [] : [id],
      expiresAtMs,
      origin: undefined,
      isDuplicate: false,
      holders: 0,
    }
  }

  /**
   * `ifDeleted` is the answer if the queue of retained messages no longer exists. A question with `withoutQuorum` neither
   * postpones the replay nor ends when that happens.
   */
  #ask<Answer>(
    ask: (answered: (answer: Answer | undefined) => void) => void,
    ifDeleted: Answer,
    done: (answer: Answer) => void,
    withoutQuorum?: () => void,
  ): void {
    const client = this.#client
    const { broker } = client
    const round = this.#round
    const isWanted = (): boolean => client.isOpen && (round === this.#round || withoutQuorum !== undefined)
    retry(broker, { subject: 'retained MQTT messages', isWanted, failed: (error) => client.end(error) }, (again) => {
      if (broker.metadata.servesAlone) {
        if (withoutQuorum === undefined) this.#postpone()
        else withoutQuorum()
        return
      }
      ask((answer) => {
        if (!isWanted()) return
        if (answer !== undefined) done(answer)
        else if (broker.metadata.current.queueByUid(this.#uid) === undefined) done(ifDeleted)
        else again()
      })
    })
  }
}
