/** Lists the connections, publishers and consumers of the stream protocol, with the columns of rabbitmq-streams. */

import type { ConnectionFacts, StreamClientFacts, StreamConsumerFacts, StreamPublisherFacts } from '@warren/broker'
import { ITEM_US, ok } from '@warren/kernel'
import { z } from 'zod'
import { CONNECTION_COLUMNS, gathered } from '../lists/clients.ts'
import { type Columns, toRow } from '../lists/columns.ts'
import { showProcessId } from '../lists/process-id.ts'
import { inSlices } from '../node/activity.ts'
import { shownName } from '../node/group-view.ts'
import type { Place } from '../node/node-control.ts'
import { defineAction, seesUser } from '../registry/action.ts'
import { VHOSTS } from '../registry/fields.ts'
import { runOnAllNodes } from '../registry/run-action.ts'

interface Client extends StreamClientFacts {
  readonly facts: ConnectionFacts
  readonly pid: string
  readonly node: string
}

const CONNECTIONS: Columns<Client> = {
  ...CONNECTION_COLUMNS,
  node: ({ node }) => node,
  conn_name: ({ facts }) => facts.name,
  connection_state: ({ facts }) => facts.state,
  heartbeat: ({ facts }) => facts.heartbeatSeconds,
  subscriptions: ({ consumers }) => consumers.length,
}

const OWNER: Columns<Client> = {
  connection_pid: ({ pid }) => pid,
  connection_name: ({ facts }) => facts.name,
  node: ({ node }) => node,
  user: ({ facts }) => facts.user,
  vhost: ({ facts }) => facts.vhost,
}

const PUBLISHERS: Columns<Client & StreamPublisherFacts> = {
  ...OWNER,
  publisher_id: ({ id }) => id,
  stream: ({ stream }) => stream,
  reference: ({ reference }) => reference,
  messages_published: ({ published }) => published,
  messages_confirmed: ({ confirmed }) => confirmed,
  // The first error ends a publisher.
  messages_errored: () => 0,
}

const CONSUMERS: Columns<Client & StreamConsumerFacts> = {
  ...OWNER,
  subscription_id: ({ id }) => id,
  stream: ({ stream }) => stream,
  messages_consumed: ({ consumed }) => consumed,
  offset: ({ offset }) => offset,
  offset_lag: ({ offsetLag }) => offsetLag,
  credits: ({ credits }) => credits,
  active: ({ activity }) => activity !== 'waiting',
  activity_status: ({ activity }) => activity,
  properties: ({ properties }) => properties,
}

export const STREAM_CLIENT_COLUMNS = {
  connections: Object.keys(CONNECTIONS),
  publishers: Object.keys(PUBLISHERS),
  consumers: Object.keys(CONSUMERS),
}
export type StreamClientKind = keyof typeof STREAM_CLIENT_COLUMNS

const KIND = z.enum(['connections', 'publishers', 'consumers'])

export const streamClientsOnNode = defineAction({
  name: 'listStreamClients',
  summary: "List a node's stream connections, publishers or consumers",
  input: z.object({ what: KIND }),
  destroys: false,
  permission: { tag: 'monitoring' },
  runsOn: 'allNodes',
  async run(place, { what }) {
    const clients = localStreamClients(place)
    const rowsOf = <Item>(items: readonly Item[], columns: Columns<Item>) =>
      inSlices().map(items, ITEM_US.clientRow, (item) => toRow(item, columns, STREAM_CLIENT_COLUMNS[what]))
    if (what === 'connections') return ok(await rowsOf(clients, CONNECTIONS))
    if (what === 'publishers')
      return ok(
        await rowsOf(
          clients.flatMap((client) => client.publishers.map((one) => ({ ...client, ...one }))),
          PUBLISHERS,
        ),
      )
    return ok(
      await rowsOf(
        clients.flatMap((client) => client.consumers.map((one) => ({ ...client, ...one }))),
        CONSUMERS,
      ),
    )
  },
})

/** A user sees their own, and with the monitoring tag those of all users. Without `vhosts`, those of all vhosts. */
export const listStreamClients = defineAction({
  name: 'listClusterStreamClients',
  summary: 'List stream connections, publishers or consumers',
  input: z.object({ what: KIND, vhosts: VHOSTS.optional() }),
  destroys: false,
  permission: { tag: 'management' },
  async run(context, { what, vhosts }) {
    const { rows, warnings } = gathered(context, await runOnAllNodes(context, streamClientsOnNode, { what }))
    const wanted = vhosts && new Set<unknown>(vhosts)
    return ok({
      rows: rows.filter(({ user, vhost }) => seesUser(context, user) && wanted?.has(vhost) !== false),
      warnings,
    })
  },
})

export function localStreamClients({ node, app }: Place): readonly Client[] {
  const bySerial = new Map(app.streams.listStreamClients().map((client) => [client.connectionSerial, client]))
  return [...app.clients.eachConnection(new Set(bySerial.keys()))].flatMap((facts) => {
    const client = bySerial.get(facts.serial)
    const pid = showProcessId({ node: node.name, incarnation: app.incarnation, serial: facts.serial })
    return client === undefined ? [] : [{ ...client, facts, pid, node: shownName(app.metadata, node.name) }]
  })
}
