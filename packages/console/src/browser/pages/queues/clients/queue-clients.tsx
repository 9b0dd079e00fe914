/** A queue's consumers and publishers. */
import type { Consumer, Holder, Permissions, Queue, Rate } from '@warren/operations/types'
import type { JSX } from 'preact'
import { Count, PerSecond } from '../../../parts/amount.tsx'
import { CommandLines, ownCurlLine } from '../../../parts/command-lines.tsx'
import { Section } from '../../../parts/facts.tsx'
import { type Column, columnsQuery, numberColumn } from '../../../parts/list/column.tsx'
import { Table } from '../../../parts/list/table.tsx'
import { Name, ObjectLink } from '../../../parts/name.tsx'
import { apiPath, withQuery } from '../../../state/api.ts'
import { type Connection, type Page, UNKNOWN_RATES } from '../../../state/api-types.ts'
import { useLive } from '../../../state/live.ts'
import { DEFAULT_EXCHANGE, hashOf } from '../../../text/address.ts'
import { durationText } from '../../../text/times.ts'
import { libraryOf } from '../../clients/connections-page.tsx'
import { CONSUMER_COLUMNS, consumerKey, consumerRates } from '../../clients/consumer-columns.tsx'

export function QueueClients({ queue }: { readonly queue: Queue }): JSX.Element {
  const consumers = queue.consumer_details ?? []
  const connectionOf = useConnections(queue.vhost)
  const ofConsumer = ({ channel_details: channel }: Consumer) => connectionOf(channel?.connection_name)
  const holderOf = useHolders(queue)
  const countedOf = useCounters(queue)
  return (
    <>
      <Section title="Consumers">
        <Table
          label="Consumers"
          columns={[
            consumerName(ofConsumer),
            ...CONSUMER_COLUMNS.filter(({ id }) => !['queue', 'tag', 'held'].includes(id) && !id.endsWith('-rate')),
            ...consumerRates(countedOf),
            ...unackedColumns(holderOf),
            library(ofConsumer),
          ]}
          rows={consumers}
          keyOf={consumerKey}
          empty="No consumers."
          dependsOn={queue.consumer_details === undefined ? ['nodes'] : []}
        />
      </Section>
      <Publishers queue={queue} connectionOf={connectionOf} />
    </>
  )
}

/** The queue's leader lists the consumers, but their counters come from the nodes that they are connected to. */
function useCounters({ vhost, name }: Queue): (consumer: Consumer) => Consumer | undefined {
  const query = { queue: name, ...columnsQuery(consumerRates(), ['consumer_tag', 'channel_details.name']) }
  const found = useLive<readonly Consumer[]>(withQuery(apiPath('consumers', vhost), query)).value ?? []
  const byKey = new Map(found.map((consumer) => [consumerKey(consumer), consumer]))
  return (consumer) => byKey.get(consumerKey(consumer))
}

type HolderLookup = (consumer: Consumer) => Holder | undefined

/** Looks up each consumer's unacknowledged messages. */
function useHolders({ vhost, name }: Queue): HolderLookup {
  const holders = useLive<readonly Holder[]>(apiPath('queues', vhost, name, 'unacked')).value ?? []
  const byConsumer = new Map(holders.map((holder) => [JSON.stringify([holder.channel, holder.consumer_tag]), holder]))
  return (consumer) => byConsumer.get(consumerKey(consumer))
}

function unackedColumns(holderOf: HolderLookup): readonly Column<Consumer>[] {
  return [
    numberColumn('held', 'Unacked', (consumer) => <Count of={holderOf(consumer)?.messages ?? 0} />, { isMain: true }),
    {
      id: 'oldest',
      title: 'Oldest unacked',
      isNumber: true,
      cell: (consumer) => {
        const holder = holderOf(consumer)
        return holder === undefined ? '–' : durationText(holder.held_ms)
      },
    },
  ]
}

interface Publisher {
  readonly channel: string
  readonly connection: string
  readonly user: string
  readonly exchange: string
  readonly routing_key: string
  readonly publish_details?: Rate
}

