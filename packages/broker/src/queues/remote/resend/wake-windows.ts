/**
 * Limits how many remote queues this node's publishes may be waking at a time (VISIT-4). A leader must accept every
 * publish that is in transit, and a new leader gets all that were buffered during the failover. Each of them may open a
 * queue and its replicas.
 *
 * WINDOW-1 A queue counts from a publish to its empty `ResendBuffer` until the first answer. Publishers to the counted
 * queues wait while the window is full.
 * WINDOW-2 Each vhost has its own window for each leader, so that it waits for no other vhost and no other node.
 * WINDOW-3 A window that stays full is replaced, because some queues may not answer for a long time. A window that is
 * draining stays, because further publishes would only add to its leader's overload.
 * WINDOW-4 A queue that is known to be open does not count: it has answered, and its leader has not reported since then
 * that it is dormant.
 * WINDOW-5 If a publish has a `ResendBuffer` for only one target, its publisher continues once that queue answers.
 */
import type { NodeId, VhostName } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import { FlowGate } from '@warren/resources'

/** As many as a leader lets wait for their mirrors. */
const QUEUES_MAX = 2048
/** In seconds. A failover has usually ended by then. */
const FULL_TICKS_MAX = 5

export class WakeWindow {
  readonly gate = new FlowGate()
  count = 0
  /** The periodic calls since the gate was shut, or since the count reached a new low. */
  fullTicks = 0
  #lowestCount = 0
  /** True until the first periodic call after the gate was shut. */
  #isFilling = true
  readonly #queuesMax: number

  constructor(queuesMax: number) {
    this.#queuesMax = queuesMax
  }

  enter(): void {
    this.count += 1
    // Each publisher can add to a window that has just been shut.
    if (!this.gate.isShut) this.#isFilling = true
    if (this.#isFilling) this.#lowestCount = this.count
    if (this.count >= this.#queuesMax) this.gate.shut()
  }

  tick(): void {
    if (!this.gate.isShut) return
    this.#isFilling = false
    this.fullTicks += 1
  }

  leave(): void {
    this.count -= 1
    if (!this.gate.isShut || this.count >= this.#lowestCount) return
    this.#lowestCount = this.count
    this.fullTicks = 0
    if (2 * this.count <= this.#queuesMax) this.gate.open()
  }
}

export class WakeWindows {
  /** Tests lower it. */
  queuesMax = QUEUES_MAX
  readonly #byLeader = new Map<NodeId, Map<VhostName, WakeWindow>>()

  /** Counts the queue in its window. The caller must `leave` the result once. */
  enter({ leader, vhost }: Pick<QueueRecord, 'leader' | 'vhost'>): WakeWindow {
    let byVhost = this.#byLeader.get(leader)
    if (byVhost === undefined) {
      byVhost = new Map()
      this.#byLeader.set(leader, byVhost)
    }

    let window = byVhost.get(vhost)
    if (window === undefined) {
      window = new WakeWindow(this.queuesMax)
      byVhost.set(vhost, window)
    }
    window.enter()
    return window
  }

  /** Called every second. Forgets the empty windows, and those that have stayed full (WINDOW-3). */
  tick(): void {
    for (const [leader, byVhost] of this.#byLeader) {
      for (const [vhost, window] of byVhost) {
        window.tick()
        if (window.count > 0 && window.fullTicks < FULL_TICKS_MAX) continue
        byVhost.delete(vhost)
        window.gate.open()
      }
      if (byVhost.size === 0) this.#byLeader.delete(leader)
    }
  }
}
