/** What operators are told of a connection, put together from its parts. */
import type { ConnectionFacts, ConnectionState, TransportFacts } from '@warren/broker'
import type { Outbox } from '@warren/session'
import type { BrokerContext } from '../broker-context.ts'
import type { FrameIntake } from './frame-intake.ts'
import type { Handshake } from './handshake/handshake.ts'
import type { OpenConnection } from './open-connection.ts'

/** 'finishing': the client has said its last, channels still carry out what came before. */
export type ConnectionStage = 'header' | 'handshake' | 'running' | 'finishing' | 'closing' | 'closed'

export interface ConnectionParts {
  readonly serial: number
  readonly name: string
  readonly stage: ConnectionStage
  readonly connectedAtMs: number
  readonly transport: TransportFacts
  readonly handshake: Handshake
  readonly session: OpenConnection | undefined
  readonly intake: FrameIntake
  readonly outbox: Outbox
  /** The broker reads less than the client sends. */
  readonly isInFlow: boolean
  readonly alarms: BrokerContext['alarms']
}

export function connectionFacts(parts: ConnectionParts): ConnectionFacts {
  const { handshake, session, intake, outbox } = parts
  const { tuning, user, vhost, mechanism, clientProperties } = handshake
  return {
    serial: parts.serial,
    name: parts.name,
    transport: parts.transport,
    state: connectionState(parts),
    user,
    vhost,
    authMechanism: mechanism,
    channels: session?.channels.count ?? 0,
    channelMax: tuning.channelMax,
    frameMax: tuning.frameMax,
    heartbeatSeconds: tuning.heartbeatSeconds,
    clientProperties,
    receivedBytes: intake.receivedBytes,
    receivedCount: intake.receivedChunks,
    sentBytes: outbox.sentBytes,
    sentCount: outbox.sentPackets,
    sendPending: outbox.inFlightBytes + outbox.offset,
    connectedAtMs: parts.connectedAtMs,
    blocked: session?.blockFacts,
  }
}

function connectionState({ stage, handshake, session, isInFlow, alarms }: ConnectionParts): ConnectionState {
  if (stage === 'header') return 'starting'
  if (stage === 'handshake') return handshake.state === 'done' ? 'running' : handshake.state
  if (stage === 'finishing') return 'closing'
  if (stage !== 'running') return stage
  if (session?.isBlocked === true) return 'blocked'
  if (alarms.reason !== undefined) return 'blocking'
  return isInFlow ? 'flow' : 'running'
}
