/** Encodes and decodes control messages, one per gRPC message. */
import type {
  Alarm,
  ControlMessage,
  ControlResponse,
  HealthReport,
  Heartbeat,
  LogHistory,
  VhostAlarm,
} from '@warren/cluster'
import { assertNever, fail, type Lineage, type NodeId, type NodeName, ok } from '@warren/kernel'
import { warren } from '../generated/peer.js'
import { raftFromWire, raftToWire, withDefaults } from './raft-wire.ts'

/** The request and response on an `ask` stream. */
type AskMessage =
  | { readonly kind: 'ask'; readonly name: string; readonly payload: Uint8Array }
  | { readonly kind: 'answer'; readonly result: ControlResponse }

const { Envelope } = warren.peer
const NO_BYTES = new Uint8Array(0)
const HEARTBEAT_DEFAULTS = {
  incarnation: 0,
  sequence: 0,
  host: '',
  clusterPort: 0,
  generation: 0,
  isRunning: false,
  connections: 0,
}

export function encodeControl(message: ControlMessage | AskMessage): Buffer {
  return Envelope.encode(toWire(message)).finish() as Buffer // protobufjs allocates Buffers on Node.
}

/** Undefined when malformed or of a kind that this version does not know. */
export function decodeControl(bytes: Uint8Array): ControlMessage | AskMessage | undefined {
  try {
    return fromWire(Envelope.decode(bytes))
  } catch {
    return undefined
  }
}

function toWire(message: ControlMessage | AskMessage): warren.peer.Envelope.$Properties {
  switch (message.kind) {
    case 'raft':
      return { raft: { ...raftToWire(message.message), lineage: message.lineage } }
    case 'heartbeat': {
      const { alarms, reachableNodes, vhostAlarms = [], promotions = 0, knownPromotions = 0 } = message
      return {
        heartbeat: {
          ...message,
          promotions,
          knownPromotions,
          syncedBlock: message.syncedBlock ?? null,
          history: message.history === undefined ? null : historyToWire(message.history),
          health: message.health === undefined ? null : { ...message.health, lateNodes: [...message.health.lateNodes] },
          isWriteBehind: message.isWriteBehind ?? null,
          awaitsFlags: message.awaitsFlags ?? null,
          settings: message.settings,
          clock: message.clock,
          alarms: [...alarms],
          nearAlarms: [...(message.nearAlarms ?? [])],
          reachableNodes: [...reachableNodes],
          vhostAlarms: [...vhostAlarms],
        },
      }
    }
    case 'applied':
      return { applied: message }
    case 'seen': {
      const { lineage, index, stampMs = null, leaseMs = null } = message
      return { seen: { lineage, index, stampMs, leaseMs } }
    }
    case 'request':
      return { request: message }
    case 'response':
      return { response: resultToWire(message.id, message.result) }
    case 'ask':
      return { ask: { id: 0, name: message.name, payload: message.payload } }
    case 'answer':
      return { answer: resultToWire(0, message.result) }
    default:
      return assertNever(message)
  }
}

