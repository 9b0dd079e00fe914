/**
 * The retained MQTT messages that this node's subscribers have read lately. Each is fetched from the queue's leader once,
 * and is then held in the message log, so that any number of subscribers share it and it can be paged out.
 */

import type { Answered } from '@warren/cluster'
import { MqttContent } from '@warren/codec'
import type { LogIndex, Position, QueueUid } from '@warren/kernel'
import type { Account, CacheHolder } from '@warren/resources'
import type { MessageLog } from '@warren/storage'
import type { FetchedMessage, RetainedLeader } from './retained-leader.ts'
import { storeContent } from './store-content.ts'

const ENTRY_BYTES = 256
/** One read ends with the message that exceeds this size, so that a slow subscriber holds few positions. */
const READ_BYTES_MAX = 131_072

export interface RetainedBody {
  /** Valid during the callback of `read`. The caller retains it to keep it. */
  readonly position: Position
  readonly bytes: number
  readonly qos: 0 | 1 | 2
  /** By `Clock.nowMs`, or Infinity. */
  readonly expiresAtMs: number
}

/** For the first indexes that were asked for. Undefined stands for a message that is gone. */
type Bodies = readonly (RetainedBody | undefined)[]

export class RetainedBodies implements CacheHolder {
  readonly #leader: RetainedLeader
  readonly #messageLog: MessageLog
  readonly #account: Account
  readonly #content = new MqttContent()
  readonly #bodies = new Map<string, RetainedBody & { isUsed: boolean }>()
  /** The callers of each request in progress. Subscribers of the same filter make the same requests. */
  readonly #requests = new Map<string, Answered<Bodies>[]>()

  constructor(leader: RetainedLeader, messageLog: MessageLog, account: Account) {
    this.#leader = leader
    this.#messageLog = messageLog
    this.#account = account
  }

  /** `done` may be called during this call. */
  read(uid: QueueUid, indexes: readonly LogIndex[], done: Answered<Bodies>): void {
    const known = this.#known(uid, indexes)
    if (known.length > 0) {
      done(known)
      return
    }
    const key = `${uid} ${indexes.join()}`
    if (this.#requests.get(key)?.push(done) !== undefined) return
    const callers = [done]
    this.#requests.set(key, callers)
    this.#leader.fetch(uid, indexes, (messages) => {
      this.#requests.delete(key)
      const bodies = messages?.map((message, i) => message && this.#add(`${uid} ${indexes[i]}`, message))
      this.#account.hold(this, this.#bodies.size * ENTRY_BYTES)
      for (const caller of callers) caller(bodies)
    })
  }

  /** Called periodically: releases the messages that were not read since the last call. */
  sweep(): void {
    for (const [key, body] of this.#bodies) {
      if (!body.isUsed) {
        this.#bodies.delete(key)
        this.#messageLog.release(body.position)
      }
      body.isUsed = false
    }
    this.#account.hold(this, this.#bodies.size * ENTRY_BYTES)
  }

  reclaim(): void {
    for (const { position } of this.#bodies.values()) this.#messageLog.release(position)
    this.#bodies.clear()
  }

  #known(uid: QueueUid, indexes: readonly LogIndex[]): RetainedBody[] {
    const bodies: RetainedBody[] = []
    let bytes = 0
    for (const index of indexes) {
      const body = this.#bodies.get(`${uid} ${index}`)
      if (body === undefined || bytes >= READ_BYTES_MAX || this.#messageLog.damage.has(body.position)) break
      body.isUsed = true
      bytes += body.bytes
      bodies.push(body)
    }
    return bodies
  }

  #add(key: string, { content, expiresAtMs }: FetchedMessage): RetainedBody {
    const known = this.#bodies.get(key)
    if (known !== undefined && !this.#messageLog.damage.has(known.position)) return known
    if (known !== undefined) this.#messageLog.release(known.position)
    const body = {
      position: storeContent(this.#messageLog, content, 0, content.length),
      bytes: content.length,
      qos: this.#content.read(content, 0, content.length).qos,
      expiresAtMs,
      isUsed: true,
    }
    this.#bodies.set(key, body)
    return body
  }
}
