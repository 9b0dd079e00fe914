/**
 * Limits the broker's own publishes, such as dead-lettering and the release of delayed messages, to one slice for each
 * vhost and turn. A publisher that checks its window's capacity waits at the gate. The message that shuts the gate
 * still goes to all its targets, at most a slice of them per turn (INTERNAL-1).
 */
import type { Scheduler } from '@warren/kernel'
import { FlowGate } from '@warren/resources'

export class PublishPacer {
  readonly #scheduler: Scheduler
  /** The units of this turn's publishes, by vhost. */
  readonly #units = new Map<string, number>()
  /** The gates that are shut, by vhost. */
  readonly #gates = new Map<string, FlowGate>()
  #turn = 0

  constructor(scheduler: Scheduler) {
    this.#scheduler = scheduler
  }

  /** Counts a publish. Returns a shut gate if the vhost's publishers must wait for a later turn. */
  published(vhost: string, units: number): FlowGate | undefined {
    const scheduler = this.#scheduler
    if (this.#turn !== scheduler.turn) this.#units.clear()
    this.#turn = scheduler.turn

    const total = (this.#units.get(vhost) ?? 0) + units
    this.#units.set(vhost, total)
    return total < scheduler.sliceUnits ? undefined : (this.#gates.get(vhost) ?? this.#shut(vhost))
  }

  #shut(vhost: string): FlowGate {
    const gate = new FlowGate()
    gate.shut()
    this.#gates.set(vhost, gate)
    this.#scheduler.defer(this.#scheduler.ofVhost(vhost), () => {
      this.#gates.delete(vhost)
      gate.open()
    })
    return gate
  }
}
