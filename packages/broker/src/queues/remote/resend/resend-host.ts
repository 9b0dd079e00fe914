import type { MetadataAccess } from '@warren/cluster'
import type { Log, NodeId, QueueUid, Refusals, Timers, VhostName } from '@warren/kernel'
import type { Account } from '@warren/resources'
import type { ConfirmParts } from '../../../confirm-parts.ts'
import type { TurnTime } from '../../../turn.ts'
import type { LocalHandle } from '../../leader/local-handle.ts'
import type { LocalPublisher } from '../../leader/local-publisher.ts'
import type { PeerConnection } from '../peers/peer-connection.ts'
import type { ProducerIntake } from '../peers/server/producer-intake.ts'
import type { SlabPool } from '../peers/unconfirmed-publishes.ts'
import type { WaitingPublishes } from '../waiting/waiting-publishes.ts'
import type { WakeWindows } from './wake-windows.ts'

/** A publish that this node has accepted while it led the queue, and that the next leader may lack. */
export interface ForwardedPublish {
  /** As in resend-codec.ts. */
  readonly flags: number
  /** The message's index, and the epoch of this node, which counts as that of the first send. */
  readonly origin: number
  readonly epoch: number
  readonly tracker: ConfirmParts | undefined
  readonly seqNo: number
}

/** One vhost's part of all buffers. */
export interface VhostPart<Member> {
  bytes: number
  /** The buffers whose publishers have had to wait for capacity since the part was last within the reserve. */
  readonly waiting: Set<Member>
}

/** The services and the budget that the resend buffers of a node share. `ResendBuffers` documents each member. */
export interface ResendHost<Member> {
  readonly nodeId: NodeId
  readonly incarnation: number
  readonly publisher: LocalPublisher
  readonly timers: Timers
  readonly time: TurnTime
  readonly log: Log
  readonly refusals: Refusals
  readonly metadata: Pick<MetadataAccess, 'current' | 'servesAlone' | 'hasExited'>
  readonly account: Account
  readonly waiting: Pick<WaitingPublishes, 'keep'>
  readonly slabs: SlabPool
  readonly windows: WakeWindows
  readonly isFilling: boolean
  readonly afterStopBytesMax: number
  localHandle(uid: QueueUid): LocalHandle | undefined
  peer(node: NodeId): PeerConnection | undefined
  partOf(vhost: VhostName): VhostPart<Member>
  isFullFor(part: VhostPart<Member>): boolean
  reserve(part: VhostPart<Member>, bytes: number): void
  release(part: VhostPart<Member>, bytes: number): void
  activate(member: Member): void
  hasUnsent(member: Member): void
}

/**
 * The current destination of a resend buffer: a session with the leader, or the queue itself if this node leads it. An empty buffer does
 * not wake a dormant queue.
 */
export type Target =
  | { readonly kind: 'peer'; readonly peer: PeerConnection; readonly session: number; readonly epoch: number }
  | { readonly kind: 'local'; readonly intake: ProducerIntake; readonly epoch: number }
  | { readonly kind: 'dormant'; readonly epoch: number }
