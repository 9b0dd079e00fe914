/** The settings of a simulated node, and the hooks through which a workload observes and operates it. */

import type { WatchEndings } from '@warren/broker'
import type { MetadataService } from '@warren/cluster'
import type { MemberRole, Metadata } from '@warren/model'
import type {
  CoreOptions,
  DiscoveryDependencies,
  IdentityStore,
  RaftSource,
  StoredParts,
} from '@warren/server/lifecycle'
import type { BrokerConfig } from '@warren/session'
import type { MessageLog, StreamStore } from '@warren/storage'
import type { ControlFabric } from '../network/control-fabric.ts'
import type { World } from '../world/world.ts'
import type { ClusterAge } from './age/cluster-age.ts'
import type { LaneFabric } from './lane-fabric.ts'
import type { Seed } from './node-installation.ts'
import type { MixableSettings, MixedSettings } from './settings/mixed-settings.ts'
import type { SimBroker } from './sim-broker.ts'
import type { ClusterUpgrade } from './upgrade/cluster-upgrade.ts'

/** The configuration that all nodes of a cluster share. */
export interface NodeSettings extends MixableSettings {
  /** No node continues alone or is force-started. Only then is there one committed metadata for checks to read. */
  readonly hasOneHistory: boolean
  /** The data lanes connect and deliver only when a test asks for it. */
  readonly hasManualLanes?: boolean
  readonly cluster?: CoreOptions['cluster']['settings']
  /** Default: `republish`. */
  readonly salvage?: CoreOptions['salvage']
}

/** Twice the failure detection time, so that ordinary faults end before, between and after the two timeouts. */
export function unreachableTimeoutMs({ heartbeatMs }: NodeSettings): number {
  return 8 * heartbeatMs
}

/** The hooks are listed in the order in which a start and a stop call them. */
export interface HooksOf<Node> {
  /** The feature flags that the node's software supports at first. */
  readonly featureFlags: readonly string[]
  /** The node's peer discovery, which replaces its seed. */
  readonly discovery?: Pick<DiscoveryDependencies, 'config' | 'probePeer' | 'discoverPeers'>
  /** Runs before each start of the application, and says whether the start is forced. */
  readonly prepare?: (identity: IdentityStore) => Promise<CoreOptions['forced']>
  /** Replaces options of a start. */
  readonly configure?: (options: CoreOptions) => CoreOptions
  /** Called before the Raft log is removed. */
  readonly onRaftRemoved?: () => void
  readonly onRaftSource?: (source: RaftSource) => void
  /** Called before the service starts. */
  readonly onMetadata?: (service: MetadataService) => void
  /** Called when the cluster no longer knows the starting node. Without this hook, that fails the run. */
  readonly onRefused?: () => void
  /** Overrides single settings of each broker. */
  readonly brokerConfig?: Partial<BrokerConfig>
  /** Replaces the simulator's broker options, whose limits and slices are small. */
  readonly brokerOptions?: () => Parameters<StoredParts['openBroker']>[0]
  /** Called when the start has ended, and the node accepts clients. */
  readonly onServing: (host: SimBroker, node: Node) => void
  /** Called instead of `onServing` when the node has started as a standby member. */
  readonly onStandby?: (host: SimBroker, node: Node) => void
  /** Called when a message leaves a queue. */
  readonly onGone?: (node: Node, messageLog: MessageLog, ...gone: Parameters<WatchEndings>) => void
  /** Called when the broker begins to stop, or its process ends. */
  readonly onStopping?: (node: Node) => void
  /** Called when the broker has stopped, or its process has ended. */
  readonly onEnded?: (host: SimBroker) => void
  /** Called when the process has ended. */
  readonly onCrashed?: () => void
}

export interface OptionsOf<Node> {
  readonly world: World
  readonly control: ControlFabric
  readonly data: LaneFabric
  readonly settings: NodeSettings
  readonly mixedSettings: MixedSettings
  readonly age: ClusterAge
  readonly upgrade: ClusterUpgrade
  /** The metadata that the checks read, if the cluster has one history. */
  readonly committed: Metadata | undefined
  readonly hooks: HooksOf<Node>
  readonly role: MemberRole
  /** The configured `cluster_site`. */
  readonly site?: string | undefined
  /** Set for an additional node of a node group. */
  readonly firstNode?: Node
  /** Undefined for the node that founds the cluster. */
  readonly seed: Seed | undefined
  /** Called before the service applies its first entry. */
  readonly onMetadata: (service: MetadataService) => void
  /** Called before the broker opens a stream. */
  readonly onStreamStore: (store: StreamStore) => void
  /** Called before the broker has a client. */
  readonly onBroker: (host: SimBroker) => void
}
