/**
 * Asks disc members whether they still follow this node's lineage. Heartbeats cannot show that: a member that has lost
 * this node's heartbeats first can continue alone for seconds before this node suspects it.
 */
import type { NodeId } from '@warren/kernel'
import { possibleSplits } from '@warren/model'
import type { ClusterHost } from '../host/cluster-host.ts'
import { POSITION } from '../protocol/partition-messages.ts'

/**
 * The last request is sent after this time. A broken connection is seen before the exit that has caused it, and one
 * request can time out because this node has stalled.
 */
const PATIENCE_MS = 900
const RETRY_MS = 50

type Checked = (isConfirmed: boolean) => void

export class LineageCheck {
  readonly #host: ClusterHost
  /** The members that are being asked, with the callers that came too late for that request and share the next one. */
  readonly #next = new Map<NodeId, Checked[]>()

  constructor(host: ClusterHost) {
    this.#host = host
  }

  /** See `MetadataAccess.confirmLineage`. */
  confirm(known: readonly NodeId[], done: Checked): void {
    const { self, metadata } = this.#host
    const asked = metadata
      .members()
      .filter(({ id, role, running }) => id !== self.id && role === 'disc' && running && !known.includes(id))
    let [left, areConfirmed] = [asked.length, true]
    const checked: Checked = (isConfirmed) => {
      areConfirmed &&= isConfirmed
      left -= 1
      if (left === 0) done(areConfirmed)
    }
    if (left === 0) done(true)
    for (const { id } of asked) {
      const next = this.#next.get(id)
      if (next === undefined) this.#begin(id, [checked])
      else next.push(checked)
    }
  }

  #begin(node: NodeId, callers: readonly Checked[]): void {
    const next: Checked[] = []
    this.#next.set(node, next)
    this.#ask(node, this.#host.clock.nowMs() + PATIENCE_MS, (isConfirmed) => {
      if (isConfirmed && next.length > 0) this.#begin(node, next)
      else this.#next.delete(node)
      // The later callers share a failure, because a second round would outlast the timeout of their own request.
      for (const checked of isConfirmed ? callers : [...callers, ...next]) checked(isConfirmed)
    })
  }

  #ask(node: NodeId, deadlineMs: number, done: Checked): void {
    const host = this.#host
    const isLast = host.clock.nowMs() >= deadlineMs
    host.query(node, POSITION, undefined, (position) => {
      const member = host.metadata.member(node)
      if (position !== undefined) done(position.lineage === host.lineage)
      else if (member?.running !== true) done(!possibleSplits(host.metadata).isOngoing)
      else if (host.detector.isGone(node, member.incarnation)) done(true)
      else if (!isLast) host.timers.after(RETRY_MS, () => this.#ask(node, deadlineMs, done))
      else {
        host.log.warn('node did not respond: reconnecting MQTT clients may repeat QoS 2 messages', {
          node: member.name,
        })
        done(false)
      }
    })
  }
}
