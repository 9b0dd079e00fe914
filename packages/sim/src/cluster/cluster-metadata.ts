/**
 * The cluster's metadata as the checks and the operators see it. The checks read `committed`, which takes each Raft
 * entry when the first node applies it. Operators propose their commands on the Raft leader.
 */
import type { MetadataService, ProposeOutcome } from '@warren/cluster'
import { type Applied, type Command, Metadata, type MetadataEvent, type Proposal } from '@warren/model'
import type { World } from '../world/world.ts'
import type { SimBroker } from './sim-broker.ts'
import type { SimNode } from './sim-node.ts'

type DeclareQueue = Extract<Command, { readonly kind: 'declareQueue' }>
type CommitListener = (command: Command, events: readonly MetadataEvent[], outcome: Applied['outcome']) => void

/** A request to the metadata service. It reports whether the outcome is known; otherwise it is repeated. */
type Request = (service: MetadataService, answered: (isKnown: boolean) => void) => void

const RETRY_MS = 50

export class ClusterMetadata {
  readonly committed = new Metadata()
  readonly #world: World
  readonly #nodes: ReadonlyMap<unknown, SimNode>
  readonly #listeners: CommitListener[] = []
  /** The unanswered requests in their order, each with the application that has it now. */
  readonly #pending = new Map<Request, SimBroker | undefined>()
  #isRetrying = false

  constructor(world: World, nodes: ReadonlyMap<unknown, SimNode>) {
    this.#world = world
    this.#nodes = nodes
  }

  /** Whether all commands of operators have been answered. */
  get isIdle(): boolean {
    return this.#pending.size === 0
  }

  /** The listener is called before any node has applied the command, until the workload ends. */
  onCommitted(listener: CommitListener): void {
    this.#listeners.push(listener)
  }

  /** Observes the entries that a node applies. */
  observe(service: MetadataService): void {
    const wrap = (metadata: Metadata): void => {
      const apply = metadata.apply.bind(metadata)
      metadata.apply = (index, proposal, sliceQueues) => {
        if (index > this.committed.appliedIndex) this.#commit(index, proposal)
        return apply(index, proposal, sliceQueues)
      }
    }
    wrap(service.current)
    service.onRestored(wrap)
  }

  /** Repeats the command until its outcome is known. Without faults, commands take effect in the order of the calls. */
  propose(command: Command, done?: (outcome: ProposeOutcome) => void): void {
    this.request((service, answered) =>
      service.propose(command, (outcome) => {
        const isKnown = outcome.ok || outcome.error.kind !== 'unavailable'
        if (isKnown) done?.(outcome)
        answered(isKnown)
      }),
    )
  }

  /** Declares a queue that is neither exclusive nor auto-delete. A policy adds its mirrors. */
  declareQueue(
    queue: Pick<DeclareQueue, 'vhost' | 'name' | 'durable' | 'arguments' | 'leader'>,
    done?: (outcome: ProposeOutcome) => void,
  ): void {
    const plain = { autoDelete: false, exclusive: false, serverNamed: false, mirrors: [] }
    this.propose({ kind: 'declareQueue', ...plain, ...queue }, done)
  }

  request(request: Request): void {
    this.#pending.set(request, undefined)
    this.#world.schedule(0, () => this.#send())
  }

  #send(): void {
    const leaders = [...this.#nodes.values()].filter((node) => node.isHealthy && node.application?.service.isLeader)
    const host = leaders.at(leaders.length > 1 ? this.#world.random.below(leaders.length) : 0)?.application
    for (const [request, holder] of this.#pending) {
      if (host === undefined || holder?.isEnded === false) continue
      this.#pending.set(request, host)
      request(host.service, (isKnown) => {
        if (isKnown) this.#pending.delete(request)
        else if (this.#pending.get(request) === host) this.#pending.set(request, undefined)
      })
    }
    if (this.#isRetrying || this.isIdle) return
    this.#isRetrying = true
    this.#world.schedule(RETRY_MS, () => {
      this.#isRetrying = false
      this.#send()
    })
  }

  #commit(index: number, proposal: Proposal): void {
    const { outcome, events } = this.committed.apply(index, proposal)
    this.#world.note('committed', index, proposal.command, outcome.ok ? 'ok' : outcome.error.kind)
    if (this.#world.hasWorkloadEnded) return
    try {
      for (const listener of this.#listeners) listener(proposal.command, events, outcome)
    } catch (error) {
      this.#world.abort(error) // A node may apply entries within a promise.
    }
  }
}
