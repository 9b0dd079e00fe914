/** Tells a queue's leader whether a client of this node still waits for its suspended consumer (SUSPENDED-4). */
import { SUBSCRIPTION_REQUEST } from '@warren/broker'
import { answerPeers, type MetadataAccess } from '@warren/cluster'
import { ok } from '@warren/kernel'
import type { OpenConnection } from './client-connection.ts'
import { serialOfOwner } from './session.ts'

export function answerSubscriptions(metadata: MetadataAccess, connections: ReadonlyMap<number, OpenConnection>): void {
  answerPeers(metadata, SUBSCRIPTION_REQUEST, ({ connectionId, channelName, consumerTag }, respond) => {
    const { session, mqtt } = connections.get(serialOfOwner(connectionId)) ?? {}
    if (session?.ownerId !== connectionId || session.isClosed) respond(ok(false))
    else if (mqtt !== undefined)
      respond(ok(session.isConsuming)) // MQTT's consumers belong to no channel.
    else respond(ok([...session.channels].some((channel) => channel.hasConsumer(channelName, consumerTag))))
  })
}
