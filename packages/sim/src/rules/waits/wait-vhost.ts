/** The part of `ProbeVhost` that the probes of waits use. */
import type { PlainTable } from '@warren/codec'
import type { VhostName } from '@warren/kernel'
import type { Command, QueueRecord } from '@warren/model'
import type { Application, RecoveringClient } from '../../clients/recovering-client.ts'
import type { SimCluster } from '../../cluster/sim-cluster.ts'
import type { SimNode } from '../../cluster/sim-node.ts'
import type { World } from '../../world/world.ts'

/** Longer than a restart of a node, and than every retry interval of the broker. */
export const RECOVERY_MS_MAX = 60_000

export interface WaitVhost {
  readonly world: World
  readonly cluster: SimCluster
  readonly name: VhostName
  readonly nodes: readonly SimNode[]
  readonly members: readonly SimNode[]
  pickNode(): SimNode
  queue(name: string): QueueRecord | undefined
  declaration(name: string, table?: PlainTable): Extract<Command, { readonly kind: 'declareQueue' }>
  connect(node: SimNode, application: Partial<Application>): RecoveringClient
  expect(what: string, isDone: () => boolean): Promise<void>
}
