/**
 * The condition `second-event` during a workload's faults. A stall or a cut makes clients and nodes wait, and independent
 * faults seldom fall into that time. So each is followed by a second event before it ends. The workload's own checks judge
 * the result, and its clients reconnect as their own successors. `rules/waits/` has the probes of this condition.
 */
import type { NodeId, Random, Timers } from '@warren/kernel'
import type { Broker } from '@warren/session'
import { drawCondition } from '../../world/conditions.ts'
import type { World } from '../../world/world.ts'

const ORDINARY_SHARE = 0.2
const ALARM_MS_MAX = 1_000
const EVENTS = ['clientsLeave', 'nodeRestarts', 'limitReached'] as const

interface WaitingNode {
  readonly id: NodeId
  readonly isHealthy: boolean
  readonly isServing: boolean
  readonly application:
    | { readonly id: NodeId; readonly broker: Broker; readonly timers: Timers; dropClients(): void }
    | undefined
}

interface Faults<Node> {
  nodes(): readonly Node[]
  /** The node restarts by itself. */
  crash(node: Node): void
  /** `act` is not called once the faults have ended. */
  later(delayMs: number, act: () => void): void
}

export class SecondEvents<Node extends WaitingNode> {
  count = 0
  readonly #world: World
  readonly #faults: Faults<Node>
  #random: Random | undefined = undefined

  constructor(world: World, faults: Faults<Node>) {
    this.#world = world
    this.#faults = faults
  }

  get isDrawn(): boolean {
    return this.#random !== undefined
  }

  draw(): void {
    this.#random = drawCondition(this.#world.seed, 'second-event', ORDINARY_SHARE)
  }

  /** Other nodes wait for `awaited` from now on, for `lengthMs`. */
  follow(awaited: Node | undefined, lengthMs: number): void {
    const random = this.#random
    if (random === undefined || awaited === undefined) return
    this.#faults.later(random.next() * lengthMs, () => this.#inject(awaited, random))
  }

  #inject(awaited: Node, random: Random): void {
    const waiting = this.#faults.nodes().filter((node) => node !== awaited && node.isHealthy && node.isServing)
    const host = waiting[Math.floor(random.next() * waiting.length)]?.application
    if (host === undefined) return

    const event = EVENTS[random.below(EVENTS.length)]
    this.count += 1
    this.#world.note('second event', `${event}: ${host.id} waits for ${awaited.id}`)
    if (event === 'nodeRestarts') this.#faults.crash(awaited)
    else if (event === 'clientsLeave') host.timers.soon(() => host.dropClients())
    else {
      host.timers.soon(() => host.broker.setAlarm('memory', true))
      host.timers.after(1 + random.below(ALARM_MS_MAX), () => host.broker.setAlarm('memory', false))
    }
  }
}