const PUBLISHERS: readonly Column<Publisher>[] = [
  {
    id: 'connection',
    title: 'Connection',
    isHead: true,
    cell: ({ connection }) => <ObjectLink to={hashOf(['connections', connection])} name={connection} />,
  },
  { id: 'user', title: 'User', cell: ({ user }) => user },
  {
    id: 'exchange',
    title: 'Exchange',
    isMain: true,
    cell: ({ exchange }) => (exchange === '' ? <span class="quiet">default</span> : <Name text={exchange} />),
  },
  { id: 'key', title: 'Last routing key', cell: ({ routing_key: key }) => <Name text={key} /> },
  numberColumn('rate', 'Publish rate', ({ publish_details: details }) => <PerSecond of={details?.rate} />, {
    isMain: true,
  }),
]

type ConnectionOf = (name: string | undefined) => Connection | undefined

/** The API's maximum page size. */
const NAMED_MAX = 500

/** Looks up the client-provided name and client library of a connection. */
function useConnections(vhost: string): ConnectionOf {
  const columns = 'name,user_provided_name,client_properties.product,client_properties.version'
  const path = withQuery(apiPath('vhosts', vhost, 'connections'), { page: 1, page_size: NAMED_MAX, columns })
  const found = useLive<Page<Connection>>(path, false).value?.items ?? []
  const byName = new Map(found.map((connection) => [connection.name, connection]))
  return (name = '') => byName.get(name)
}

/** The application with the consumer tag below it, because two columns would not fit. */
function consumerName(connectionOf: (row: Consumer) => Connection | undefined): Column<Consumer> {
  const cell = (row: Consumer) => (
    <>
      <Name text={connectionOf(row)?.user_provided_name ?? ''} />
      <small class="quiet">
        <Name text={row.consumer_tag} />
      </small>
    </>
  )
  return { id: 'tag', title: 'Application and consumer tag', isHead: true, cell }
}

function library<Row>(connectionOf: (row: Row) => Connection | undefined): Column<Row> {
  return {
    id: 'library',
    title: 'Client',
    cell: (row) => {
      const connection = connectionOf(row)
      return connection === undefined ? null : <Name text={libraryOf(connection)} />
    },
  }
}

/** Lists the channels whose latest message was routed to the queue. */
function Publishers({
  queue: { vhost, name },
  connectionOf,
}: {
  readonly queue: Queue
  readonly connectionOf: ConnectionOf
}): JSX.Element | null {
  const publishers = useLive<readonly Publisher[]>(
    withQuery(apiPath('queues', vhost, name, 'publishers'), UNKNOWN_RATES),
  ).value
  if (publishers === undefined) return null
  const ofPublisher = ({ connection }: Publisher) => connectionOf(connection)
  return (
    <Section title="Publishers">
      <Table
        label="Publishers"
        columns={[
          {
            id: 'application',
            title: 'Application',
            isMain: true,
            cell: (row) => ofPublisher(row)?.user_provided_name,
          },
          ...PUBLISHERS,
          library(ofPublisher),
        ]}
        rows={publishers}
        keyOf={({ channel }) => channel}
        empty="No open channel sent its latest message to this queue."
        dependsOn={['nodes', 'users']}
      />
    </Section>
  )
}

/** Example requests for publishing to a queue and consuming from it over HTTP. */
export function HttpClients({
  queue,
  permissions,
}: {
  readonly queue: Queue
  readonly permissions: Permissions
}): JSX.Element | null {
  const { vhost, name } = queue
  if (queue.exclusive === true || !(permissions.publish || permissions.read)) return null
  const post = (parts: readonly string[], body?: unknown): JSX.Element => (
    <CommandLines lines={[ownCurlLine({ method: 'POST', path: apiPath(...parts), body })]} />
  )
  return (
    <Section title="Publish and consume over HTTP">
      <div class="form">
        {permissions.publish ? (
          <div>
            Publish up to 10,000 messages per request. The response is sent once all are confirmed.
            {post(['exchanges', vhost, DEFAULT_EXCHANGE, 'messages'], {
              messages: [{ routing_key: name, payload: 'hello' }],
            })}
          </div>
        ) : null}
        {permissions.read ? (
          <>
            <div>
              Fetch messages, waiting for the first one if the queue is empty.
              {post(['queues', vhost, name, 'messages', 'take'], { count: 100, wait_ms: 20_000 })}
            </div>
            <div>
              Acknowledge the messages with the token from the response, or they are requeued after a minute.
              {post(['taken', 'TOKEN'])}
            </div>
          </>
        ) : null}
      </div>
    </Section>
  )
}
