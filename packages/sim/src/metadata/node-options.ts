/** What a run gives each of its nodes. */
import type { PartitionHandling } from '@warren/cluster'
import type { MemberRole } from '@warren/model'
import type { ClusterSafety } from '../checkers/cluster-safety.ts'
import type { ControlFabric } from '../network/control-fabric.ts'
import type { World } from '../world/world.ts'
import type { MetadataNode } from './metadata-node.ts'
import type { BesideMetadata } from './node/beside-metadata.ts'

export interface MetadataNodeOptions {
  readonly world: World
  readonly fabric: ControlFabric
  readonly safety: ClusterSafety
  readonly name: string
  readonly role: MemberRole
  readonly handling: PartitionHandling
  readonly snapshotLogBytes: number
  /** Feature flags that its software knows to begin with. */
  readonly software: readonly string[]
  /** The RaftLog on a SimDisk, instead of a model of both: the run has to wait for promises. */
  readonly usesRealStorage: boolean
  /** Whether its start may be forced: no other member is seen to run. */
  readonly seesOthersRun: (node: MetadataNode) => boolean
  /** Absent: it has nothing but the metadata. */
  readonly beside?: (node: MetadataNode) => BesideMetadata
}
