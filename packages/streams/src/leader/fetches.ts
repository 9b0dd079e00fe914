/** Serves the readers of nodes without a usable replica. A fetch waits at the leader until there are messages for it. */
import { type NodeId, ok } from '@warren/kernel'
import type { Fetched } from '../protocol/stream-messages.ts'
import type { Reply, StreamNetwork } from '../protocol/stream-network.ts'
import type { LocalReplica } from '../replica/local-replica.ts'
import { LogCursor } from '../replica/log-cursor.ts'

/** After this time a fetch gets an empty answer, so the fetches of closed readers do not pile up. */
const FETCH_WAIT_MS = 5_000

interface Fetch {
  readonly cursor: LogCursor
  readonly reply: Reply
  readonly deadlineMs: number
}

export class Fetches {
  readonly #replica: LocalReplica
  readonly #network: StreamNetwork
  readonly #waiting = new Set<Fetch>()

  constructor(replica: LocalReplica, network: StreamNetwork) {
    this.#replica = replica
    this.#network = network
  }

  /** The reply is `Fetched`, with chunks as its bytes. The reader's node limits the large chunks that it asks for. */
  add(from: NodeId, offset: number, reply: Reply, nowMs: number, bytesMax: number): void {
    let largeBytes: number | undefined
    const fits = (bytes: number): boolean => {
      if (bytes > bytesMax) largeBytes = bytes
      return bytes <= bytesMax
    }
    const serve = (): void => {
      if (!this.#waiting.has(fetch) || this.#network.mustWait(from, serve)) return
      const batch = fetch.cursor.read()
      const chunks = batch !== undefined && fits(batch.bytes.length) ? batch.bytes : undefined
      if (chunks === undefined && largeBytes === undefined) return
      if (chunks !== undefined) largeBytes = fetch.cursor.nextLargeBytes || undefined
      this.#answer(fetch, chunks, largeBytes)
      if (chunks === undefined || !this.#network.isSelf(from)) batch?.release()
    }
    const fetch = {
      cursor: new LogCursor(this.#replica, offset, serve, fits),
      reply,
      deadlineMs: nowMs + FETCH_WAIT_MS,
    }
    this.#waiting.add(fetch)
    serve()
  }

  tick(nowMs: number): void {
    for (const fetch of this.#waiting) if (fetch.deadlineMs <= nowMs) this.#answer(fetch, undefined)
  }

  close(): void {
    for (const { cursor } of this.#waiting) cursor.close()
    this.#waiting.clear()
  }

  #answer(fetch: Fetch, chunks: Buffer | undefined, largeBytes?: number): void {
    this.#waiting.delete(fetch)
    fetch.cursor.close()
    const { committed } = this.#replica
    fetch.reply(ok<Fetched>(largeBytes === undefined ? committed : { ...committed, largeBytes }), chunks)
  }
}
