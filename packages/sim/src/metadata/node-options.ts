/** The options of a MetadataNode. */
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
  /** The feature flags that its software supports initially. */
  readonly software: readonly string[]
  /** Uses the RaftLog on a SimDisk instead of a model. The run must then let promises settle. */
  readonly usesRealStorage: boolean
  /** Whether another member runs, which rules out a forced start. */
  readonly seesOthersRun: (node: MetadataNode) => boolean
  /** Without this, the node has only the metadata. */
  readonly beside?: (node: MetadataNode) => BesideMetadata
}
