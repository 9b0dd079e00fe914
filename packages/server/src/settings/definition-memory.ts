/**
 * Charges the definitions to the accounts of their vhosts, and refuses a proposal whose definition does not fit
 * (decision 0065). Every entry point proposes through this filter.
 *
 * DEFINITIONS-2 A vhost's lease covers its committed definitions and this node's pending proposals. Only a proposal is
 *   refused: committed and recovered definitions are charged even beyond the share.
 * DEFINITIONS-3 A command that adds no memory is never refused, so deletions and repeated declarations always work.
 * DEFINITIONS-4 Neither the share nor a full heap refuses anything until the node serves clients. A refused entry of the
 *   definitions file would stop the start, and a stopped node cannot delete definitions.
 * DEFINITIONS-5 The state that a node keeps for the queues of other nodes cannot be refused, and grows only with the
 *   number of queues. So a vhost that has used up that share may add no definition.
 */

import type { ProposalFilter, ProposeOutcome } from '@warren/cluster'
import { fail, type Timers } from '@warren/kernel'
import {
  CLUSTER_WIDE,
  type DefinitionGrowth,
  type DefinitionOwner,
  DefinitionTotals,
  type Metadata,
} from '@warren/model'
import { type Account, type Lease, VhostLeases } from '@warren/resources'

/** Administrators can always create users and vhosts within this part of the share, whatever the vhosts hold. */
const CLUSTER_WIDE_RESERVE = 1 / 16

interface DefinitionDependencies {
  /** The account of the node's services. */
  readonly account: Account
  readonly metadata: { readonly current: Metadata }
  /** The heap of a reachable node is near its limit, whatever has filled it. */
  isHeapFull(): boolean
}

export class DefinitionMemory {
  /** Nothing is refused during the start, because a stopped node cannot delete definitions. */
  isStarting = false
  readonly #dependencies: DefinitionDependencies
  readonly #vhostLeases: VhostLeases
  readonly #clusterLease: Lease
  readonly #pending = new DefinitionTotals()

  constructor(dependencies: DefinitionDependencies) {
    this.#dependencies = dependencies
    this.#vhostLeases = new VhostLeases(dependencies.account, 'definition')
    this.#clusterLease = dependencies.account.lease('definition')
    this.updateAll()
  }

  /** Follows the changes that other nodes have proposed. O(vhosts). */
  updateAll(): void {
    const vhosts = this.#dependencies.metadata.current.vhosts()
    this.#vhostLeases.resizeAllAdmitted(Array.from(vhosts, ({ name }) => [name, this.#bytesOf(name)] as const))
    this.#update(CLUSTER_WIDE)
  }

  /** Reserves the memory until `end`, or returns the text of the refusal. */
  begin({ owner, bytes, action }: DefinitionGrowth): string | undefined {
    if (this.#exists(owner)) {
      this.#update(owner)
      const reason = this.#obstacleTo(owner, bytes)
      const place = owner === CLUSTER_WIDE ? '' : ` in vhost '${owner}'`
      if (reason !== undefined) return `cannot ${action}${place}: ${reason}`
    }

    this.#pending.add(owner, bytes)
    this.#update(owner)
    return undefined
  }

  /** The proposal has been applied or has failed. */
  end({ owner, bytes }: DefinitionGrowth): void {
    this.#pending.add(owner, -bytes)
    this.#update(owner)
  }

  /** The texts are short, because AMQP 0-9-1 cuts a reply at 255 bytes. */
  #obstacleTo(owner: DefinitionOwner, bytes: number): string | undefined {
    if (this.isStarting) return undefined

    const { account, isHeapFull } = this.#dependencies
    const advice = 'delete definitions, or raise vm_memory_high_watermark'
    if (isHeapFull()) return `a node's memory is used up; close connections, ${advice}`

    const { definition, remote } = account.node.shares
    const isRemoteFull = owner !== CLUSTER_WIDE && account.ofVhost(owner).isFull('remote')
    if (isRemoteFull) return `the memory for queues on other nodes (${remote.limitBytes} bytes) is used up; ${advice}`

    const { limitBytes } = definition
    const refusal =
      owner === CLUSTER_WIDE
        ? account.check('definition', bytes, limitBytes * CLUSTER_WIDE_RESERVE)
        : account.ofVhost(owner).check('definition', bytes)
    return refusal && `the memory for definitions (${limitBytes} bytes) is used up; ${advice}`
  }

  /** A command for an unknown vhost fails when it is applied, and must not open an account meanwhile. */
  #exists(owner: DefinitionOwner): boolean {
    return owner === CLUSTER_WIDE || this.#dependencies.metadata.current.vhost(owner) !== undefined
  }

  #bytesOf(owner: DefinitionOwner): number {
    return this.#dependencies.metadata.current.definitionTotals.bytesOf(owner) + this.#pending.bytesOf(owner)
  }

  /** Committed definitions are charged even beyond the share. Only a proposal is refused. */
  #update(owner: DefinitionOwner): void {
    if (!this.#exists(owner)) return
    const lease = owner === CLUSTER_WIDE ? this.#clusterLease : this.#vhostLeases.of(owner)
    lease.resizeAdmitted(this.#bytesOf(owner))
  }
}

/** `memoryOf` returns undefined until the broker is open. Before that, the node proposes no definitions of clients. */
export function definitionMemoryFilter(memoryOf: () => DefinitionMemory | undefined, timers: Timers): ProposalFilter {
  return (command, done, { metadata, propose }) => {
    const memory = memoryOf()
    const growth = metadata.growthOf(command)
    // Deletions and repeated declarations always work.
    if (memory === undefined || growth === undefined) return propose(command, done)

    const text = memory.begin(growth)
    if (text !== undefined) return timers.soon(() => done(fail({ kind: 'refusedByConfiguration', text })))
    return propose(command, (outcome: ProposeOutcome) => {
      memory.end(growth)
      done(outcome)
    })
  }
}