function fromWire(envelope: warren.peer.Envelope.$Shape): ControlMessage | AskMessage | undefined {
  switch (envelope.content) {
    case 'raft': {
      const message = raftFromWire(envelope.raft)
      return message === undefined
        ? undefined
        : { kind: 'raft', lineage: lineageFromWire(envelope.raft.lineage), message }
    }
    case 'heartbeat': {
      const { name, lineage, reachableNodes, alarms, vhostAlarms, history, syncedBlock } = envelope.heartbeat
      const nearAlarms = (envelope.heartbeat.nearAlarms ?? []).filter(isAlarm)
      const counts = withDefaults(envelope.heartbeat, { promotions: 0, knownPromotions: 0 })
      const settings = settingsFromWire(envelope.heartbeat.settings ?? {})
      const clock = withDefaults(envelope.heartbeat.clock ?? {}, { wallMs: 0, nowMs: 0 })
      if (settings === undefined || !Number.isFinite(clock.wallMs + clock.nowMs)) return undefined
      return {
        kind: 'heartbeat',
        ...withDefaults(envelope.heartbeat, HEARTBEAT_DEFAULTS),
        ...(counts.knownPromotions > 0 && counts),
        ...(syncedBlock != null && syncedBlock > 0 && { syncedBlock }),
        ...(history != null && { history: historyFromWire(history) }),
        ...(envelope.heartbeat.health != null && { health: healthFromWire(envelope.heartbeat.health) }),
        ...(envelope.heartbeat.isWriteBehind === true && { isWriteBehind: true }),
        ...(envelope.heartbeat.awaitsFlags === true && { awaitsFlags: true }),
        settings,
        clock,
        name: (name ?? '') as NodeName,
        lineage: lineageFromWire(lineage),
        reachableNodes: (reachableNodes ?? []) as NodeId[],
        alarms: (alarms ?? []).filter(isAlarm),
        ...(nearAlarms.length > 0 && { nearAlarms }),
        vhostAlarms: vhostAlarmsFromWire(vhostAlarms ?? []),
      }
    }
    case 'applied': {
      const report = withDefaults(envelope.applied, {
        incarnation: 0,
        index: 0,
        awaitedFrom: 0,
        awaitedTo: 0,
        stampMs: 0,
      })
      return { kind: 'applied', lineage: lineageFromWire(envelope.applied.lineage), ...report }
    }
    case 'seen': {
      const { lineage, index, stampMs, leaseMs } = envelope.seen
      return {
        kind: 'seen',
        lineage: lineageFromWire(lineage),
        index: index ?? 0,
        stampMs: stampMs ?? undefined,
        ...(leaseMs != null && isDuration(leaseMs) && { leaseMs }),
      }
    }
    case 'request': {
      const { id, name, payload } = envelope.request
      return { kind: 'request', id: id ?? 0, name: name ?? '', payload: payload ?? NO_BYTES }
    }
    case 'response':
      return { kind: 'response', id: envelope.response.id ?? 0, result: resultFromWire(envelope.response) }
    case 'ask':
      return { kind: 'ask', name: envelope.ask.name ?? '', payload: envelope.ask.payload ?? NO_BYTES }
    case 'answer':
      return { kind: 'answer', result: resultFromWire(envelope.answer) }
    default:
      return undefined
  }
}

/** Undefined if they are invalid, because timers and leases are derived from them. */
function settingsFromWire(wire: warren.peer.SharedSettings.$Properties): Heartbeat['settings'] | undefined {
  const settings = withDefaults(wire, {
    configuredMs: 0,
    intervalMs: 0,
    leasesLeftMs: 0,
    startsLineages: false,
    peerStartsLineages: false,
  })
  const isValid =
    isDuration(settings.configuredMs) && isDuration(settings.intervalMs) && Number.isFinite(settings.leasesLeftMs)
  return isValid ? settings : undefined
}

function isDuration(ms: number): boolean {
  return Number.isFinite(ms) && ms > 0
}

/** Protobuf omits 0, the founding lineage. */
function lineageFromWire(lineage: number | null | undefined): Lineage {
  return (lineage ?? 0) as Lineage
}

function healthFromWire(health: warren.peer.HealthReport.$Properties): HealthReport {
  const none = { syncMs: 0, oldestWriteMs: 0, idleMs: 0, peakMs: 0, diskDelayMs: 0, cpuDelayMs: 0, highDelayMs: 0 }
  const cpu = withDefaults(health, { cpuUsedMs: 0, cpuQuotaMs: 0 })
  return { ...withDefaults(health, none), ...cpu, lateNodes: (health.lateNodes ?? []) as NodeId[] }
}

function historyToWire(history: LogHistory): warren.peer.LogHistory.$Properties {
  return { ...history, starts: history.starts.map((start) => ({ ...start, forkedAfter: start.forkedAfter ?? null })) }
}

function historyFromWire(history: warren.peer.LogHistory.$Properties): LogHistory {
  const starts = (history.starts ?? []).map(({ term, index, id, forkedAfter }) => {
    return { term: term ?? 0, index: index ?? 0, id: id ?? 0, forkedAfter: forkedAfter ?? undefined }
  })
  return {
    starts,
    ...withDefaults(history, { lastIndex: 0, commitIndex: 0, term: 0, isLeader: false, isWhole: false }),
  }
}

function isAlarm(text: string): text is Alarm {
  return text === 'memory' || text === 'disk' || text === 'diskFull' || text === 'heapFull'
}

/** Skips the resources that only a later version knows. */
function vhostAlarmsFromWire(alarms: readonly warren.peer.VhostAlarm.$Properties[]): readonly VhostAlarm[] | undefined {
  if (alarms.length === 0) return undefined
  return alarms.flatMap(({ vhost, resource }) =>
    resource === 'memory' || resource === 'disk' ? [{ vhost: vhost ?? '', resource }] : [],
  )
}

function resultToWire(id: number, result: ControlResponse): warren.peer.Response.$Properties {
  return result.ok ? { id, payload: result.value } : { id, error: result.error }
}

function resultFromWire(response: warren.peer.Response.$Shape): ControlResponse {
  return response.result === 'error' ? fail(response.error) : ok(response.payload ?? NO_BYTES)
}
