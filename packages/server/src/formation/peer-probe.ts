/** Asks a peer whether it is in a cluster. It uses ctl's protocol, which works in every state of the application. */

import { FORMATION_STATE } from '@warren/control'
import type { NodeName } from '@warren/kernel'
import { type ControlFailure, executeControl, findNode, type Json, type TlsIdentity } from '@warren/rpc/client'
import type { PeerState } from './formation-rules.ts'

const PROBE_MS = 2_000

interface ProbeOptions {
  readonly cookie: Uint8Array
  readonly tls: TlsIdentity | undefined
  readonly self: NodeName
}

/** Never rejects. `peer` may include a port. */
export async function probePeer({ cookie, tls, self }: ProbeOptions, peer: NodeName): Promise<PeerState> {
  const location = await findNode(peer)
  if (!location.ok) return { kind: 'silent', reason: location.error.text, responds: false }
  const { name, host, port, tlsHost } = location.value
  const answer = await executeControl({
    address: { host, port },
    cookie,
    tls,
    tlsHost,
    clientName: self,
    request: { command: FORMATION_STATE, arguments: [], options: {} },
    timeoutMs: PROBE_MS,
    onRow: () => undefined,
  })
  if (!answer.ok) return silent(answer.error)
  const facts = (answer.value ?? {}) as { readonly [name: string]: Json } // This command returns an object.
  if (facts['name'] !== name) {
    return { kind: 'silent', reason: `the port belongs to ${String(facts['name'])}`, responds: false }
  }
  if (facts['state'] === 'blank') return { kind: 'blank' }
  return { kind: 'member', address: { host, clusterPort: port }, isRunning: facts['running'] === true }
}

function silent(failure: ControlFailure): PeerState {
  switch (failure.kind) {
    case 'cookieMismatch':
      return { kind: 'silent', reason: 'cookie mismatch', responds: true }
    case 'versionMismatch':
    case 'tlsMismatch':
    case 'commandFailed':
      return { kind: 'silent', reason: failure.text, responds: true }
    case 'unreachable':
      return { kind: 'silent', reason: failure.reason, responds: false }
    case 'timeout':
    case 'connectionLost':
      return { kind: 'silent', reason: 'noAnswer', responds: false }
  }
}
