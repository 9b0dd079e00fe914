/** Puts a changed memory or disk limit into force without waiting for the next periodic sample. */
import { PEER_TIMEOUT_MS, type Place } from '../lists/gather.ts'

/**
 * An alarm blocks publishers on every node. The heartbeat that reports it is sent on the same ordered connection as the
 * request that follows, so a node that answers has seen it. A node that does not answer follows at its own next sample.
 */
export async function enforceResourceLimits({ node, app }: Place): Promise<void> {
  await app.checkResources()
  const others = [...app.metadata.members()].filter(({ id, running }) => running && id !== node.id)
  await Promise.all(others.map(({ id }) => app.askPeer(id, { kind: 'checkResources' }, PEER_TIMEOUT_MS)))
}
