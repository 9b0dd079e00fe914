/** The dependencies that the parts of a node's streams share. */

import type { StreamPluginHost } from '@warren/broker'
import type { ChunkCrc32 } from '@warren/codec'
import type { StreamStore } from '@warren/storage'
import type { StreamNetwork } from '../protocol/stream-network.ts'
import type { DivergedStreams } from '../salvage/diverged-streams.ts'
import type { ReleasedIndexes } from './released-indexes.ts'

export interface StreamStorage {
  readonly store: StreamStore
  readonly diverged: DivergedStreams
  readonly released: ReleasedIndexes
  readonly crc32: ChunkCrc32
}

export interface StreamLimits {
  /** The offsets and states of one stream, without the users' allowances. */
  namesMax: number
}

/** Each segment starts with a snapshot of all names. */
export const DEFAULT_STREAM_LIMITS: Readonly<StreamLimits> = { namesMax: 65_536 }

export interface StreamNode extends StreamPluginHost, StreamStorage {
  readonly limits: Readonly<StreamLimits>
  readonly network: StreamNetwork
}

/** How often this incarnation has returned after it was declared unreachable. */
export function ownReturns({ metadata, nodeId, incarnation }: StreamNode): number {
  const member = metadata.current.member(nodeId)
  return member?.incarnation === incarnation ? member.returns : 0
}
