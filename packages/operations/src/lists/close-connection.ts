/** Ends a client's connection on whichever node it is. */

import type { Unavailable } from '@warren/cluster'
import { ok, type Result } from '@warren/kernel'
import { PEER_TIMEOUT_MS, type Place } from './gather.ts'
import type { ProcessId } from './process-id.ts'

/** The client gets 320 `CONNECTION_FORCED - <reason>`. One that is gone is no failure. */
export async function closeClientConnection(
  { app, node }: Place,
  id: ProcessId,
  reason: string,
): Promise<Result<void, Unavailable>> {
  const { incarnation, serial } = id
  if (id.node === node.name) {
    if (incarnation === app.incarnation) app.closeConnection(serial, reason)
    return ok(undefined)
  }
  for (const member of app.metadata.members()) {
    if (member.name !== id.node || !member.running) continue
    const query = { kind: 'closeConnection', incarnation, serial, reason } as const
    const answer = await app.askPeer(member.id, query, PEER_TIMEOUT_MS)
    if (!answer.ok) return answer
  }
  return ok(undefined)
}
