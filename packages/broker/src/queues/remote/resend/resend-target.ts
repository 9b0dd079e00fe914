import type { PeerConnection } from '../peers/peer-connection.ts'
import type { ProducerIntake } from '../peers/server/producer-intake.ts'

/**
 * The current destination of a resend buffer: a session with the leader, or the queue itself if this node leads it. An empty buffer does
 * not wake a dormant queue.
 */
export type Target =
  | { readonly kind: 'peer'; readonly peer: PeerConnection; readonly session: number; readonly epoch: number }
  | { readonly kind: 'local'; readonly intake: ProducerIntake; readonly epoch: number }
  | { readonly kind: 'dormant'; readonly epoch: number }
